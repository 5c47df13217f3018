import { type AuditEntry, readableKey } from "@/lib/api/contract";

/** Shown before the target. */
const WORDS: Readonly<Record<string, string>> = {
  "lock.acquired": "Acquire",
  "lock.extended": "Extend",
  "lock.released": "Release",
  "lock.force_expired": "Force-expire",
  "lock.revoked": "Revoke",
  "lock.release_requested": "Request release",
  "lock.traced": "Trace",
  "rule.saved": "Save rule",
  "rule.removed": "Delete rule",
  "alerts.muted": "Silence",
  "alerts.unmuted": "End silence",
  "alerts.tested": "Test webhook",
  "node.faulted": "Inject fault",
  "node.healed": "Heal node",
  "node.drained": "Drain node",
  "node.undrained": "Undrain node",
  "cluster.bootstrapped": "Bootstrap",
  "demonstration.started": "Start",
  "demonstration.stopped": "Stop",
  "lab.started": "Start lab run",
  "lab.stopped": "Stop lab run",
  "lab.taken_over": "Take over lab run",
  "lab.commanded": "Lab command",
};

/** Choices of the filter, by what it is in the URL and in the API. */
export const ACTION_CHOICES: Readonly<Record<string, string>> = {
  lock: "Lock actions",
  "node,cluster": "Node actions",
  rule: "Rule actions",
  alerts: "Alert actions",
  demonstration: "Demo actions",
  lab: "Lab actions",
  ...WORDS,
  "demonstration.started": "Start demo",
  "demonstration.stopped": "Stop demo",
};

/** Label of an action. Unknown actions are shown by their name. */
export function actionWords({ action }: { readonly action: string }): string {
  return WORDS[action] ?? action.replaceAll(/[._]/g, " ");
}

/** What an action was done to: "orders:1", or "orders:1 and 2 more". */
export function targetWords({ target, details }: Pick<AuditEntry, "target" | "details">): string {
  const resources =
    typeof details === "object" && details !== null && "resources" in details ? details.resources : null;
  return withMore(readableKey(target), Array.isArray(resources) ? resources.length : 1);
}

/** @param resources their number */
export function withMore(target: string, resources: number): string {
  return resources > 1 ? `${target} and ${(resources - 1).toLocaleString("en-US")} more` : target;
}
