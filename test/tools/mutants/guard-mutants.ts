import type { Edit } from "./load-mutant";

/** The engine without one rule of the guard mode auto. */
export interface GuardMutant {
  readonly name: string;
  readonly edit: Edit;
  /** Where the search for a schedule that shows it begins. */
  readonly seed: number;
}

function mutantsOf(file: string, rows: readonly [name: string, old: string, mutated: string, seed: number][]) {
  return rows.map(
    ([name, old, mutated, seed]): GuardMutant => ({ name, edit: [`engine/${file}`, old, mutated], seed }),
  );
}

export const GUARD_MUTANTS: readonly GuardMutant[] = [
  ...mutantsOf("core/grant.ts", [
    ["no loss is recent", "Math.max(RECENT_LOSS_MS, ttlMs) <= startedAt", "0 <= startedAt", 1],
    ["a long TTL does not keep a loss recent", "Math.max(RECENT_LOSS_MS, ttlMs) <=", "RECENT_LOSS_MS <=", 21],
    ["a loss stays recent", "Math.max(RECENT_LOSS_MS, ttlMs) <= startedAt", "1e9 <= startedAt", 1],
    ["an eviction is no loss", "Math.max(restartedAt, flushedAt, evictedAt)", "Math.max(restartedAt, flushedAt)", 14],
    ["not every node is heard", 'if (pending > 0) return "open";', "", 1],
    ["a key on another node is ignored", "refusers.every((id) => id === marker?.id)", "true", 1],
    ["no refusal is an ordinary one", "[vote.marker?.id]", '["other"]', 12],
    ["a first use needs no shared ID", "|| marker.id !== id ||", "||", 1],
    [
      "a first use does not wait for an unknown node",
      "request.lastMarker?.(index) : vote.marker",
      "votes.map(markerOf).find(Boolean) : vote.marker",
      1,
    ],
    ["an emptied quorum grants", "isQuorumEmptied ? marker", "false ? marker", 2],
    ["one emptied node makes a quorum wait", "longMs > startedAt) >= quorum", "longMs > startedAt) >= 1", 31],
    ["a silent node causes no wait", "votes.some(isSilence) && !isQuorumNew", "false", 1],
    ["nodes wait although all answered", "votes.some(isSilence) && !isQuorumNew", "!isQuorumNew", 1],
    ["new nodes wait for a silent one", " && !isQuorumNew", "", 13],
    ["a flush causes no wait", "Math.max(marker.restartedAt, marker.flushedAt)", "marker.restartedAt", 16],
    ["an eviction causes a wait", "Math.max(marker.restartedAt, marker.flushedAt)", "findLossTime(marker)", 82],
    ["a wait lasts the whole TTL", "GRACE_PERIOD_MS), WAIT_MS_MAX)", "GRACE_PERIOD_MS))", 8],
    ["a short TTL waits as a long one", "Math.max(ttlMs, GRACE_PERIOD_MS), ", "", 2],
    ["a grant outlasts a restart before its quorum", "if (kept !== votes)", "if (false)", 3855],
    ["old fence counters count", "(marker.hasFences || !isFenced)", "true", 21],
  ]),
  ...mutantsOf("core/lock-watch.ts", [
    ["a holder does not check its keys", "isDue || node.isUrgent", "node.isUrgent", 1],
    ["a holder never stops", "confirmed.length < quorum", "false", 1],
    [
      "a silent node loses its last answer",
      "confirmed.length < quorum",
      "confirmed.filter(({ checkedAt = 0 }) => checkedAt >= startedAt).length < quorum",
      1,
    ],
    ["a holder does not reclaim", "{ ttlMs, mayWrite,", "{ ttlMs, mayWrite: false,", 2],
    ["an ended lock is reclaimed", "keys()].filter(({ holding }) => holding.remaining() > 0)", "keys()]", 216],
    ["a lock is reclaimed after a pause", "holding.confirmedAt >= this.#resumedAt &&", "", 31],
    ["a pause forbids reclaims for good", "holding.confirmedAt = Math.max(holding.confirmedAt, startedAt);", "", 200],
    ["a deleted lock is reclaimed", "&& !keys.some(({ isDeleted }) => isDeleted)", "", 28],
    [
      "a restart erases a deletion",
      '!== "extended") record(lock, index, answer, checkedAt)',
      '!== "extended") lock.keys[index] = { answer, marker: answer.marker }',
      439,
    ],
    ["a reclaim does not restore the TTL", "{ ttlMs, mayWrite,", "{ ttlMs: 500, mayWrite,", 2],
    ["a reclaim does not raise the fence", "mayWrite, fence,", "mayWrite, fence: null,", 2],
    ["a reclaim leaves the token that was taken over", "fence, replaced } }", "fence, replaced: [] } }", 4],
    ["a key that missed an extension counts as deleted", "holding.extensions > 0", "false", 148],
    ["a key that was handed over counts as deleted", " && !mayBeHandedOver", "", 320],
    ["no heal after a restart", "lock.needsHeal = true;", "", 2],
  ]),
  ...mutantsOf("core/extension.ts", [
    ["an extension does not reclaim", "mayReclaim && poll.mayHaveMetRestart", "false", 15],
    ["a takeover ignores a key on another node", "this.replaces === undefined ?", "true ?", 4],
  ]),
  ...mutantsOf("core/contest.ts", [
    [
      "any second answer ends a refusal",
      'vote.kind === "granted" && latest[nodeIndex]?.kind === "refused") latest[nodeIndex] = vote',
      'latest[nodeIndex]?.kind === "refused") latest[nodeIndex] = { ...vote, kind: "granted" }',
      1,
    ],
  ]),
  ...mutantsOf("core/repeats.ts", [["a call does not sit out the grace period", "at > sitOutUntil ||", "true ||", 1]]),
  ...mutantsOf("core/fencing.ts", [["a recovery does not need informed nodes", "isCertain && marker", "marker", 55]]),
  ...mutantsOf("testing/simulated-store.ts", [
    ["a node grants in its grace period", "graceMs > 0 && obstacle === null", "false", 1],
    ["a lock is taken over in the grace period", "graceMs > 0 && replaces.length > 0", "false", 30],
    [
      "a reclaim yields to a fair queue",
      "return this.queues.isHandedOver(",
      "return false && this.queues.isHandedOver(",
      39,
    ],
  ]),
];
