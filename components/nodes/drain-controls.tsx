import type { ReactNode } from "react";
import type { Cluster, ClusterNode } from "@/lib/contract";
import { change, useCluster } from "@/lib/web";
import { useBlockedReason } from "../locks/use-blocked-reason";
import { Button } from "../ui/button";
import { Dialog } from "../ui/dialog";
import { closeOverlay, openOverlay } from "../ui/overlay";
import { ReasonedForm } from "../ui/reasoned-form";
import { Problem } from "../ui/states";
import { useAct } from "../ui/use-act";
import { nodeLook } from "./node-looks";

/** Takes a voting node out for maintenance, and puts it back. */
export function DrainControls({ node }: { readonly node: ClusterNode }) {
  const blocked = useBlockedReason(undefined, "admin");
  if (!nodeLook(node).isVoting && !node.undrainable) return null;
  return (
    <div className="mt-2 flex flex-wrap items-center gap-2">
      {node.undrainable ? (
        <UndrainButton node={node.id} blocked={blocked} />
      ) : (
        <Button size="small" disabledReason={blocked} onClick={() => openOverlay(<DrainDialog node={node.id} />)}>
          Drain…<span className="sr-only"> node {node.id}</span>
        </Button>
      )}
    </div>
  );
}

/** Its message goes with the button: the API also replies `refused` when the drain has ended and a quarantine has begun. */
function UndrainButton({ node, blocked }: { readonly node: string; readonly blocked: string | null }): ReactNode {
  const { isBusy, problem, act } = useAct();
  const undrain = async (): Promise<string | null> => {
    const params = { node: encodeURIComponent(node) };
    const { outcome, reason } = await change("DELETE /cluster/nodes/{node}/drain", { params });
    return outcome === "refused" ? `Not voting: ${reason ?? "no reason given"}.` : null;
  };
  return (
    <>
      <Button size="small" disabledReason={blocked ?? (isBusy ? "in progress" : null)} onClick={() => act(undrain)}>
        Undrain<span className="sr-only"> node {node}</span>
      </Button>
      <Problem text={problem} className="text-[13px]" />
    </>
  );
}

/** Takes a node out for maintenance after showing the consequences. */
function DrainDialog({ node }: { readonly node: string }) {
  const cluster = useCluster().data;
  const { isBusy, problem, act } = useAct();
  const drain = async (reason: string) => {
    const sent = { params: { node: encodeURIComponent(node) }, body: { reason } };
    const { outcome, reason: why } = await change("POST /cluster/nodes/{node}/drain", sent);
    if (outcome !== "drained") return `Drain failed: ${why ?? "no reason given"}.`;
    closeOverlay();
    return null;
  };
  return (
    <Dialog title={`Drain node ${node}`} description="Drain a node before a planned restart to avoid its quarantine.">
      <ReasonedForm
        blocked={isBusy ? "in progress" : null}
        problem={problem}
        action={{ label: "Drain", look: "primary" }}
        commands={[["drain", node]]}
        onAct={(reason) => act(() => drain(reason))}
      >
        <p className="rounded-lg bg-unk-soft px-3.5 py-2.5">
          Locks on it can still be released, but not acquired or extended. {cluster && costOf(cluster)}
        </p>
        <p className="text-[13.5px] text-mute">
          Restart it with its data (AOF, or a snapshot on shutdown), then select Undrain on this console. A node that
          restarts without its data is still quarantined.
        </p>
      </ReasonedForm>
    </Dialog>
  );
}

function costOf({ n, canLose }: Cluster): string {
  if (n === 1) return "It is the only node: clients with the restart guard cannot lock until it is undrained.";
  if (canLose <= 0) return "Draining it leaves no quorum: no lock can be acquired or extended until it is undrained.";
  if (canLose === 1) return "While it is drained, one more failure stops locking.";
  return `Failures tolerated while it is drained: ${canLose - 1}.`;
}
