import type { ReactNode } from "react";
import type { Cluster, ClusterNode } from "@/lib/contract";
import { NodeText } from "../nodes/node-text";
import { ClockTime } from "../ui/clock-time";

/** Says that *Identify holders* is on but does not run. It lies on its parent's lower border, so a pause moves nothing. */
export function TracePauseNote({ cluster }: { readonly cluster: Cluster }): ReactNode {
  const stopped = cluster.nodes
    .filter(isTraceStopped)
    .sort((a, b) => (a.identification?.since ?? 0) - (b.identification?.since ?? 0));
  const [first] = stopped;
  if (first?.identification === undefined) return null;
  const { state, since, reason } = first.identification;
  const others = stopped.length > 1 ? ` and ${stopped.length - 1} more` : "";
  return (
    <p
      title={reason ?? undefined}
      className="absolute -bottom-2.5 left-3 max-w-[calc(100%-1.5rem)] truncate rounded-md border border-line bg-panel px-1.5 text-[12.5px] text-mute leading-[18px]"
    >
      <b className="font-semibold">Identify holders {state}</b>
      {since !== null && (
        <>
          {" "}
          since <ClockTime at={since} />
        </>
      )}
      {cluster.n > 1 && <NodeText>{` on ${first.id}${others}`}</NodeText>}: {reason}
    </p>
  );
}

/** A node that has not answered yet has no `since`, as during a start. A replica matters only if no other node stands for its primary. */
function isTraceStopped({ identification, role, replicaOf, isCopy }: ClusterNode): boolean {
  if (identification?.state !== "paused" && identification?.state !== "refused") return false;
  return role !== "sentinel" && !isCopy && (identification.since !== null || replicaOf !== undefined);
}
