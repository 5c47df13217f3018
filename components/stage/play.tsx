import { type ReactNode, useEffect, useRef, useState } from "react";
import type { Lab, LabRun, LabScenario } from "@/lib/contract";
import { isRunOn, type LabSeen, startLabRun, useForbiddenReason, useKeptRun, useLab, useLabRun } from "@/lib/web";
import { ContestTable } from "../lab/contest-table";
import { RunButtons, whyNotDriver } from "../lab/controls/run-buttons";
import { choiceOf, formatChoice, runQuery, useChoice } from "../lab/controls/use-choice";
import { stateWords } from "../lab/lab-words";
import { QuestionCard, Score } from "../lab/playback/question-card";
import { type Rest, restsOf } from "../lab/playback/run-at";
import { useGuide } from "../lab/playback/use-guide";
import { usePlayhead } from "../lab/playback/use-playhead";
import { SandboxPanel } from "../lab/sandbox/sandbox-panel";
import { LabScene } from "../lab/scene/lab-scene";
import { Link } from "../ui/link";
import { FailedState, LoadingState } from "../ui/states";
import { useAct } from "../ui/use-act";
import { useExitPath } from "./exit-path";
import styles from "./frame.module.css";
import { Headline } from "./headline";
import { useStageKeys } from "./use-stage-keys";

/** Each step stays long enough to be read aloud. */
const STEP_MS_MIN = 3000;
const LETTER_MS = 60;
const NO_RESTS: readonly Rest[] = [];

type Props = {
  /** Set when the scenario was chosen from the menu. Opening a URL never starts a run. */
  readonly shouldStart: boolean;
  readonly onLeave: () => void;
};

/** Presents the scenario or run that the URL names. */
export function Play(props: Props): ReactNode {
  const lab = useLab();
  useStageKeys({ onEscape: props.onLeave });
  if (lab.kind === "loading") return <LoadingState what="the lab" />;
  return lab.kind === "failed" ? <FailedState error={lab.error} /> : <Presentation lab={lab.data} {...props} />;
}

function Presentation({ lab, shouldStart, onLeave }: Props & { readonly lab: Lab }): ReactNode {
  const [query, setQuery] = useChoice();
  const exitPath = useExitPath();
  const seen = useLabRun();
  const kept = useKeptRun(query.run, seen.run);
  const forbidden = useForbiddenReason("admin");
  const isChosen = query.run !== null || (!shouldStart && kept.data?.scenario === query.scenario);
  const run = isChosen ? (kept.data ?? null) : null;
  const scenario = lab.scenarios.find(({ id }) => id === (run?.scenario ?? query.scenario));
  const { problem, act } = useAct();
  const showRun = async (started: LabRun): Promise<void> => void (await setQuery(runQuery(started)));
  const isStarted = useRef(false);
  useEffect(() => {
    if (!shouldStart || isStarted.current || scenario === undefined) return;
    isStarted.current = true;
    act(async () => showRun(await startLabRun(choiceOf(query, scenario))));
  });
  if (scenario === undefined) return null;
  const blocked = lab.unavailableBecause ?? forbidden;
  const error = problem ?? blocked;
  const isPredicting = query.predict === "1";
  const buttons = <RunButtons scenario={scenario} seen={seen} blocked={blocked} onStart={showRun} />;
  return (
    <div className={styles.frame}>
      <nav aria-label="Present mode" className={styles.bar}>
        <span>{scenario.title}</span>
        {run !== null && buttons}
        {scenario.questions.length > 0 && (
          <button
            type="button"
            className={styles.quiet}
            aria-pressed={isPredicting}
            onClick={() => void setQuery({ predict: isPredicting ? null : "1" })}
          >
            Predictions
          </button>
        )}
        <button type="button" className={styles.quiet} onClick={onLeave}>
          Back to Present
        </button>
        <Link href={exitPath.startsWith("/lab") ? formatChoice("/lab", query) : exitPath} className={styles.quiet}>
          Exit
        </Link>
      </nav>
      {run === null ? (
        <div className={styles.intro}>
          <Headline text={scenario.title} />
          <p>{scenario.question}</p>
          {error !== null && (
            <p role="alert" className="text-bad">
              Cannot start: {error}
            </p>
          )}
          {kept.kind === "failed" && <FailedState error={kept.error} />}
          <div className="flex flex-wrap gap-2">{buttons}</div>
        </div>
      ) : run.scenario === "sandbox" ? (
        <Sandbox key={run.id} run={run} seen={seen} />
      ) : (
        <Steps key={run.id} run={run} scenario={scenario} isPredicting={isPredicting} />
      )}
    </div>
  );
}

