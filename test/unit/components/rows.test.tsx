import { renderHook } from "@testing-library/react";
import { afterEach, expect, it } from "vitest";
import { useFrozenOrder } from "@/components/locks/list/rows";
import { useKeptPlaces } from "@/components/nodes/use-kept-places";
import { clearBrowser } from "../../support/browser/browser-rig";
import { HELD_SPECS, lockView } from "../../support/fakes/view-fixtures";

afterEach(clearBrowser);

const row = (resource: string) => ({ ...lockView("held", HELD_SPECS, { resource }), takenAt: null });
const [a, b, c] = [row("a"), row("b"), row("c")];

function render(isFrozen: boolean) {
  return renderHook(({ locks, frozen, reason }) => useFrozenOrder(locks, frozen, reason), {
    initialProps: { locks: [a, b], frozen: isFrozen, reason: "all" },
  });
}

function shown({ rows, gone, waiting }: ReturnType<typeof useFrozenOrder>) {
  const words = rows.map(({ id, resource }) => `${resource}${gone.has(id) ? " gone" : ""}`);
  return [...words, waiting];
}

it("follows the list while nothing holds it", () => {
  const { result, rerender } = render(false);
  rerender({ locks: [b, a], frozen: false, reason: "all" });
  expect(shown(result.current)).toEqual(["b", "a", 0]);
});

it("keeps every row in its place while frozen, marks what is gone and counts what waits", () => {
  const { result, rerender } = render(true);
  rerender({ locks: [c, b], frozen: true, reason: "all" });
  expect(shown(result.current)).toEqual(["a gone", "b", 1]);
  rerender({ locks: [c, b], frozen: false, reason: "all" });
  expect(shown(result.current)).toEqual(["c", "b", 0]);
});

it("obeys a new filter at once, frozen or not", () => {
  const { result, rerender } = render(true);
  rerender({ locks: [c], frozen: true, reason: "q=c" });
  expect(shown(result.current)).toEqual(["c", 0]);
});

it("on Nodes, a new lock takes the row of an ended one, and a lock with an issue still comes first", () => {
  const { result, rerender } = renderHook((locks) => useKeptPlaces(locks, 2), { initialProps: [a, b] });
  rerender([b, c]);
  expect(result.current).toEqual([c, b]);
  rerender([{ ...b, status: "stuck" }, c, a]);
  expect(result.current.map(({ resource }) => resource)).toEqual(["b", "c", "a"]);
});
