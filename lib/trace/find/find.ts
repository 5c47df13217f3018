// Applies the rules to a trace, and words their findings.

import type { LockFinding } from "@/lib/contract";
import { type Finding, type TraceFacts, toPhrases } from "./finding";
import { RULES } from "./rules";

const RULES_BY_KIND = new Map(RULES.map((rule) => [rule.kind, rule]));

/** Every finding, also those that others supersede. The first of each rule comes before the further ones. */
export function listFindings(facts: TraceFacts): Finding[] {
  const found = RULES.map(({ kind, level, test }) =>
    test(facts).map((each): Finding => ({ ...each, kind, level: each.level ?? level })),
  );
  return [...found.flatMap((each) => each.slice(0, 1)), ...found.flatMap((each) => each.slice(1))];
}

/** The findings that no other explains. A remark could contradict a fault, so it needs a trace without one. */
export function selectFindings(all: readonly Finding[]): Finding[] {
  const superseded = new Set(all.flatMap(({ kind }) => RULES_BY_KIND.get(kind)?.supersedes ?? []));
  const open = all.filter(({ kind }) => !superseded.has(kind));
  return open.some(isFault) ? open.filter(({ level }) => level !== "remark") : open;
}

export function isFault({ level }: Pick<Finding, "level">): boolean {
  return level === "harm" || level === "fault";
}

/** A finding for every reader of the lock: without addresses, client names, other names or databases. */
export function concealFinding({ names, databases, clients = [], others = [], ...rest }: Finding): Finding {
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
