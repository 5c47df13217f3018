import type { ReactNode } from "react";
import type { Cluster, ClusterNode } from "@/lib/contract";
import { type FaultBody, formatDuration, healFault, setFault } from "@/lib/web";
import { useBlockedReason } from "../locks/use-blocked-reason";
import { Button } from "../ui/button";
import { CloseButton, Dialog, DialogActions } from "../ui/dialog";
import { closeOverlay, openOverlay } from "../ui/overlay";
import { Problem } from "../ui/states";
import { TextWithDurations } from "../ui/time-left";
import { useAct } from "../ui/use-act";
import { hasEnded } from "./node-faults";

type Fault = FaultBody["fault"];

/** The faults are real: signals to the process, or delayed or blocked data on its connection. */
const FAULTS: readonly { readonly fault: Fault; readonly label: string; readonly meaning: string }[] = [
  { fault: "stop", label: "Stop", meaning: "SIGTERM: graceful shutdown, no restart" },
  { fault: "kill", label: "Kill", meaning: "SIGKILL: immediate exit" },
  { fault: "pause", label: "Pause", meaning: "SIGSTOP: the process hangs, connections stay open" },
  { fault: "slow", label: "Slow", meaning: "Delays responses" },
  { fault: "partition", label: "Partition", meaning: "Blocks traffic between the console and the node" },
];

type Process = NonNullable<ClusterNode["process"]>;

function isUndisturbed({ state, link }: Process): boolean {
  return state === "running" && link === "open";
}

type PowerProps = {
  readonly node: ClusterNode;
  /** Shows the node's name, where the button's place does not tell it. */
  readonly showsName?: boolean;
};

/** Stops an embedded node, or ends its fault. One button in every state, so that it keeps the focus. */
export function PowerButton({ node: { id, process }, showsName = false }: PowerProps): ReactNode {
  const { isBusy, problem, act } = useAct();
  const blocked = useBlockedReason(undefined, "admin");
  if (process === null) return null;
  const isStarting = process.state === "starting";
  const canStop = isUndisturbed(process);
  const recovery = hasEnded(process) || isStarting ? "Start" : process.state === "paused" ? "Resume" : "Restore";
  return (
    <>
      <Button
        size="small"
        className="max-sm:px-1.5"
        disabledReason={blocked ?? (isBusy || isStarting ? "in progress" : null)}
        onClick={() => act(() => (canStop ? setFault(id, "stop") : healFault(id)))}
      >
        <span>
          {canStop ? "Stop" : recovery} <span className={showsName ? undefined : "sr-only"}>node {id}</span>
        </span>
      </Button>
      <Problem text={problem} className="text-[13px]" />
    </>
  );
}

/** A button for each embedded node that is stopped, paused or cut off, to bring it back. */
export function RestoreButtons({ nodes }: { readonly nodes: readonly ClusterNode[] }): ReactNode {
  const disturbed = nodes.filter(({ process }) => process !== null && !isUndisturbed(process));
  if (disturbed.length === 0) return null;
  return (
    <div className="flex flex-wrap items-center gap-2">
      {disturbed.map((node) => (
        <PowerButton key={node.id} node={node} showsName />
      ))}
    </div>
  );
}

type Props = {
  readonly node: ClusterNode;
  readonly guard: Cluster["guard"];
};

function describeEmptyStart({ mode, quarantineMs }: Cluster["guard"]): string {
  if (mode === "off") return "The restart guard is off, so it grants locks immediately.";
  if (mode === "auto") return "The restart guard refuses such a lock while another node has its key.";
  return `It is quarantined for ${formatDuration(quarantineMs)}, until all lost locks have expired.`;
}

/** Buttons that cause and end faults of an embedded node, depending on its state. */
export function FaultControls({ node, guard }: Props) {
  const { isBusy, problem, act: run } = useAct();
  const blocked = useBlockedReason(undefined, "admin");
  const button = (label: string, onClick: () => void, title?: string) => (
    <Button
      key={label}
      size="small"
      title={title}
      disabledReason={blocked ?? (isBusy ? "in progress" : null)}
      onClick={onClick}
    >
      {label}
      <span className="sr-only"> node {node.id}</span>
    </Button>
  );
  const heal = (label: string) => button(label, () => run(() => healFault(node.id)));
  const emptyDialog = (
    <Dialog
      title={`Start node ${node.id} empty`}
      description="Its data is deleted, as if the machine had been replaced."
    >
      <p className="rounded-lg bg-risk-soft px-3.5 py-2.5">
        The node loses all keys and could grant a lock that is still held.{" "}
        <TextWithDurations>{describeEmptyStart(guard)}</TextWithDurations>
      </p>
      <DialogActions>
        <CloseButton>Cancel</CloseButton>
        <Button
          look="danger"
          onClick={() => {
            closeOverlay();
            run(() => healFault(node.id, "empty"));
          }}
        >
          Start empty
        </Button>
      </DialogActions>
    </Dialog>
  );
  const process = node.process;
  if (process === null) return null;
  const isEnded = hasEnded(process);
  const isWhole = isUndisturbed(process);
  return (
    <div className="mt-auto pt-2">
      <div className="flex flex-wrap gap-1.5 border-line border-t pt-3">
        {process.state === "paused" && heal("Resume")}
        {process.state === "running" && !isWhole && heal("Restore connection")}
        {isEnded && heal("Start with data")}
        {isEnded && button("Start empty…", () => openOverlay(emptyDialog))}
        {isWhole &&
          FAULTS.map(({ fault, label, meaning }) => button(label, () => run(() => setFault(node.id, fault)), meaning))}
        {process.state === "starting" && <p className="text-[13px] text-mute">Starting…</p>}
      </div>
      <Problem text={problem} className="mt-2 text-[13px]" />
    </div>
  );
}
