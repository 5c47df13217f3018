import { Download, Shuffle } from "lucide-react";
import type { LabRun, LabScenario } from "@/lib/contract";
import { isRunOn, startLabRun } from "@/lib/web";
import { Button } from "../../ui/button";
import { CopyButton } from "../../ui/copy-button";
import { download } from "../../ui/download";
import { Problem } from "../../ui/states";
import { useAct } from "../../ui/use-act";
import { recordFile, timelineFile } from "./lab-export";
import { anotherSeed } from "./run-controls";

type Props = {
  readonly run: LabRun;
  readonly scenario: LabScenario;
  /** @param note what was started, for the user */
  readonly onStart: (started: LabRun, note: string) => Promise<void>;
};

export function RunTools({ run, scenario, onStart }: Props) {
  const { isBusy, problem, act } = useAct();
  const reason = isRunOn(run) ? "a run is in progress" : isBusy ? "in progress" : null;
  const rerun = async () => {
    const next = { scenario: run.scenario, n: run.n, seed: anotherSeed() };
    const started = await startLabRun(run.crowd === null ? next : { ...next, crowd: run.crowd });
    await onStart(started, `Restarted from the first step with seed ${next.seed} (was ${run.seed}).`);
  };
  return (
    <div className="mt-4 flex flex-wrap items-center gap-2">
      <Button size="small" disabledReason={reason} onClick={() => act(rerun)}>
        <Shuffle aria-hidden className="size-3.5" />
        Rerun with new seed
      </Button>
      <Problem text={problem} className="basis-full" />
      <Button size="small" onClick={() => download(recordFile(run))}>
        <Download aria-hidden className="size-3.5" />
        Export JSON
      </Button>
      <Button size="small" onClick={() => download(timelineFile(run, scenario))}>
        <Download aria-hidden className="size-3.5" />
        Export SVG
      </Button>
      <CopyButton text={() => window.location.href} what="link">
        Copy link
      </CopyButton>
    </div>
  );
}
