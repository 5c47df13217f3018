import type { ReactNode } from "react";
import { labelNodeResult } from "@/lib/contract";
import type { BulkReport } from "@/lib/web";
import { WrappingName } from "../../ui/resource-name";
import { Cell, ColumnHead, Table } from "../../ui/table";
import { TimeLeft } from "../../ui/time-left";
import { AWAITING_PREVIEW, getCountdownStart } from "./outcomes";

const COLORS = {
  deleted: "text-ink",
  revoked: "text-ink",
  changed: "text-risk",
  gone: "text-mute",
  unreachable: "text-unk",
} as const;

/** What an action on one lock will do, or did, on each node. */
export function NodesTable({ report }: { readonly report: BulkReport }): ReactNode {
  const { answer } = report;
  const takenAt = getCountdownStart(report);
  if (answer === null) return null;
  const hasNoTtl = answer.warnings?.some(({ kind }) => kind === "no_ttl") === true;
  const title = answer.dryRun ? "Preview" : "Result";
  return (
    <div className="text-[13px] [&_:is(td,th)]:py-1">
      <Table caption={`${title} per node`}>
        <thead>
          <tr>
            <ColumnHead>Node</ColumnHead>
            <ColumnHead>{title}</ColumnHead>
            <ColumnHead className="w-24">TTL</ColumnHead>
          </tr>
        </thead>
        <tbody>
          {answer.nodes.map(({ node, result, remainingMs, reason, isRefused }) => (
            <tr key={node} className="border-line border-b last:border-b-0">
              <th scope="row" className="wrap-anywhere px-2.5 text-left font-semibold">
                <WrappingName text={node} />
              </th>
              <Cell isWrapping>
                <span className={COLORS[result]}>{labelNodeResult({ result, isRefused }, answer.dryRun)}</span>
                {reason !== null && <span className="wrap-anywhere block text-mute">{reason}</span>}
              </Cell>
              <Cell>
                {result === "gone" ||
                (result === "revoked" && remainingMs === null && !hasNoTtl) ||
                (result === "deleted" && !answer.dryRun) ? (
                  "–"
                ) : (
                  <TimeLeft
                    remainingMs={remainingMs}
                    takenAt={takenAt}
                    over={answer.dryRun ? AWAITING_PREVIEW : undefined}
                    never={result === "deleted" || result === "revoked" ? "no TTL" : "unknown"}
                  />
                )}
                {result === "unreachable" && remainingMs !== null && (
                  <span className="block text-mute"> estimated</span>
                )}
              </Cell>
            </tr>
          ))}
        </tbody>
      </Table>
    </div>
  );
}
