import { capitalize } from "../../helpers/words";
import { ALL_KEYS } from "../../schemas/holders/trace";
import type { AuditEntry } from "../../schemas/locks/answers";
import { readableKey } from "../names/readable-key";

interface ActionWords {
  readonly label: string;
  /** The outcome that means success, and the text for it. */
  readonly success?: readonly [outcome: string, text: string];
}

const ACTIONS: Readonly<Record<string, ActionWords>> = {
  "lock.acquired": { label: "Acquire", success: ["acquired", "Acquired"] },
  "lock.extended": { label: "Extend", success: ["extended", "Extended"] },
  "lock.released": { label: "Release", success: ["released", "Released"] },
  "lock.lost": { label: "Lock lost", success: ["lost", "Lost"] },
  "lock.force_expired": { label: "Force-expire", success: ["expired", "Force-expired"] },
  "lock.revoked": { label: "Revoke", success: ["revoked", "Revoked"] },
  "lock.restored": { label: "Undo", success: ["restored", "Restored"] },
  "lock.release_requested": { label: "Request release", success: ["released", "Released on request"] },
  "lock.traced": { label: "Trace", success: ["traced", "Traced"] },
  "lock.value_read": { label: "Show value", success: ["read", "Value shown"] },
  "connection.tested": { label: "Test connection", success: ["tested", "Connection tested"] },
  "connection.saved": { label: "Save connection", success: ["saved", "Connection saved"] },
  "connection.removed": { label: "Remove connection", success: ["removed", "Connection removed"] },
  "rule.saved": { label: "Save rule", success: ["saved", "Rule saved"] },
  "rule.removed": { label: "Delete rule", success: ["removed", "Rule deleted"] },
  "alerts.muted": { label: "Silence", success: ["muted", "Silenced"] },
  "alerts.unmuted": { label: "End silence", success: ["unmuted", "Silence ended"] },
  "alerts.tested": { label: "Test webhook", success: ["delivered", "Test notification delivered"] },
  "audit.trimmed": { label: "Trim audit log", success: ["deleted", "Oldest entries deleted"] },
  "node.faulted": { label: "Stop or disrupt node" },
  "node.healed": { label: "Start or restore node", success: ["healed", "Restored"] },
  "node.drained": { label: "Drain node", success: ["drained", "Drained"] },
  "node.undrained": { label: "Undrain node", success: ["admitted", "Undrained"] },
  "cluster.bootstrapped": { label: "End quarantine" },
  "demonstration.started": { label: "Start demonstration", success: ["started", "Started"] },
  "demonstration.stopped": { label: "Stop demonstration", success: ["stopped", "Stopped"] },
  "lab.started": { label: "Start lab run", success: ["started", "Lab run started"] },
  "lab.stopped": { label: "Stop lab run", success: ["stopped", "Lab run stopped"] },
  "lab.taken_over": { label: "Take over lab run", success: ["taken over", "Lab run taken over"] },
  "lab.commanded": { label: "Lab command" },
};

/** The outcomes of `node.faulted`, which are named like their buttons. */
const FAULTS: readonly string[] = ["stop", "kill", "pause", "slow", "partition"];

/** Follows the action's label. */
const OUTCOMES: ReadonlyMap<string, string> = new Map([
  ["not_acquired: held_by_other", " failed: held by another client"],
  ["not_acquired: quorum_unreachable", " failed: no quorum"],
  ["not_acquired: too_late", " failed: no validity left"],
  ["not_acquired: deadline", " failed: wait timed out"],
  ["not_acquired: aborted", " canceled"],
  ["refused: quorum_unreachable", " refused: no quorum"],
  ["refused: status_changed", " skipped: its status had changed"],
  ["refused: layout_refused", " refused: not supported for this library"],
  ["refused: record_unavailable", " refused: audit log unavailable"],
  ["refused: connection_failed", " failed"],
  ["partial", " partially applied"],
  ["none", ": nothing changed"],
  ["expired", ": lock had expired"],
  // A wrong token gets the same votes as one whose hold has ended.
  ["lost", " failed: the token did not match"],
  ["unknown", ": outcome unknown"],
]);

/** "Force-expired", "Acquire failed: no quorum". Unknown actions and outcomes are shown by their names. */
export function describeAction({
  action,
  outcome,
  oldKeysOnly,
}: Pick<AuditEntry, "action" | "outcome"> & { readonly oldKeysOnly?: boolean }): string {
  if (oldKeysOnly && outcome === "expired") return "Force-expire finished";
  const { label = action.replaceAll(/[._]/g, " "), success } = ACTIONS[action] ?? {};
  if (outcome === success?.[0]) return success[1];
  const code = outcome ?? "unknown";
  if (action === "node.faulted" && FAULTS.includes(code)) return capitalize(code);
  return label + (OUTCOMES.get(code) ?? `${/^(refused|failed)\b/.test(code) ? "" : ":"} ${code.replaceAll("_", " ")}`);
}

/** What an action was done to: "Node e", "orders:1", or "orders:1 and 2 more". @param resources their number */
export function describeTarget(action: string, target: string, resources: number): string {
  if (action === "lock.traced" && target === ALL_KEYS) return "All keys";
  const name = action.startsWith("node.") ? `Node ${target}` : readableKey(target);
  return resources > 1 ? `${name} and ${(resources - 1).toLocaleString("en-US")} more` : name;
}

/** The actions and outcomes that are shown with a word, for a search. A missing field stands for any. */
export function findActionsByWord(word: string): { action?: string; outcome?: string }[] {
  const has = (text: string): boolean => text.toLowerCase().includes(word.toLowerCase());
  const actions = Object.entries(ACTIONS).flatMap(([action, { label, success }]) => {
    if (has(label)) return [{ action }];
    return success !== undefined && has(success[1]) ? [{ action, outcome: success[0] }] : [];
  });
  return [...actions, ...[...OUTCOMES].flatMap(([outcome, text]) => (has(text) ? { outcome } : []))];
}