type StepsProps = { readonly run: LabRun; readonly scenario: LabScenario; readonly isPredicting: boolean };

/** One step for each narrated event, then the conclusion. The run itself does not wait. */
function Steps({ run, scenario, isPredicting }: StepsProps): ReactNode {
  const steps: Pick<Rest, "atMs" | "text">[] = [...restsOf(run)];
  if (!isRunOn(run)) {
    const text = run.state === "met" ? scenario.expected : stateWords(run);
    // A rejected write is the point of a fencing scenario, so the conclusion returns to it.
    const rejected = run.events.find((event) => event.kind === "write" && !event.isAccepted);
    const shown =
      steps.find((step) => rejected !== undefined && step.atMs >= rejected.atMs) ?? rejected ?? steps.at(-1);
    steps.push({ text, atMs: shown?.atMs ?? run.tookMs });
  }
  const [index, setIndex] = useState(0);
  const [isPlaying, setIsPlaying] = useState(true);
  const { text, atMs } = steps[index] ?? { text: stateWords(run), atMs: run.tookMs };
  const guide = useGuide(run, scenario);
  const gate = isPredicting && guide.gate !== null && guide.gate.atMs < atMs ? guide.gate : null;
  const shownMs = gate?.atMs ?? Math.min(atMs, run.tookMs);
  const past = run.events.filter((event) => event.atMs <= shownMs);
  // The lock is free after a round of contention, so the step shows the round's last acquisition.
  const lastWin = past.findLast((event) => event.kind === "granted" && event.contest !== undefined);
  const isLast = index + 1 >= steps.length;
  const isAdvancing = isPlaying && gate === null && !isLast;
  useEffect(() => {
    if (!isAdvancing) return;
    const timer = setTimeout(() => setIndex(index + 1), Math.max(STEP_MS_MIN, LETTER_MS * text.length));
    return () => clearTimeout(timer);
  }, [isAdvancing, index, text]);
  const move = (to: number): void => {
    setIsPlaying(false);
    if (gate !== null && to > index) guide.answer(gate.question, null);
    else setIndex(Math.max(0, Math.min(steps.length - 1, to)));
  };
  useStageKeys({ onArrow: (by) => move(index + by), onSpace: () => setIsPlaying(!isPlaying) });
  return (
    <>
      {gate === null ? (
        <Headline text={text} />
      ) : (
        <div className={styles.question}>
          <h1 className="sr-only">Prediction</h1>
          <QuestionCard
            key={gate.question.id}
            question={gate.question}
            onAnswer={(option) => guide.answer(gate.question, option)}
          />
        </div>
      )}
      {past.some(({ kind }) => kind === "contest") ? (
        <div className={styles.results}>
          <ContestTable events={past} />
        </div>
      ) : (
        <LabScene run={run} atMs={lastWin?.atMs ?? shownMs} />
      )}
      {isLast && <Score questions={scenario.questions} predictions={guide.predictions} answers={run.answers} />}
      <div className={styles.foot}>
        <button type="button" className={styles.quiet} onClick={() => move(index - 1)}>
          <kbd>←</kbd> Back
        </button>
        {steps.length > 0 && (
          <span>
            Step {index + 1} of {steps.length}
            {isRunOn(run) && "+"}
          </span>
        )}
        <button type="button" className={styles.quiet} onClick={() => move(index + 1)}>
          Next <kbd>→</kbd>
        </button>
        <button type="button" className={styles.quiet} onClick={() => setIsPlaying(!isPlaying)}>
          <kbd>Space</kbd> {isPlaying ? "Pause" : "Play"}
        </button>
      </div>
    </>
  );
}

/** The sandbox has no script, so it is shown live. */
function Sandbox({ run, seen }: { readonly run: LabRun; readonly seen: LabSeen }): ReactNode {
  const { atMs } = usePlayhead(run, seen.heardAtMs, { gateMs: Number.POSITIVE_INFINITY, rests: NO_RESTS });
  const narration = isRunOn(run) ? run.events.findLast((event) => event.kind === "told")?.text : undefined;
  return (
    <>
      <Headline text={narration ?? stateWords(run)} />
      {isRunOn(run) ? (
        <SandboxPanel run={run} atMs={atMs} blocked={whyNotDriver(seen)} />
      ) : (
        <LabScene run={run} atMs={atMs} />
      )}
    </>
  );
}
