// Applies the rules to a trace, and words their findings.

import { FINDING_LEVELS, type LockFinding } from "@/lib/contract";
import { type Finding, type TraceFacts, toPhrases } from "./finding";
import { RULES } from "./rules";

const RULES_BY_KIND = new Map(RULES.map((rule) => [rule.kind, rule]));

/** Every finding, also those that others supersede. Proven overlaps come first, and then the others by level. */
export function listFindings(facts: TraceFacts): Finding[] {
  const found = RULES.map(({ kind, level, test }) =>
    test(facts).map((each): Finding => ({ ...each, kind, level: each.level ?? level })),
  );
  const rank = ({ level, provesOverlap }: Finding): number => (provesOverlap ? -1 : FINDING_LEVELS.indexOf(level));
  const all = [...found.flatMap((each) => each.slice(0, 1)), ...found.flatMap((each) => each.slice(1))];
  return all.sort((a, b) => rank(a) - rank(b));
}

/** The findings that no other explains. A remark could contradict a fault, so it needs a trace without one. */
export function selectFindings(all: readonly Finding[]): Finding[] {
  const open = all.filter((finding) => !all.some((other) => supersedes(other, finding)));
  return open.some(isFault) ? open.filter(({ level }) => level !== "remark") : open;
}

/** A finding explains only those about its own clients. Without clients, it is about the key or the nodes. */
function supersedes(finding: Finding, other: Finding): boolean {
  if (!RULES_BY_KIND.get(finding.kind)?.supersedes?.includes(other.kind)) return false;
  if (other.provesOverlap || (isFault(other) && !isFault(finding))) return false;
  const { clients = [], others = [] } = finding;
  return clients.length === 0 || (other.clients ?? []).every((each) => clients.includes(each) || others.includes(each));
}

function isFault({ level }: Pick<Finding, "level">): boolean {
  return level === "harm" || level === "fault";
}

/** A finding for every reader of the lock: without addresses, client names, other names or databases. */
export function concealFinding(finding: Finding): Finding {
  const { names, databases, moments, provesOverlap, clients = [], others = [], ...rest } = finding;
  return { ...rest, clients: clients.map(() => null), others: others.map(() => null) };
}

/** Null for a kind that a later version has stored. */
export function wordFinding(finding: Finding): LockFinding | null {
  const { kind, level, clients = [], nodes = [], names } = finding;
  const rule = RULES_BY_KIND.get(kind);
  if (rule === undefined) return null;
  const [phrases, { fix = "" }] = [toPhrases(finding), rule];
  return {
    ...{ kind, level, text: rule.sentence(phrases), fix: typeof fix === "string" ? fix : fix(phrases) },
    clients: clients.filter((label) => label !== null),
    nodes: [...nodes],
    ...(names && { names: [...names] }),
  };
}
