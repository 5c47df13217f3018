import { Play, Square, UserCheck } from "lucide-react";
import type { LabRun, LabScenario } from "@/lib/contract";
import { isRunOn, type LabSeen, startLabRun, stopLabRun, takeOverLabRun } from "@/lib/web";
import { Button } from "../../ui/button";
import { Problem } from "../../ui/states";
import { useAct } from "../../ui/use-act";
import { choiceOf, isChoiceOf, useChoice } from "./use-choice";

type Props = {
  readonly scenario: LabScenario;
  readonly seen: LabSeen;
  /** Why the buttons are disabled; null if they are not. */
  readonly blocked: string | null;
  readonly onStart: (run: LabRun) => Promise<void>;
};

/** Starts the chosen scenario, or stops the current run. Only one page controls a run; another one has to take over first. */
export function RunButtons({ scenario, seen, blocked, onStart }: Props) {
  const choice = choiceOf(useChoice()[0], scenario);
  const { isBusy, problem, act } = useAct();
  const { run } = seen;
  const reason = blocked ?? (isBusy ? "in progress" : null);
  const isSame = run !== null && isChoiceOf(choice, run);
  const driven = whyNotDriver(seen);
  return (
    <>
      {run !== null && isRunOn(run) ? (
        <>
          {driven !== null && (
            <Button disabledReason={reason} onClick={() => act(() => takeOverLabRun(run.id))}>
              <UserCheck aria-hidden className="size-4" />
              Take control
            </Button>
          )}
          <Button look="danger" disabledReason={driven ?? reason} onClick={() => act(() => stopLabRun(run.id))}>
            <Square aria-hidden className="size-4" />
            Stop run
          </Button>
          <span className="flex min-h-9 items-center text-[13px] text-mute">{audienceWords(seen)}</span>
        </>
      ) : (
        <Button
          look="primary"
          disabledReason={reason}
          onClick={() => act(async () => onStart(await startLabRun(choice)))}
        >
          <Play aria-hidden className="size-4" />
          {isSame ? "Run again" : "Run"}
        </Button>
      )}
      <Problem text={problem} className="basis-full" />
    </>
  );
}

/** Why this page may not command the run; null if it may. */
export function whyNotDriver({ audience, isDriver }: LabSeen): string | null {
  return audience.driver === null || isDriver ? null : "another page controls this run: take control first";
}

function audienceWords({ audience, isDriver }: LabSeen): string {
  const { viewers, driver } = audience;
  const watching = viewers <= 1 ? "" : ` Viewers: ${viewers}.`;
  if (isDriver) return `Controlled by this page.${watching}`;
  return `${driver === null ? "No page controls this run." : "Controlled by another page."}${watching}`;
}
