import { useEffect, useMemo, useRef, useState } from "react";
import type { LabScenarioId } from "@/lib/api/contract";
import { isRunOn, startLabRun, useLab, useLabRun } from "@/lib/web";
import { Link } from "../ui/link";
import { useAct } from "../ui/use-act";
import { beatsOf } from "./beats";
import { Discs } from "./discs";
import styles from "./frame.module.css";
import { Headline, type Sentence } from "./headline";
import { useStageKeys } from "./use-stage-keys";

/** Each sentence stays for as long as it takes to read aloud, and never for less, milliseconds. */
const BEAT_MS_MIN = 3000;
const LETTER_MS = 60;

type Props = { readonly scenario: LabScenarioId; readonly onLeave: () => void };

/** Plays a scenario of the lab in steps. The run itself is faster, and goes on on its own servers. */
export function Play({ scenario, onLeave }: Props) {
  const { run, problem } = useRun(scenario);
  const about = useLab().data?.scenarios.find(({ id }) => id === scenario);
  const beats = useMemo(() => (run === null ? [] : beatsOf(run)), [run]);
  const isOver = run !== null && !isRunOn(run);
  const steps = beats.length + (isOver ? 1 : 0);
  const [step, setStep] = useState(0);
  const [isPlaying, setIsPlaying] = useState(true);
  const beat = beats[Math.min(step, beats.length - 1)];
  const isLesson = isOver && step >= beats.length;
  const text = beat?.text ?? "";
  useEffect(() => {
    if (!isPlaying || step + 1 >= steps) return;
    const timer = setTimeout(() => setStep(step + 1), Math.max(BEAT_MS_MIN, LETTER_MS * text.length));
    return () => clearTimeout(timer);
  }, [isPlaying, step, steps, text]);
  const move = (to: number) => {
    setIsPlaying(false);
    setStep(Math.max(0, Math.min(steps - 1, to)));
  };
  useStageKeys({ onArrow: (by) => move(step + by), onSpace: () => setIsPlaying(!isPlaying), onEscape: onLeave });

  const sentence: Sentence =
    problem !== null
      ? { what: "The lab could not start:", why: problem, tone: "bad" }
      : isLesson
        ? { what: about?.expected ?? "", why: "" }
        : {
            what: text || `${about?.title ?? "The scenario"}…`,
            why: beat === undefined ? "Its servers are being started." : "",
          };
  return (
    <div className={styles.frame}>
      <div className={styles.bar}>
        <span>{about?.question}</span>
        <Link href={`/lab?scenario=${scenario}`} className={styles.quiet}>
          Details
        </Link>
        <button type="button" className={styles.quiet} onClick={onLeave}>
          Leave
        </button>
      </div>
      <Headline sentence={sentence} />
      {beat !== undefined && beat.nodes.length > 0 && <Discs nodes={beat.nodes} quorum={beat.quorum} onNode={null} />}
      <div className={styles.foot}>
        <span className={styles.steps}>
          {Array.from({ length: steps }, (_, index) => (
            <button
              // biome-ignore lint/suspicious/noArrayIndexKey: steps are only added at the end
              key={index}
              type="button"
              aria-label={`Step ${index + 1}`}
              aria-current={index === step ? "step" : undefined}
              onClick={() => move(index)}
            />
          ))}
        </span>
        <span>
          <kbd>←</kbd> <kbd>→</kbd> step
        </span>
        <span>
          <kbd>Space</kbd> {isPlaying ? "pauses" : "plays on"}
        </span>
        <span>
          <kbd>Esc</kbd> leaves
        </span>
      </div>
    </div>
  );
}

/** Starts the scenario once, and follows its run. */
function useRun(scenario: LabScenarioId) {
  const { run } = useLabRun();
  const [id, setId] = useState<string | null>(null);
  const { problem, act } = useAct();
  const isStarted = useRef(false);
  useEffect(() => {
    if (isStarted.current) return;
    isStarted.current = true;
    act(async () => setId((await startLabRun({ scenario })).id));
  }, [scenario, act]);
  return { run: run !== null && run.id === id ? run : null, problem };
}
