import { act, fireEvent, render, screen } from "@testing-library/react";
import { afterEach, expect, it } from "vitest";
import { usePinnedRow } from "@/components/locks/list/rows";
import type { LockState } from "@/lib/contract";
import type { Timed } from "@/lib/web";
import { clearBrowser } from "../../support/browser/browser-rig";
import { HELD_SPECS, lockView } from "../../support/fakes/view-fixtures";

afterEach(clearBrowser);

const row = (resource: string): Timed<LockState> => ({
  ...lockView("held", HELD_SPECS, { id: resource, resource }),
  takenAt: null,
});
const top = [row("a"), row("b"), row("c")];
const far = [row("x"), row("y")];

/** Rows that are known, and the pinned one wherever it is. */
function List({ rows, offset }: { readonly rows: readonly Timed<LockState>[]; readonly offset: number }) {
  const { pinned, onFocus, onBlur } = usePinnedRow(rows, offset);
  const known = rows.map((lock, at) => ({ index: offset + at, lock }));
  const drawn = pinned === null || known.some(({ index }) => index === pinned.index) ? known : [pinned, ...known];
  return (
    <ul onFocus={onFocus} onBlur={onBlur}>
      {drawn.map(({ index, lock }) => (
        <li key={lock.id} data-row data-id={lock.id} data-index={index}>
          <button type="button">{lock.resource}</button>
        </li>
      ))}
    </ul>
  );
}

const button = (name: string) => screen.getByRole("button", { name });

it("keeps the row that has the focus when others take the place of those around it", () => {
  const { rerender } = render(<List rows={top} offset={0} />);
  act(() => button("b").focus());
  rerender(<List rows={far} offset={5000} />);
  expect(document.activeElement).toBe(button("b"));
});

it("keeps it also when they do so at the moment in which it gets the focus", () => {
  const { rerender } = render(<List rows={top} offset={0} />);
  act(() => button("b").focus());
  act(() => {
    button("c").focus();
    rerender(<List rows={far} offset={5000} />);
  });
  expect(document.activeElement).toBe(button("c"));
});

it("lets it go once the focus is elsewhere, and once it has left its place", () => {
  const { rerender } = render(<List rows={top} offset={0} />);
  act(() => button("b").focus());
  rerender(<List rows={[row("a"), row("c")]} offset={0} />);
  expect(screen.queryByRole("button", { name: "b" })).toBeNull();
  act(() => button("c").focus());
  fireEvent.blur(button("c"));
  act(() => button("c").blur());
  rerender(<List rows={far} offset={5000} />);
  expect(screen.queryByRole("button", { name: "c" })).toBeNull();
});
