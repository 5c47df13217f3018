import type { ReactNode } from "react";
import { type Cluster, describeFailover, RECENT_RESTART_MS } from "@/lib/contract";
import { PanelLink } from "../ui/panel";

/** A recent failover that the console did not see. It has no record of the locks that were lost, and so no issue. */
export function FailoverNote({ cluster: { nodes, readAt } }: { readonly cluster: Cluster }): ReactNode {
  return nodes
    .flatMap(({ servers = [] }) => servers)
    .filter(({ failover }) => failover?.isFromSentinels && readAt - failover.at < RECENT_RESTART_MS)
    .map((group) => (
      <p key={group.servers[0]?.address} className="text-[13px] text-mute">
        {describeFailover(group, readAt)}. A holder from before it may have lost its lock, and still be working.{" "}
        <PanelLink href="/nodes">View nodes</PanelLink>
      </p>
    ));
}
