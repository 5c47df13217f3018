import type { ClientIdentity, Evidence, LockState, LockStatusKind, Severity } from "@/lib/contract";

/** The state of a lock during an issue, as a row of `problem_holds` records it. */
export interface RecordedState extends Pick<LockState, "verdict" | "status"> {
  readonly severity: Severity;
  /** True for a row of an earlier version, which has no status or severity. Both are derived as that version did. */
  readonly isInferred: boolean;
  readonly evidence: Evidence["kind"][];
  readonly client?: ClientIdentity | undefined;
}

type Columns = Readonly<Record<"verdict" | "evidence", string> & Record<"status" | "severity", string | null>> & {
  readonly client?: string | null;
};

/** Reads a row of `problem_holds`. */
export function decodeProblem<Row extends Columns>(row: Row): Omit<Row, keyof RecordedState> & RecordedState {
  const verdict = row.verdict as LockState["verdict"];
  const evidence: Evidence["kind"][] = JSON.parse(row.evidence);
  const status = (row.status as LockStatusKind | null) ?? inferStatus(verdict, evidence);
  const severity =
    (row.severity as Severity | null) ?? (status === "stuck" || status === "no_expiry" ? "critical" : "warning");
  const client: ClientIdentity | undefined = row.client ? JSON.parse(row.client) : undefined;
  return { ...row, verdict, evidence, status, severity, client, isInferred: row.status === null };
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
