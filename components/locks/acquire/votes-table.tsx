import { CircleCheck, CircleX, Clock, type LucideIcon, ShieldAlert, Unplug } from "lucide-react";
import { formatDuration, formatRoundTrip, type Vote } from "@/lib/web";
import { NodeText } from "../../nodes/node-text";
import { ResourceName } from "../../ui/resource-name";
import { Cell, ColumnHead, Table } from "../../ui/table";

interface Look {
  readonly icon: LucideIcon;
  readonly color: string;
  /** Shown if the node gives no reason. */
  readonly why?: string;
}

const LOOKS: Readonly<Record<Vote["vote"], Look>> = {
  granted: { icon: CircleCheck, color: "text-ok" },
  refused: { icon: CircleX, color: "text-bad", why: "key exists" },
  error: { icon: CircleX, color: "text-bad" },
  timeout: { icon: Clock, color: "text-unk", why: "no response; a release is sent in case the request arrived" },
  unreachable: { icon: Unplug, color: "text-unk" },
  quarantined: { icon: ShieldAlert, color: "text-unk" },
};

export function VotesTable({ votes }: { readonly votes: readonly Vote[] }) {
  const hasSeveral = new Set(votes.map(({ resource }) => resource)).size > 1;
  const isSingleNode = new Set(votes.map(({ node }) => node)).size === 1;
  return (
    <Table caption={isSingleNode ? "Node response" : "Votes by node"}>
      <thead>
        <tr>
          <ColumnHead>Node</ColumnHead>
          <ColumnHead>{isSingleNode ? "Response" : "Vote"}</ColumnHead>
          <ColumnHead>Details</ColumnHead>
          <ColumnHead className="max-sm:hidden">Round trip</ColumnHead>
        </tr>
      </thead>
      <tbody>
        {votes.map((vote) => {
          const { icon: Icon, color } = LOOKS[vote.vote];
          return (
            <tr key={`${vote.node} ${vote.resource ?? ""}`} className="border-line border-b last:border-b-0">
              <th scope="row" className="wrap-break-word px-2.5 py-2 text-left font-semibold">
                <NodeText>{vote.node}</NodeText>
              </th>
              <Cell>
                <span className={`inline-flex items-center gap-1.5 font-semibold ${color}`}>
                  <Icon aria-hidden className="size-4" />
                  {vote.vote === "unreachable" ? "no reply" : vote.vote}
                </span>
              </Cell>
              <Cell isWrapping>
                {hasSeveral && vote.resource !== undefined && (
                  <>
                    <ResourceName name={vote.resource} />:{" "}
                  </>
                )}
                <NodeText>{whyOf(vote)}</NodeText>
              </Cell>
              <Cell className="max-sm:hidden">{formatRoundTrip(hasReplied(vote) ? vote.roundTripMs : null)}</Cell>
            </tr>
          );
        })}
      </tbody>
    </Table>
  );
}

/** For other nodes, the time is only how long the failure took. */
function hasReplied({ vote }: Vote): boolean {
  return vote !== "unreachable" && vote !== "timeout";
}

function whyOf({ vote, holder, remainingMs, reason }: Vote): string {
  if (vote !== "refused" || holder == null) return reason ?? LOOKS[vote].why ?? "";
  const end = remainingMs == null ? ", no TTL" : `, TTL ${formatDuration(remainingMs)}`;
  return `token hash ${holder}${end}`;
}
