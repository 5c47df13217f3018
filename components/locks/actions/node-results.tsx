import type { ReactNode } from "react";
import { joinWithAnd, labelNodeResult, listStatements, nameServer } from "@/lib/contract";
import type { BulkReport } from "@/lib/web";
import { NodeText } from "../../nodes/node-text";
import { TimeLeft } from "../../ui/time-left";
import { Availability } from "./cautions";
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

/** What an action on one lock will do, or did: one line for the nodes that it changes, and one for each other result. */
export function NodeResults({ report }: { readonly report: BulkReport }): ReactNode {
  const { answer } = report;
  if (answer === null) return null;
  const { nodes, dryRun, situation, freeFromMs } = answer;
  const isOldKey = report.item.oldKeysOnly === true;
  const applied = nodes.filter(({ result }) => result in SUMMARIES);
  const kind = applied[0]?.result === "revoked" ? "revoked" : "deleted";
  const where =
    applied.length === nodes.length && nodes.length > 1 && !isOldKey && report.item.nodes === undefined
      ? `all ${nodes.length} nodes`
      : joinWithAnd(applied.map(nameServer));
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
  const action = SUMMARIES[kind][dryRun ? "will" : "did"];
  const statements = situation ? listStatements(situation).map((each) => each.kind) : [];
  // The TTL of a holder that renews says nothing about when the lock ends.
  const showsTtl = (dryRun || kind === "revoked") && !(kind === "deleted" && statements.includes("alive"));
  const isDelayed = dryRun && applied.length > 0 && freeFromMs !== 0 && !isOldKey && !statements.includes("no_quorum");
  const others = nodes.filter((each) => !applied.includes(each) || each.reason !== null);
  const alike = Map.groupBy(others, (each) => `${labelNodeResult(each, dryRun)} ${each.reason}`);
  return (
    <ul aria-label={`${dryRun ? "Preview" : "Result"} per node`} className="wrap-anywhere grid gap-1">
      {applied.length > 0 && (
        <li>
          {isOldKey ? action.replace("the key", "the old key") : action} on <NodeText>{where}</NodeText>
          {situation && !isOldKey && (
            <span className="text-mute">
              {" · holder "}
              <bdi>{situation.holder}</bdi> <code>{report.item.fingerprint}</code>
            </span>
          )}
          {showsTtl && (hasNoTtl ? showTtl(null) : ttls.length > 0 && showTtl(Math.max(...ttls)))}
        </li>
      )}
      {[...alike].map(([key, group]) => {
        const [{ result, reason }] = group;
        const known = group.flatMap(({ remainingMs }) => remainingMs ?? []);
        return (
          <li key={key}>
            <b className="font-semibold">
              <NodeText>{group.map(nameServer).join(", ")}</NodeText>:
            </b>{" "}
            <span className={COLORS[result]}>{labelNodeResult(group[0], dryRun)}</span>
            {reason !== null && <span className="text-mute"> · {reason}</span>}
            {result !== "gone" &&
              known.length > 0 &&
              showTtl(Math.max(...known), result === "unreachable" ? "estimated TTL " : "TTL ")}
          </li>
        );
      })}
      {isDelayed && (
        <li>
          <Availability answer={answer} takenAt={getCountdownStart(report)} />
        </li>
      )}
    </ul>
  );
}
