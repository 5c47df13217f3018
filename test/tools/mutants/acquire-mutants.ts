import type { Edit } from "./load-mutant";
import { type Mutant, RANDOM_FAULTS } from "./mutant";

const ALWAYS_IN_TIME: Edit = [
  "engine/core/acquire.ts",
  "const isInTime = deadline - engine.clock.now() > settings.minValidityMs;",
  "const isInTime = true;",
];

/** Rules of winning a lock. */
export const ACQUIRE_MUTANTS: readonly Mutant[] = [
  {
    name: "quorum of N/2",
    seenIn: "redlock-universal with quorum: 2 of 4",
    edits: [["engine/core/arithmetic.ts", "Math.floor(membership / 2) + 1", "Math.max(1, Math.floor(membership / 2))"]],
    caughtBy: "of %i nodes is %i",
    isSeenBy: RANDOM_FAULTS,
  },
  {
    name: "elapsed time not subtracted",
    seenIn: "redlock-universal",
    edits: [
      ["engine/core/acquire.ts", "const deadline = startedAt + ttlMs", "const deadline = engine.clock.now() + ttlMs"],
    ],
    caughtBy: "validity is the ttl less drift less the time since just before the first request",
  },
  {
    name: "late votes count and validity is not checked",
    seenIn: "redlock 5, sesamecare",
    edits: [["engine/core/poll.ts", "Math.min(voteMs, this.#maxMs)", "20 * voteMs"], ALWAYS_IN_TIME],
    caughtBy: "an answer behind the time limit never counts",
    isSeenBy: RANDOM_FAULTS,
  },
  {
    name: "no validity check",
    seenIn: "redlock 5, sesamecare",
    edits: [ALWAYS_IN_TIME],
    caughtBy: "a win that comes too late is a loss and releases everywhere",
  },
  {
    name: "time counted from the first try, and not checked",
    seenIn: "redlock 5",
    edits: [
      [
        "engine/core/acquire.ts",
        "const deadline = startedAt + ttlMs",
        "const first = ((settings as { first?: number }).first ??= startedAt);\n  const deadline = first + ttlMs",
      ],
      ALWAYS_IN_TIME,
    ],
    caughtBy: "validity is measured from the start of the winning attempt, not of the first",
    isSeenBy: RANDOM_FAULTS,
  },
  {
    name: "no drift margin",
    edits: [["engine/core/arithmetic.ts", "return ttlMs * driftFactor + EXPIRY_RESOLUTION_MS;", "return 0;"]],
    caughtBy: "validity is the ttl less drift less the time since just before the first request",
  },
  {
    name: "faults count as votes",
    seenIn: "much like redlock-py, whose quorum counted only the nodes connected",
    edits: [
      ["engine/core/grant.ts", "tally({ granted: free,", "tally({ granted: free + faults,"],
      ["engine/core/grant.ts", "request) >= quorum ||", "request) + faults >= quorum ||"],
    ],
    caughtBy: "a silent majority costs one time limit, and then nothing",
    isSeenBy: RANDOM_FAULTS,
  },
  {
    name: "same token over retries",
    seenIn: "redlock 4",
    edits: [
      [
        "engine/core/acquire-poll.ts",
        "this.token = engine.identity?.token(call.settings.intent) ?? engine.random.token();",
        "this.token = (engine as { token?: Token }).token ??= engine.random.token();",
      ],
    ],
    caughtBy: "a token is never used for two attempts",
  },
  {
    name: "partial votes kept",
    seenIn: "redlock 5, sesamecare",
    edits: [["engine/core/acquire.ts", "if (fairWaiter === undefined) for (const", "if (false) for (const"]],
    caughtBy: "keeps no partial votes over the waiting time: two that split the nodes do not block a third",
  },
  {
    name: "only nodes that granted are released",
    edits: [
      [
        "engine/core/acquire.ts",
        "of engine.nodes) node.release",
        "of engine.nodes.filter((_, index) => ballots[index]?.vote.kind === 'granted')) node.release",
      ],
    ],
    caughtBy: "a hung node that wakes later executes the release after the late SET: no ghost key",
  },
  {
    name: "an even split waits for a quorum of refusals",
    seenIn: "redlock 5, sesamecare",
    edits: [["engine/core/arithmetic.ts", "denied > membership - quorum", "denied >= quorum"]],
    caughtBy:
      "is acquired exactly with a quorum of grants, refused for the right reason, released everywhere, and never late",
    isSeenBy: RANDOM_FAULTS,
  },
  {
    name: "a request is sent after its attempt ended",
    edits: [["engine/core/poll.ts", "this.#isDecided || !this.needsMoreVotes(this.#votes)", "false"]],
    caughtBy: "each request in a pause is sent once, and none after its attempt ended",
  },
  {
    name: "a hung minority is awaited",
    edits: [["engine/core/poll.ts", "voted < quorum && ", ""]],
    caughtBy: "a split vote does not wait for a hung minority",
  },
  {
    name: "requests are never cancelled",
    seenIn: "the prototype of this engine",
    edits: [
      [
        "engine/core/acquire-poll.ts",
        "this.cancellation.isCancelled || super.isCancelled()",
        "this.engine.lines.isClosed",
      ],
    ],
    caughtBy: "a request is cancelled once its time limit is over",
  },
];
