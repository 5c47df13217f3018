import type { Mutant } from "./mutant";

/** Rules of waiting in the queues of the nodes. */
export const FAIR_MUTANTS: readonly Mutant[] = [
  {
    name: "a release does not hand over",
    edits: [["engine/core/release.ts", "    this.queue = holding?.queue;\n", ""]],
    caughtBy: "costs a waiter a few round trips and no pause of a retry",
  },
  {
    name: "a waiter that gives up stays in the queues",
    edits: [["engine/core/retry.ts", "else fairWaiter?.leave();", "else fairWaiter?.stopListening();"]],
    caughtBy: "that gives up leaves every queue",
  },
  {
    name: "a silent node is not told of a waiter that was sent to it before",
    edits: [["engine/core/breaker.ts", " && (request.queue?.round ?? 1) === 1", ""]],
    caughtBy: "leaves nothing on a node that hung when it gave up",
  },
  {
    name: "a minority is never claimed",
    edits: [["engine/core/fair-waiter.ts", "    else this.#claimLater();", ""]],
    caughtBy: "end by themselves, whoever got which of %i nodes first",
  },
  {
    name: "a waiter relies on being told",
    edits: [["engine/core/fair-waiter.ts", "POLL_RETRY_DELAYS * this.#call", "1000 * this.#call"]],
    caughtBy: "gets it although no word of the hand-over arrives, a look later",
  },
  {
    name: "a minority is kept while no majority can be had",
    edits: [["engine/core/fair-waiter.ts", "      this.#releaseKeys();\n      return;", "      return;"]],
    caughtBy: "leave no minority to a client that cannot win with it",
  },
  {
    name: "each attempt begins a wait of its own",
    edits: [
      [
        "engine/core/fair-waiter.ts",
        "this.#since ??= medianNodeTime(this.#engine);",
        "this.#since = medianNodeTime(this.#engine);",
      ],
    ],
    caughtBy: "do not come about when one asks again: it keeps its turn",
  },
];
