import { Download, GitFork } from "lucide-react";
import type { LabRun, LabScenario } from "@/lib/api/contract";
import { isRunOn, startLabRun } from "@/lib/web";
import { Button } from "../../ui/button";
import { CopyButton } from "../../ui/copy-button";
import { download } from "../../ui/download";
import { Problem } from "../../ui/states";
import { useAct } from "../../ui/use-act";
import { seconds } from "../lab-words";
import { recordFile, timelineFile } from "./lab-export";
import { anotherSeed } from "./run-controls";

type Props = {
  readonly run: LabRun;
  readonly scenario: LabScenario;
  /** Position of the playhead. */
  readonly atMs: number;
  /** @param note what was started, for the user */
  readonly onStart: (started: LabRun, note: string) => Promise<void>;
};

export function RunTools({ run, scenario, atMs, onStart }: Props) {
  const { isBusy, problem, act } = useAct();
  const reason = isRunOn(run) ? "the run is still on: let it end, or stop it" : isBusy ? "in progress" : null;
  // A fork begins at the first step, because processes cannot be restored to an earlier state.
  const fork = async () => {
    const next = { scenario: run.scenario, n: run.n, seed: anotherSeed() };
    const started = await startLabRun(run.crowd === null ? next : { ...next, crowd: run.crowd });
    await onStart(
      started,
      `Forked at ${seconds(atMs)} of the run with seed ${run.seed}: the script has started again from its first step, with seed ${next.seed}.`,
    );
  };
  return (
    <div className="mt-4 flex flex-wrap items-center gap-2">
      <Button size="small" disabledReason={reason} onClick={() => act(fork)}>
        <GitFork aria-hidden className="size-3.5" />
        Fork with another seed
      </Button>
      <Problem text={problem} className="basis-full" />
      <Button size="small" onClick={() => download(recordFile(run))}>
        <Download aria-hidden className="size-3.5" />
        Record as JSON
      </Button>
      <Button size="small" onClick={() => download(timelineFile(run, scenario))}>
        <Download aria-hidden className="size-3.5" />
        Timeline as SVG
      </Button>
      <CopyButton text={() => window.location.href} what="link">
        Copy the link to this run
      </CopyButton>
      <span className="order-last basis-full text-[13px] text-mute">
        A fork restarts the script from its first step, with new processes; it does not go on from {seconds(atMs)}.
      </span>
    </div>
  );
}
