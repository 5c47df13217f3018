import { type Mutant, RANDOM_FAULTS, RANDOM_STEPS } from "./mutant";

/** Rules of nodes that forget, and of fencing tokens. */
export const FENCE_MUTANTS: readonly Mutant[] = [
  {
    name: "no quarantine",
    seenIn: "redlock 4, redlock 5, sesamecare, redlock-universal",
    edits: [
      [
        "engine/testing/simulated-server.ts",
        "if (this.#quarantineMs > 0) this.store.quarantine(this.#quarantineMs);",
        "",
      ],
    ],
    caughtBy: "sees none when the same nodes are found out and kept out",
    isSeenBy: RANDOM_FAULTS,
  },
  {
    name: "fence counters without write-back",
    edits: [["engine/core/fencing.ts", "if (behind.length > 0) {", "if (behind.length < 0) {"]],
    caughtBy: "that no longer have the lock's key make it a loss, which is released everywhere",
    isSeenBy: RANDOM_STEPS,
  },
  {
    name: "a node without counters begins at 0",
    edits: [
      [
        "engine/testing/simulated-fences.ts",
        "const highWater = this.#highWater;",
        "const highWater = this.#highWater ?? 0;",
      ],
    ],
    caughtBy: "waits while those are silent that may know",
  },
  {
    name: "recovery that asks nobody",
    edits: [
      [
        "engine/core/fencing.ts",
        "const fence = Math.max(fences.lastSeen, ...known);",
        "const fence = fences.lastSeen;",
      ],
    ],
    caughtBy: "takes part again behind a fence that only one of the others has",
  },
];
