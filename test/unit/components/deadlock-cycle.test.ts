import { expect, test } from "vitest";
import { findCycle } from "@/components/locks/detail/deadlock-cycle";
import { type Blocker, codedIdOf } from "@/lib/contract";

function step(resource: string, holder: string, depth: number, state: Blocker["state"] = "waiting"): Blocker {
  return {
    id: resource,
    resource,
    pathId: codedIdOf(resource),
    depth,
    state,
    waitingMs: null,
    client: { id: holder } as Blocker["client"],
  };
}

const readCycle = (...locks: Blocker[]) => findCycle({ locks, truncated: false }).map(({ resource }) => resource);

test("a cycle leaves out the branches that do not lead back", () => {
  const locks = [step("a", "ann", 0), step("x", "xia", 1, "root"), step("b", "bob", 1), step("a", "ann", 2, "cycle")];
  expect(readCycle(...locks)).toEqual(["a", "b"]);
});

test("a lock that only waits behind a deadlock is not part of it", () => {
  const locks = [step("a", "ann", 0), step("b", "bob", 1), step("c", "cy", 2), step("b", "bob", 3, "cycle")];
  expect(readCycle(...locks)).toEqual([]);
});
