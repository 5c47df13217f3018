// What the dialogs and the command line show of the situations in a preview.

import { capitalize } from "../../helpers/words";
import type { ServerFinding } from "../../schemas/cluster/servers";
import { type RemovalSituation, SITUATION_KINDS, type SituationStatement } from "../../schemas/locks/situation";

type Kind = SituationStatement["kind"];
type Line = Pick<SituationStatement, "kind" | "tone" | "fact" | "check">;

/** The situation already says what these warnings say. */
const STATED_WARNINGS: readonly string[] = ["may_not_be_lock", "connection_open"];

/** Each gets the number of locks, as in "2 of these 13" or "these", and whether that number is one. */
const COUNTED: Readonly<Record<Kind, (share: string, isOne: boolean) => string>> = {
  may_be_data: (share) => `${share} keys may not be locks.`,
  no_quorum: (share) => `No quorum: too few nodes can be reached for ${share} locks.`,
  alive: (share) => `For ${share} locks, the holder is alive.`,
  absent: (share) =>
    `For ${share} locks, the holder has disconnected or stopped responding or renewing, but may still be working.`,
  possibly_active: (share) => `For ${share} locks, the holder showed activity, and may be working.`,
  old_keys: (share, isOne) => `${share} targets ${isOne ? "is" : "are"} left from an earlier force-expire.`,
  unknown: (share) => `For ${share} locks, the console cannot tell whether the holder is working.`,
  successor: (share) =>
    `For ${share} locks, the holder may be a new one, which acquired after an earlier force-expire.`,
};

export function listStatements(situation: RemovalSituation): readonly SituationStatement[] {
  return [situation, ...situation.further];
}

interface Warning {
  readonly kind: string;
  readonly text: string;
}

/** A preview's warnings without those that its situation states, after its findings about the servers. */
export function listUnstatedWarnings({
  situation,
  warnings = [],
  serverFindings = [],
}: {
  readonly serverFindings?: readonly ServerFinding[] | undefined;
  readonly situation?: RemovalSituation | undefined;
  readonly warnings?: readonly Warning[] | undefined;
}): readonly Warning[] {
  return [
    ...serverFindings.map(({ kind, headline, effect }) => ({ kind, text: `${headline}. ${effect}` })),
    ...warnings.filter(({ kind }) => situation === undefined || !STATED_WARNINGS.includes(kind)),
  ];
}

/** Sorts the most dangerous situations first. A lock counts with every statement, so a key that may be data can still be alive. */
export function compareSituations(a: RemovalSituation | undefined, b: RemovalSituation | undefined): number {
  const isAlive = (each?: RemovalSituation): number =>
    Number(each && listStatements(each).some(({ kind }) => kind === "alive")) || 0;
  const rank = (each?: RemovalSituation): number =>
    each ? SITUATION_KINDS.indexOf(each.kind) : SITUATION_KINDS.length;
  return isAlive(b) - isAlive(a) || rank(a) - rank(b);
}

/** The lines that begin a preview: the statements about one lock, or a count of each kind about several. */
export function summarizeSituations(situations: readonly RemovalSituation[]): readonly Line[] {
  const [first] = situations;
  if (first === undefined) return [];
  if (situations.length === 1) return listStatements(first);
  const total = situations.length.toLocaleString("en-US");
  // A holder that is alive also counts as connected, which needs no line of its own.
  const counted = situations.flatMap((situation) => {
    const statements = listStatements(situation);
    const lead = statements.find(({ kind }) => kind !== "successor");
    return statements.filter((each) => each === lead || each.tone === "danger" || each.kind === "successor");
  });
  const byKind = Map.groupBy(counted, ({ kind }) => kind);
  const lines = SITUATION_KINDS.flatMap((kind): Line[] => {
    const own = byKind.get(kind);
    if (own === undefined) return [];
    const share =
      own.length === situations.length ? "these" : `${own.length.toLocaleString("en-US")} of these ${total}`;
    return [
      {
        kind,
        tone: (own.find(({ tone }) => tone !== "neutral") ?? own[0]).tone,
        fact: capitalize(COUNTED[kind](share, own.length === 1)),
        check: CONSEQUENCES[kind] ?? null,
      },
    ];
  });
  const last = lines.at(-1);
  if (last === undefined || situations.every(needsNoCheck)) return lines;
  const check = [last.check, "Check that the work under each lock has ended."].filter(Boolean).join(" ");
  return [...lines.slice(0, -1), { ...last, check }];
}

const CONSEQUENCES: Readonly<Partial<Record<Kind, string>>> = {
  may_be_data:
    "If one is a session, credential or cache entry, this action destroys its value. If one marks work as done, that work may run again.",
  no_quorum: "Keys on the other nodes stay, and the holders may still be working.",
  alive: "If you remove the lock of a working holder, two workers may do the same job.",
};

/** No work depends on old keys that hold nothing, or on a key that looks like data. */
function needsNoCheck({ kind, tone, further }: RemovalSituation): boolean {
  return ((kind === "old_keys" && tone === "neutral") || kind === "may_be_data") && further.length === 0;
}

const ACTIVE_HOLDER_FACTS = {
  alive: "The holder is alive.",
  written: "This name was written since the preview: by its holder, a waiter, a new holder, or in another database.",
  renewing: "The holder renews this lock.",
  unseen: "The console cannot see whether this lock changed hands.",
} as const;

/** Why a removal needs the operator's word, and whom that word accepts. */
export function describeActiveHolder(active: {
  readonly reason: keyof typeof ACTIVE_HOLDER_FACTS;
  readonly mayBeLater: boolean;
}): { readonly fact: string; readonly whom: string } {
  const whom = `an active holder${active.mayBeLater ? ", or a later holder with this value" : ""}`;
  return { fact: ACTIVE_HOLDER_FACTS[active.reason], whom };
}
