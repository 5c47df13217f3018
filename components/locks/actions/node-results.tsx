import type { ReactNode } from "react";
import { labelNodeResult } from "@/lib/contract";
import type { BulkReport } from "@/lib/web";
import { TimeLeft } from "../../ui/time-left";
import { AWAITING_PREVIEW, getCountdownStart } from "./outcomes";

const COLORS = {
  deleted: "text-ink",
  revoked: "text-ink",
  changed: "text-risk",
  gone: "text-mute",
  unreachable: "text-bad",
} as const;

const SUMMARIES = {
  deleted: { will: "Deletes the key", did: "Deleted the key" },
  revoked: { will: "Replaces the token", did: "Replaced the token" },
} as const;

/** What an action on one lock will do, or did: one line for the nodes that it changes, and one for each other node. */
export function NodeResults({ report }: { readonly report: BulkReport }): ReactNode {
  const { answer } = report;
  if (answer === null) return null;
  const { nodes, dryRun } = answer;
  const applied = nodes.filter(({ result }) => result in SUMMARIES);
  const kind = applied[0]?.result === "revoked" ? "revoked" : "deleted";
  const where =
    applied.length === nodes.length && nodes.length > 1
      ? `all ${nodes.length} nodes`
      : applied.map(({ node }) => node).join(", ");
  const ttls = applied.flatMap(({ remainingMs }) => remainingMs ?? []);
  const hasNoTtl =
    ttls.length < applied.length && (kind === "deleted" || answer.warnings?.some((each) => each.kind === "no_ttl"));
  const showTtl = (remainingMs: number | null, before = "TTL "): ReactNode => (
    <span className="text-mute">
      {" · "}
      <TimeLeft
        before={before}
        remainingMs={remainingMs}
        takenAt={getCountdownStart(report)}
        over={dryRun ? AWAITING_PREVIEW : undefined}
      />
    </span>
  );
  return (
    <ul aria-label={`${dryRun ? "Preview" : "Result"} per node`} className="wrap-anywhere grid gap-1">
      {applied.length > 0 && (
        <li>
          {SUMMARIES[kind][dryRun ? "will" : "did"]} on {where}
          {(dryRun || kind === "revoked") && (hasNoTtl ? showTtl(null) : ttls.length > 0 && showTtl(Math.max(...ttls)))}
        </li>
      )}
      {nodes
        .filter((each) => !applied.includes(each) || each.reason !== null)
        .map(({ node, result, remainingMs, reason, isRefused }) => (
          <li key={node}>
            <b className="font-semibold">{node}:</b>{" "}
            <span className={COLORS[result]}>{labelNodeResult({ result, isRefused }, dryRun)}</span>
            {reason !== null && <span className="text-mute"> · {reason}</span>}
            {result !== "gone" &&
              remainingMs !== null &&
              showTtl(remainingMs, result === "unreachable" ? "estimated TTL " : "TTL ")}
          </li>
        ))}
    </ul>
  );
}
