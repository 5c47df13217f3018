import { BULK_OUTCOMES, type BulkOutcome, type BulkReport } from "@/lib/web";

interface OutcomeLook {
  /** Shown after the run. */
  readonly did: string;
  /** Shown after the dry run. */
  readonly will: string;
  readonly color: string;
  readonly willColor?: string;
  /** Another try may succeed, so the lock stays selected. */
  readonly isWorthRetry: boolean;
}

export const OUTCOME_LOOKS: Readonly<Record<BulkOutcome, OutcomeLook>> = {
  expired: {
    did: "force-expired",
    will: "will be force-expired",
    color: "text-ok",
    willColor: "text-bad",
    isWorthRetry: false,
  },
  revoked: { did: "revoked", will: "will be revoked", color: "text-ok", willColor: "text-ink", isWorthRetry: false },
  partial: {
    did: "done in part",
    will: "will be done in part",
    color: "text-risk",
    willColor: "text-bad",
    isWorthRetry: true,
  },
  changed: { did: "changed meanwhile", will: "changed meanwhile", color: "text-risk", isWorthRetry: false },
  gone: { did: "gone", will: "gone", color: "text-mute", isWorthRetry: false },
  unreachable: { did: "unreachable", will: "unreachable", color: "text-unk", isWorthRetry: true },
  refused: { did: "refused", will: "refused", color: "text-bad", isWorthRetry: false },
  failed: { did: "failed", will: "failed", color: "text-bad", isWorthRetry: true },
  unknown: { did: "not known", will: "not known", color: "text-unk", isWorthRetry: true },
  untouched: { did: "not begun", will: "not asked", color: "text-mute", isWorthRetry: true },
};

/** For more locks than this the operator types the environment's name instead of their number. */
const MANY = 100;

/** Text the operator has to type; null for none. */
export function confirmationFor(count: number, environment: string | null): string | null {
  if (count > MANY || environment === "production") return environment ?? "free now";
  return count > 1 ? String(count) : null;
}

/** `2 force-expired · 1 changed meanwhile` */
export function tally(reports: readonly BulkReport[]): string {
  return BULK_OUTCOMES.flatMap((outcome) => {
    const count = reports.filter((report) => report.outcome === outcome).length;
    return count === 0 ? [] : [`${count.toLocaleString("en-US")} ${OUTCOME_LOOKS[outcome].did}`];
  }).join(" · ");
}

/** Details of one report. */
export function detailOf({ answer, reason, outcome }: BulkReport): string {
  if (answer === null) return reason ?? "";
  const on = (wanted: string) => answer.nodes.filter(({ result }) => result === wanted).map(({ node }) => node);
  const [deleted, revoked, changed, silent] = [on("deleted"), on("revoked"), on("changed"), on("unreachable")];
  const isDry = answer.dryRun;
  const parts = [
    deleted.length > 0 && `${isDry ? "key deleted" : "deleted"} on ${countOf(deleted.length)}`,
    revoked.length > 0 && `${isDry ? "token swapped" : "swapped"} on ${countOf(revoked.length)}, time kept`,
    changed.length > 0 && `${changed.join(", ")} ${isDry ? "has" : "had"} another token: left alone`,
    silent.length > 0 && `${silent.join(", ")} not reached: a key there stays`,
    deleted.length === 0 && outcome === "gone" && "no node had it any more",
  ];
  return parts.filter((part) => part !== false).join("; ");
}

/** The result as tab-separated text. */
export function resultText(reports: readonly BulkReport[]): string {
  const lines = reports.map((report) => {
    const { resource, fingerprint } = report.item;
    return [resource, fingerprint, OUTCOME_LOOKS[report.outcome].did, detailOf(report)].join("\t");
  });
  return [`result: ${tally(reports)}`, ...lines].join("\n");
}

function countOf(nodes: number): string {
  return nodes === 1 ? "1 node" : `${nodes} nodes`;
}
