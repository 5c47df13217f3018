import { type Mutant, RANDOM_FAULTS } from "./mutant";

/** Rules of extending, noticing a loss and releasing, and of what a node does with a key. */
export const HOLDING_MUTANTS: readonly Mutant[] = [
  {
    name: "failed extension releases",
    seenIn: "redlock 4",
    edits: [
      [
        "engine/core/extension.ts",
        'if (decision !== "lost") return',
        'if (decision !== "lost") for (const node of engine.nodes) node.release({ resources: key.resources, token: key.token, keepTryingForMs: ttlMs });\n  if (decision !== "lost") return',
      ],
    ],
    caughtBy: "on a minority fails, changes nothing and releases nothing",
    isSeenBy: RANDOM_FAULTS,
  },
  {
    name: "extension after local expiry",
    seenIn: "redlock-universal",
    edits: [
      ["engine/core/extension.ts", 'if (holding?.remaining() === 0) return withoutRequest("lost");', ""],
      ["engine/core/extension.ts", ", holding?.remaining() ?? ttlMs)", ", ttlMs)"],
      ["engine/core/extension.ts", 'decision === "extended" && ownMs > 0 &&', 'decision === "extended" &&'],
      [
        "engine/core/lock.ts",
        "if (this.remaining() === 0) return;\n    this.#deadline",
        "this.#end = null;\n    this.#deadline",
      ],
    ],
    caughtBy: "never revives a lock whose own validity has ended, though its keys are still there",
    isSeenBy: RANDOM_FAULTS,
  },
  {
    name: "extension counted from the reply",
    edits: [
      [
        "engine/core/extension.ts",
        "const deadline = poll.startedAt + ttlMs",
        "const deadline = engine.clock.now() + ttlMs",
      ],
    ],
    caughtBy: "holds on for the ttl from the start of the extension, on the same handle",
  },
  {
    name: "extension by a single node",
    edits: [["engine/core/extension.ts", "if (extended >= this.quorum) {", "if (extended >= 1) {"]],
    caughtBy: "on a minority fails, changes nothing and releases nothing",
  },
  {
    name: "a denied lock is still believed in",
    edits: [["engine/core/extension.ts", "  holding?.lose(new", "  void (new"]],
    caughtBy: "aborts when an extension learns that the majority has gone",
  },
  {
    name: "heal behind a release",
    edits: [
      ["engine/core/extension.ts", "if (plan.isCancelled() || ttlMs < 1) return;", "if (ttlMs < 1) return;"],
      ["engine/core/extension.ts", "plan.isCancelled() || plan.remainingMs() <= 0", "plan.remainingMs() <= 0"],
    ],
    caughtBy: "the same by bare key, %d ms into it",
  },
  {
    name: "no timer for the end of the validity",
    seenIn: "redlock 5, sesamecare",
    edits: [["engine/core/lock.ts", "if (this.#cancelTimer !== null || this.remaining() === 0) return;", "return;"]],
    caughtBy: "aborts at the end of the validity by a timer of its own, whatever the nodes do",
  },
  {
    name: "check trusts what was last noticed",
    seenIn: "the AbortSignal of every library",
    edits: [["engine/core/lock.ts", "check(): void {\n    this.#refresh();", "check(): void {"]],
    caughtBy: "check passes while it holds and throws once it has ended",
  },
  {
    name: "blind DEL",
    edits: [
      [
        "engine/testing/simulated-store.ts",
        "if (this.get(resource)?.value === token) this.delete(resource);",
        "this.delete(resource);",
      ],
    ],
    caughtBy: "by bare key works like one by handle; with a wrong token it releases nothing",
    isSeenBy: RANDOM_FAULTS,
  },
  {
    name: "blind extension",
    edits: [
      [
        "engine/testing/simulated-store.ts",
        "extend({ resources, token, ttlMs, replaces = [] }: ExtendRequest, graceMs = 0): ExtendVote {",
        "extend({ resources, token, ttlMs, replaces = [] }: ExtendRequest, graceMs = 0): ExtendVote {\n" +
          "    for (const resource of resources) if (this.get(resource) !== null) this.set(resource, token, ttlMs);",
      ],
    ],
    // Random faults do not show it since late requests are refused by the server: an extension that comes in time finds its own key.
    caughtBy: "never takes a node from another holder",
  },
];
