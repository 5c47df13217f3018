// The columns `verdict` and `evidence` of `problem_holds`.
//
// Earlier versions may share the database. They refuse a newer schema and parse `evidence` as a JSON list of known kinds, so the assessment follows
// that list as white space, which JSON ignores: a number of spaces for the status, then a tab if it is critical.

import type { Evidence, LockState, LockStatusKind, Severity } from "@/lib/contract";

/** Stored by position: only append. */
const STATUSES: readonly LockStatusKind[] = [
  "stuck",
  "blocking",
  "no_expiry",
  "expiry",
  "split",
  "leftover",
  "at_risk",
  "possibly_held",
  "held",
  "revoked",
];

export interface RecordedState extends Pick<LockState, "verdict" | "status"> {
  readonly severity: Severity;
  /** The row has no assessment, so its status and severity are those that earlier versions showed. */
  readonly isInferred: boolean;
  readonly evidence: Evidence["kind"][];
}

/** Without evidence the status is the verdict, and queries skip the row by its `[]`. */
export function encodeEvidence({ evidence, status, severity }: LockState): string {
  const kinds = JSON.stringify(evidence.map(({ kind }) => kind));
  if (evidence.length === 0) return kinds;
  return kinds + " ".repeat(STATUSES.indexOf(status) + 1) + (severity === "critical" ? "\t" : "");
}

export function decodeProblem<Row extends { readonly verdict: string; readonly evidence: string }>(
  row: Row,
): Omit<Row, keyof RecordedState> & RecordedState {
  const verdict = row.verdict as LockState["verdict"];
  const evidence: Evidence["kind"][] = JSON.parse(row.evidence);
  const [, spaces = "", tab] = /( +)(\t)?$/.exec(row.evidence) ?? [];
  const stored = STATUSES[spaces.length - 1];
  const isInferred = stored === undefined;
  const status = stored ?? inferStatus(verdict, evidence);
  const isCritical = isInferred ? status === "stuck" || status === "no_expiry" : tab !== undefined;
  return { ...row, verdict, evidence, status, severity: isCritical ? "critical" : "warning", isInferred };
}

function inferStatus(verdict: LockState["verdict"], evidence: readonly Evidence["kind"][]): LockStatusKind {
  const has = (...kinds: Evidence["kind"][]): boolean => kinds.some((kind) => evidence.includes(kind));
  if (has("no_expiry")) return "no_expiry";
  if (verdict === "split" || verdict === "leftover") return verdict;
  const isStuck =
    has("queue_stalled", "stopped_renewing", "holder_disconnected", "holder_unresponsive", "deadlock") ||
    (has("held_long", "never_renewed") && !has("long_expiry"));
  if (isStuck && verdict !== "possibly_held") return "stuck";
  return has("long_expiry", "above_max_ttl") || (verdict === "held" && has("uneven_expiry")) ? "expiry" : verdict;
}
