// Selects the findings that are stored with the lock, and decides whether a trace disproves an earlier one.

import { CONCLUSION_LABELS, type Conclusion } from "@/lib/contract";
import { concealFinding, selectFindings, wordFinding } from "../find/find";
import type { Finding, TraceFacts } from "../find/finding";
import { findDoubt, isComplete, isFollowed } from "./summary";

export interface TracedConclusion extends Pick<Conclusion, "kind" | "text"> {
  /** The times of the commands on which it rests, in milliseconds since the start of the trace. */
  readonly moments: readonly number[];
}

/** One for each kind. Viewers read conclusions, so they name no client. A guess needs an expiry that was seen. */
export function listConclusions(found: readonly Finding[]): TracedConclusion[] {
  const kinds = Object.keys(CONCLUSION_LABELS) as Conclusion["kind"][];
  // What the answer leaves out follows the findings that explain it.
  const stated = [...new Set([...selectFindings(found), ...found])].filter(
    ({ kind, level, variant }) => level !== "guess" || kind === "data_key" || variant === "late",
  );
  return [...new Set(stated.map(toConclusionKind))].flatMap((name) => {
    const [kind, alike] = [
      kinds.find((each) => each === name),
      stated.filter((each) => toConclusionKind(each) === name),
    ];
    const worded = alike[0] && wordFinding(concealFinding(alike[0]));
    const moments = alike.flatMap((each) => each.moments ?? []).sort((a, b) => a - b);
    return kind && worded ? { kind, text: `${worded.text} ${worded.fix}`, moments } : [];
  });
}

function toConclusionKind({ kind }: Finding): string {
  return kind === "deleted_by_other" ? "unchecked_delete" : kind;
}

/**
 * Whether the trace saw the lock work on all nodes without harm, and had the chance to repeat an earlier finding.
 *
 * @param conclusion the kind of a conclusion; left out for a warning
 */
export function disproves(facts: TraceFacts, found: readonly Finding[], conclusion?: Conclusion["kind"]): boolean {
  const { clients, holds } = facts.join;
  // One whole hold on one node shows how the lock is acquired.
  const isLocal = conclusion === "separate_expire" || conclusion === "data_key";
  const isClear = isLocal ? isFollowed(found) : isComplete(facts, found) && findDoubt(facts) === null;
  if (!isClear || found.some(({ level }) => level === "harm")) return false;
  // A trace without a name keeps no values, so it cannot compare them.
  if (conclusion === "mismatched_release" && facts.totals?.commands.length === 0) return false;
  if (conclusion === undefined) return clients.some(({ rounds }) => rounds.some(({ outcome }) => outcome === "quorum"));
  const kinds = found.map((each) => (each.kind === "plain_delete" ? "unchecked_delete" : toConclusionKind(each)));
  return !kinds.includes(conclusion) && holds.some(({ from, isReleased }) => isReleased && Number.isFinite(from));
}
