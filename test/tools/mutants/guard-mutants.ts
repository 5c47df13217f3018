import type { Edit } from "./load-mutant";

/** The engine without one rule of the guard mode auto. */
export interface GuardMutant {
  readonly name: string;
  readonly edit: Edit;
  /** Where the search for a schedule that shows it begins. */
  readonly seed: number;
}

const grant = (old: string, replacement: string): Edit => ["engine/core/grant.ts", old, replacement];
const fencing = (old: string, replacement: string): Edit => ["engine/core/fencing.ts", old, replacement];

export const GUARD_MUTANTS: readonly GuardMutant[] = [
  { name: "no quarantine", edit: grant("marker.lostAt + quarantineMs <= startedAt &&", ""), seed: 1 },
  {
    name: "a quarantine ignores the TTLs in the replies",
    edit: grant("return quarantineFor(longestMs);", "return quarantineFor(Math.max(GUARDED_TTL_MS, ttlMs));"),
    seed: 1042,
  },
  { name: "a quarantine never ends", edit: grant("marker.lostAt + quarantineMs <= startedAt", "false"), seed: 36 },
  { name: "not every node is heard", edit: grant('if (pending > 0) return "open";', ""), seed: 4 },
  { name: "a key on another node is ignored", edit: grant("lasting.some(", "[].some("), seed: 17 },
  {
    name: "a key that is still there counts as passing",
    edit: ["engine/core/contest.ts", "second.holder !== first.holder", "true"],
    seed: 4,
  },
  { name: "no wait for the call's TTL", edit: grant("lostAt + ownMs <= request.startedAt", "true"), seed: 1 },
  {
    name: "the call's TTL does not end the wait",
    edit: grant("lostAt + ownMs <= request.startedAt", "false"),
    seed: 1,
  },
  { name: "a silent node counts as granting", edit: grant("faults === 0 &&", ""), seed: 1 },
  { name: "no grant by every node", edit: grant("faults === 0 &&", "false &&"), seed: 1 },
  { name: "an emptied quorum grants", edit: grant("&& !isQuorumEmptied(votes, request)", ""), seed: 19 },
  { name: "no first use", edit: grant("answers >= quorum && ids.length > 0", "false"), seed: 4 },
  { name: "a first use of admitted nodes", edit: grant("|| isAdmitted ||", "||"), seed: 17 },
  { name: "a first use after any loss", edit: grant('marker?.cause !== "missing"', "!marker"), seed: 1 },
  { name: "admitted nodes do not count", edit: grant("largest = admission.ids;", "continue;"), seed: 2 },
  {
    name: "an admission covers other markers",
    edit: grant("({ id }) => admission.ids.includes(id)", "(marker) => marker.admission !== null"),
    seed: 52,
  },
  {
    name: "a node that missed the first use is not heard",
    edit: grant("&& admitted.length >= membership", ""),
    seed: 100,
  },
  { name: "holders get no time to notice", edit: grant("HOLDER_NOTICE_MS = 2000", "HOLDER_NOTICE_MS = 0"), seed: 53 },
  {
    name: "the wait for holders ends the call",
    edit: ["engine/core/acquire.ts", 'if (poll.grant === "early") return', "if (false) return"],
    seed: 25,
  },
  {
    name: "a holder does not check its locks",
    edit: ["engine/core/restart-watch.ts", "void confirmLock(holding, nodeIndex)", "void 0"],
    seed: 15,
  },
  { name: "old fence counters count", edit: grant("(marker.hasFences || !isFenced)", "true"), seed: 29 },
  { name: "a recovery does not need informed nodes", edit: fencing("isCertain && marker", "marker"), seed: 184 },
];
