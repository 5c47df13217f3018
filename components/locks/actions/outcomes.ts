import {
  countOf,
  describeKeptKeys,
  describeRefusals,
  joinWithAnd,
  listBulkCaveats,
  listStillBlocked,
  STILL_BLOCKED_LABELS,
} from "@/lib/contract";
import { BULK_OUTCOMES, type BulkItem, type BulkOutcome, type BulkReport } from "@/lib/web";

export const ACTIONS = {
  "force-expire": {
    label: "Force-expire",
    running: "Force-expiring…",
    look: "danger",
    description: "Deletes the keys now. It stops no process.",
    reasons: ["holder crashed", "wrong TTL", "left over from a deploy"],
  },
  revoke: {
    label: "Revoke",
    running: "Revoking…",
    look: "primary",
    description: "Stops renewals and keeps the TTL, which blocks other clients until it ends. It stops no process.",
    reasons: ["job is hung", "holder crashed", "left over from a deploy"],
  },
} as const;

interface OutcomeLook {
  /** Shown after the run. */
  readonly did: string;
  /** Shown after the dry run. */
  readonly will: string;
  readonly color: string;
  /** Another try may succeed, so the lock stays selected. */
  readonly isWorthRetry: boolean;
}

export const OUTCOME_LOOKS: Readonly<Record<BulkOutcome, OutcomeLook>> = {
  expired: {
    did: "force-expired",
    will: "will be force-expired",
    color: "text-ok",
    isWorthRetry: false,
  },
  revoked: { did: "revoked", will: "will be revoked", color: "text-ok", isWorthRetry: false },
  partial: {
    did: "partially applied",
    will: "will be partially applied",
    color: "text-risk",
    isWorthRetry: true,
  },
  changed: { did: "left alone", will: "left alone", color: "text-risk", isWorthRetry: false },
  skipped: { did: "skipped", will: "skipped", color: "text-mute", isWorthRetry: false },
  gone: { did: "already free", will: "already free", color: "text-mute", isWorthRetry: false },
  unreachable: { did: "not reached", will: "not reached", color: "text-unk", isWorthRetry: true },
  refused: { did: "refused", will: "refused", color: "text-bad", isWorthRetry: false },
  failed: { did: "failed", will: "failed", color: "text-bad", isWorthRetry: true },
  unknown: { did: "unknown", will: "unknown", color: "text-unk", isWorthRetry: true },
  untouched: { did: "not started", will: "not checked", color: "text-mute", isWorthRetry: true },
};

/** For more locks than this the operator types the environment's name instead of their number. */
const MANY = 100;

/** Text the operator has to type; null for none. */
export function confirmationFor(count: number, environment: string | null): string | null {
  if (count > MANY || environment === "production") return environment ?? "confirm";
  return count > 1 ? String(count) : null;
}

/** `2 force-expired · 1 left alone` */
export function tally(reports: readonly BulkReport[]): string {
  return BULK_OUTCOMES.flatMap((outcome) => {
    const own = reports.filter((report) => report.outcome === outcome);
    const kept = own.filter((report) => isApplied(report) && describeKeptKeys(report.answer?.nodes) !== null);
    const rest = kept.length === 0 ? "" : ` (a key stays for ${countOf(kept.length, "lock")})`;
    return own.length === 0 ? [] : [`${own.length.toLocaleString("en-US")} ${OUTCOME_LOOKS[outcome].did}${rest}`];
  }).join(" · ");
}

/** Whether the action changed the lock or, in a dry run, would change it. */
export function isApplied({ outcome }: BulkReport): boolean {
  return outcome === "expired" || outcome === "revoked" || outcome === "partial";
}

/** A preview counts down only while it is repeated: the holder may renew, so reaching zero would be a false all-clear. */
export function getCountdownStart({ answer, takenAt, isLive }: BulkReport): number | null {
  return answer?.dryRun && !isLive ? null : takenAt;
}

/** Shown in a preview in place of a time that has run out, until the next dry run tells whether it was renewed. */
export const AWAITING_PREVIEW = "…";

type NodeResult = NonNullable<BulkReport["answer"]>["nodes"][number]["result"];

/** Without the nodes that refused or kept the value, which the API also reports as unreachable or changed. */
export function listNodes({ answer }: BulkReport, wanted: NodeResult): string[] {
  const nodes = answer?.nodes.filter(({ result, isRefused, isKept }) => result === wanted && !isRefused && !isKept);
  return nodes?.map(({ node }) => node) ?? [];
}

/** Whether a node kept a reentrant lock because its count did not come to rest. */
export function isStillInUse({ answer }: BulkReport): boolean {
  return answer?.nodes.some(({ isKept, isRefused }) => isKept && isRefused) === true;
}

/** Details of one report. */
export function detailOf(report: BulkReport): string {
  if (report.answer === null || report.outcome === "skipped") return report.reason ?? "";
  const on = (result: NodeResult): string[] => listNodes(report, result);
  const [deleted, revoked, changed, silent] = [on("deleted"), on("revoked"), on("changed"), on("unreachable")];
  const isDry = report.answer.dryRun;
  const parts = [
    deleted.length > 0 && `${isDry ? "delete" : "deleted"} on ${countOf(deleted.length, "node")}`,
    revoked.length > 0 &&
      `${isDry ? "replace token" : "token replaced"} on ${countOf(revoked.length, "node")}, TTL kept`,
    changed.length > 0 && `other token${isDry ? "" : " or expiry"} on ${changed.join(", ")}: skipped`,
    describeKeptKeys(report.answer.nodes) ?? false,
    silent.length > 0 && `no reply from ${silent.join(", ")}: key may remain`,
    ...listStillBlocked(report.answer).map(({ kind }) => STILL_BLOCKED_LABELS[kind]),
    ...describeRefusals(report.answer.nodes),
  ];
  return parts.filter((part) => part !== false).join("; ");
}

/** The result as tab-separated text. */
export function resultText(reports: readonly BulkReport[]): string {
  const lines = reports.map((report) => {
    const { resource, fingerprint } = report.item;
    return [resource, fingerprint, OUTCOME_LOOKS[report.outcome].did, detailOf(report)].join("\t");
  });
  return [`result: ${tally(reports)}`, ...listBulkCaveats(reports), ...lines].join("\n");
}

/** The label of the button that previews the keys of some nodes. */
export function labelKeysPreview({ nodes = [] }: BulkItem): string {
  return `Preview the ${nodes.length === 1 ? "key" : "keys"} on ${joinWithAnd(nodes)}`;
}

/** The label of the button that previews the locks which were refused because their holder may be active. */
export function labelActivePreview(items: readonly BulkItem[]): string {
  return `Preview ${countOf(items.length, "active lock")}…`;
}
