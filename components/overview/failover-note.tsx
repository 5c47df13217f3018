import type { ReactNode } from "react";
import { type Cluster, describeFailover, RECENT_RESTART_MS } from "@/lib/contract";
import { PanelLink } from "../ui/panel";

/** A recent failover that this process did not see, and so has no issue for. */
export function FailoverNote({ cluster: { nodes, readAt } }: { readonly cluster: Cluster }): ReactNode {
  return nodes
    .flatMap(({ servers = [] }) => servers)
    .filter(({ failover }) => failover?.isFromSentinels || failover?.isRecorded)
    .filter(({ failover }) => failover && readAt - failover.at < RECENT_RESTART_MS)
    .map((group) => (
      <p key={group.servers[0]?.address} className="text-[13px] text-mute">
        {describeFailover(group, readAt)}. A holder from before it may have lost its lock, and still be working.{" "}
        <PanelLink href="/nodes">View nodes</PanelLink>
      </p>
    ));
}
