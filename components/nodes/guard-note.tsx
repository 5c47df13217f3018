import { ShieldAlert } from "lucide-react";
import type { ReactNode } from "react";
import { type Cluster, describeRecentLosses, findGuardWait, GUARD_WAIT, readableKey } from "@/lib/contract";
import { change, type Timed, useLocksNamed } from "@/lib/web";
import { Fold } from "../locks/detail/fold";
import { useBlockedReason } from "../locks/use-blocked-reason";
import { Button } from "../ui/button";
import { Dialog } from "../ui/dialog";
import { closeOverlay, openOverlay } from "../ui/overlay";
import { ReasonedForm } from "../ui/reasoned-form";
import { WrappingName } from "../ui/resource-name";
import { TimeLeft } from "../ui/time-left";
import { useAct } from "../ui/use-act";
import { NodeText } from "./node-text";

type LossesProps = {
  readonly cluster: Timed<Cluster>;
  /** Those whose loss is named. */
  readonly nodes?: Cluster["nodes"];
};

/** The nodes' recent losses of keys, with a countdown while new locks wait. */
export function RecentLosses({ cluster, nodes = cluster.nodes }: LossesProps): ReactNode {
  const wait = findGuardWait(cluster);
  return (
    <>
      <NodeText>{describeRecentLosses({ nodes, n: cluster.n })}</NodeText>
      {wait && (
        <>
          {" "}
          {GUARD_WAIT} <TimeLeft remainingMs={wait.remainingMs} takenAt={cluster.takenAt} over="a moment" />.
        </>
      )}
    </>
  );
}

/** What the restart guard has found. The quarantine of the mode `full` gets a button that ends it. */
export function GuardNote({ cluster }: { readonly cluster: Timed<Cluster> }) {
  const blocked = useBlockedReason(undefined, "admin");
  const barred = cluster.nodes.filter(
    ({ condition }) => condition === "quarantined" || condition === "config_mismatch",
  );
  if (cluster.guard.mode === "off") {
    if (cluster.readOnly) return null;
    return (
      <Fold label="The restart guard is off">
        <p className="max-w-3xl text-[13.5px] text-mute">
          A node that restarts without its data may grant this console a lock that is still held. To guard against that,
          remove <code>REDLOCK_GUARD=off</code>. Applications have their own setting.
        </p>
      </Fold>
    );
  }
  // The page lists the faults, which name a loss already.
  const unnamed = cluster.nodes.filter(({ recentLoss, faults }) => recentLoss && faults.length === 0);
  if (barred.length + unnamed.length === 0 && findGuardWait(cluster) === undefined) return null;
  const longestMs = Math.max(...barred.map(({ quarantinedForMs }) => quarantinedForMs));
  return (
    <section
      aria-label={barred.length > 0 ? "Quarantine" : "Recent losses"}
      className="flex flex-wrap items-center gap-x-4 gap-y-2 rounded-xl border border-line bg-panel px-4 py-3"
    >
      <ShieldAlert aria-hidden className="size-5 text-risk" />
      <p className="min-w-0 grow basis-64">
        {barred.length === 0 ? (
          <RecentLosses cluster={cluster} nodes={unnamed} />
        ) : (
          <>
            <b>
              {barred.length === 1 ? "Node" : "Nodes"} <NodeText>{barred.map(({ id }) => id).join(", ")}</NodeText>{" "}
              {cluster.n === 1 ? "is blocked by the restart guard" : "cannot vote"}
            </b>
            {longestMs > 0 && (
              <>
                {" "}
                for <TimeLeft remainingMs={longestMs} takenAt={cluster.takenAt} over="a moment" />
              </>
            )}
            : lock data may have been lost. End the quarantine early only if no client holds a lock.
          </>
        )}
      </p>
      {barred.length > 0 && (
        <Button disabledReason={blocked} onClick={() => openOverlay(<BootstrapDialog />)}>
          End quarantine…
        </Button>
      )}
    </section>
  );
}

/** Ends the quarantine of all nodes. The operator must confirm that no lock is held. */
function BootstrapDialog() {
  const { isBusy, problem, act } = useAct();
  const bootstrap = async (reason: string) => {
    const { nodes } = await change("POST /cluster/bootstrap", { body: { reason } });
    const failed = nodes.filter(({ admitted }) => !admitted);
    if (failed.length === 0) closeOverlay();
    return failed.map(({ node, reason: why }) => `Node ${node} is still blocked: ${why}.`).join(" ") || null;
  };
  return (
    <Dialog title="End quarantine (bootstrap)" description="All nodes start granting locks immediately.">
      <ReasonedForm
        confirmation={{ expected: "no lock is held", what: "the phrase" }}
        blocked={isBusy ? "in progress" : null}
        problem={problem}
        action={{ label: "End quarantine", look: "danger" }}
        commands={[["bootstrap", "--no-lock-is-held"]]}
        onAct={(reason) => act(() => bootstrap(reason))}
      >
        <p className="rounded-lg bg-risk-soft px-3.5 py-2.5">
          Do this only while no client holds a lock, for example when these nodes are used for the first time. Otherwise
          the nodes may grant a held lock to a second client.
        </p>
        <HeldLocksWarning />
      </ReasonedForm>
    </Dialog>
  );
}

const NAMES_MAX = 3;

/** Shows nothing without a held lock. That is no all-clear, since the nodes may have lost every key of one. */
function HeldLocksWarning(): ReactNode {
  const held = useLocksNamed("").filter(({ verdict }) => verdict === "held" || verdict === "at_risk");
  if (held.length === 0) return null;
  const names = held.slice(0, NAMES_MAX).map(({ resource }) => readableKey(resource));
  return (
    <p role="status" className="wrap-anywhere line-clamp-4 font-semibold text-bad">
      Not safe now. Currently held:{" "}
      <code>
        <WrappingName text={names.join(", ")} />
      </code>
      {held.length > NAMES_MAX && " and others"}
    </p>
  );
}
