// Words for a holder's progress, and for the alert that a warning may become.

import { formatDuration } from "../../helpers/duration";
import type { PendingAlert } from "../../schemas/issues/advice";
import type { Issue } from "../../schemas/issues/issues";
import type { LockState } from "../../schemas/locks/answers";

/** The kinds of issue that each cause of alert covers. Filters, silences and metrics for stuck locks apply to all of its kinds. */
export const ISSUES_OF_ALERT: Readonly<Record<"stuck" | "no_expiry", readonly Issue["kind"][]>> = {
  stuck: ["deadlock", "client", "crash_loop", "stuck", "no_leader"],
  no_expiry: ["no_expiry"],
};

/** Such as "Last progress 6m ago: row 1,200", without a full stop. */
export function describeProgress(
  { note, mayBeEarlier }: Pick<NonNullable<LockState["progress"]>, "note" | "mayBeEarlier">,
  ageMs: number,
): string {
  const age = formatDuration(1000 * Math.max(1, Math.round(ageMs / 1000)));
  return `Last progress ${age} ago${mayBeEarlier ? ", perhaps by an earlier holder" : ""}${note === null ? "" : `: ${note}`}`;
}

export function describePendingAlert({ inMs, reason }: PendingAlert): string {
  if (inMs === null) return `Sends no alert: ${reason}`;
  return `Alerts in ${formatDuration(1000 * Math.max(1, Math.round(inMs / 1000)))} if nothing changes.`;
}
