import type { ReactNode } from "react";
import {
  type ClusterNode,
  describeFailover,
  isKeepingUp,
  isOtherPrimary,
  labelSync,
  listServerNotes,
  SERVER_ROLES,
  type Server,
  type ServerGroup,
  summarizeSentinels,
} from "@/lib/contract";
import { Badge } from "../ui/badge";
import { WrappingName } from "../ui/resource-name";
import { TimeSince } from "../ui/time-left";

type Props = { readonly node: ClusterNode; readonly readAt: number; readonly takenAt: number | null };

const CELL = "py-1.5 pr-4 align-baseline sm:pr-8";

/** The servers behind a node: each primary, and below it its replicas. */
export function ServerTable({ node, readAt, takenAt }: Props): ReactNode {
  const { servers: groups, shards } = node;
  if (groups === undefined) return null;
  const names = ["Server", "Role", "Replication", "Uptime", ...(shards ? ["Slots"] : [])];
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: a region that scrolls must be reachable by keyboard
    <section aria-label={`Servers of node ${node.id}`} tabIndex={0} className="relative mt-2 overflow-x-auto">
      <table className="w-full whitespace-nowrap text-left text-[13.5px]">
        <thead className="text-[12.5px] text-mute">
          <tr>
            {names.map((name) => (
              <th key={name} scope="col" className={`${CELL} font-semibold`}>
                {name}
              </th>
            ))}
            <th scope="col" className="w-full">
              <span className="sr-only">Notes</span>
            </th>
          </tr>
        </thead>
        {groups.map((group) => {
          const shard = shards?.find(({ address }) => address === group.servers[0]?.address);
          const ofPrimary = [
            describeFailover(group, readAt),
            shard?.keys != null && `Keys: ${shard.keys.toLocaleString("en-US")}`,
          ];
          return (
            <tbody key={group.servers[0]?.address}>
              {group.servers.map((server, index) => (
                <tr key={server.address} className="border-line border-t">
                  <th scope="row" className={`${CELL} font-normal`}>
                    <code>
                      <WrappingName text={server.address} />
                    </code>
                  </th>
                  <td className={CELL}>
                    <ServerRole server={server} />
                  </td>
                  <td className={CELL}>
                    <ReplicaState server={server} />
                    {index === 0 && <SentinelCount group={group} />}
                  </td>
                  <td className={`${CELL} tabular-nums`}>
                    {server.uptimeMs !== undefined && <TimeSince ageMs={server.uptimeMs} takenAt={takenAt} />}
                  </td>
                  {shards && <td className={`${CELL} min-w-32 whitespace-normal`}>{index === 0 && group.slots}</td>}
                  <td className="min-w-56 whitespace-normal py-1.5 align-baseline text-mute">
                    {[...listServerNotes(server), ...(index === 0 ? ofPrimary : [])].filter(Boolean).join(" · ")}
                  </td>
                </tr>
              ))}
            </tbody>
          );
        })}
      </table>
    </section>
  );
}

function SentinelCount({ group }: { readonly group: ServerGroup }): ReactNode {
  const summary = summarizeSentinels(group);
  return group.sentinels?.reached === group.sentinels?.known ? summary : <Badge tone="risk">{summary}</Badge>;
}

export function ServerRole({ server }: { readonly server: Server }): ReactNode {
  const word = SERVER_ROLES[server.role];
  if (isOtherPrimary(server)) return <Badge tone="bad">{word}</Badge>;
  if (server.role === "primary" && server.problem !== undefined) return <span className="text-bad">{word}</span>;
  return server.role === "primary" ? <b className="font-semibold">{word}</b> : word;
}

export function ReplicaState({ server }: { readonly server: Server }): ReactNode {
  if (server.sync === undefined || isKeepingUp(server)) return labelSync(server);
  return <Badge tone={server.sync === "failed" ? "bad" : "risk"}>{labelSync(server)}</Badge>;
}
