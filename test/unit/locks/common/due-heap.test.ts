import * as fc from "fast-check";
import { expect, test } from "vitest";
import { DueHeap } from "@/lib/locks/common/due-heap";

test("gives each entry once, as soon as its time has come, the first one first, and none that was replaced", async () => {
  const entry = fc.record({ nextChangeAt: fc.integer({ min: 0, max: 300 }), isCurrent: fc.boolean() });
  // More than are kept without a sweep.
  const entries = fc.array(entry, { maxLength: 3000, size: "max" });
  await fc.assert(
    fc.property(entries, (all) => {
      const heap = new DueHeap();
      for (const one of [...all, { nextChangeAt: Number.POSITIVE_INFINITY, isCurrent: true }]) heap.add(one);
      const current = all.filter(({ isCurrent }) => isCurrent).sort((a, b) => a.nextChangeAt - b.nextChangeAt);
      let before = -1;
      for (const now of [100, 200, 300]) {
        const due = current.filter(({ nextChangeAt }) => nextChangeAt > before && nextChangeAt <= now);
        before = now;
        const taken = heap.take(now);
        expect(taken.map(({ nextChangeAt }) => nextChangeAt)).toEqual(due.map(({ nextChangeAt }) => nextChangeAt));
      }
    }),
    { numRuns: 50 },
  );
});
