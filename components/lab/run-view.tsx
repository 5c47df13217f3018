import { type ReactNode, useMemo } from "react";
import type { LabQuestion, LabRun, LabScenario } from "@/lib/contract";
import { isRunOn, type LabSeen } from "@/lib/web";
import { CopyButton } from "../ui/copy-button";
import { ExportMenu } from "../ui/export-menu";
import { Panel } from "../ui/panel";
import { ContestTable } from "./contest-table";
import { recordFile, timelineFile } from "./controls/lab-export";
import { whyNotDriver } from "./controls/run-buttons";
import { describeSettings } from "./controls/use-choice";
import { EventLog } from "./event-log";
import { seconds, stateWords } from "./lab-words";
import { LabPicture } from "./picture/lab-picture";
import { Legend } from "./picture/legend";
import { axisOf } from "./picture/timeline";
import { headingAt } from "./playback/heading";
import { PlaybackBar } from "./playback/playback-bar";
import { movedTo } from "./playback/playhead";
import { QuestionCard, Score } from "./playback/question-card";
import { firstOf, runAt } from "./playback/run-at";
import { useGuide } from "./playback/use-guide";
import { usePlayhead } from "./playback/use-playhead";
import { SandboxPanel } from "./sandbox/sandbox-panel";
import { LabScene } from "./scene/lab-scene";
import { Verdict } from "./verdict";

const FORMATS = { json: "the whole record", svg: "the timeline" };

type Props = {
  readonly run: LabRun;
  readonly scenario: LabScenario;
  readonly seen: LabSeen;
  /** Shown after the end of the run. */
  readonly next: ReactNode;
};

/** One run at the playhead. */
export function RunView({ run, scenario, seen, next }: Props) {
  const { isAsking, predictions, rests, gate, answer } = useGuide(run, scenario);
  const playback = usePlayhead(run, seen.heardAtMs, { gateMs: gate?.atMs ?? Number.POSITIVE_INFINITY, rests });
  const { head, atMs, edgeMs, isAtGate, setHead } = playback;
  const shown = useMemo(() => runAt(run, atMs), [run, atMs]);
  const isOver = !isRunOn(shown);
  const question = gate !== null && isAtGate ? gate.question : null;
  return (
    <Panel title={`${scenario.title}: ${describeSettings(run)}`} aside={<code>{seconds(atMs)}</code>}>
      <Verdict run={shown} scenario={scenario} isPredicting={isAsking} />
      {isOver && <Score questions={scenario.questions} predictions={predictions} answers={run.answers} />}
      <Narration run={shown} pausedMs={isAtGate || head.mode === "paused" ? atMs : null} question={question} />
      {question !== null && (
        <QuestionCard
          key={question.id}
          question={question}
          onAnswer={(option) => {
            answer(question, option);
            setHead(movedTo(head, atMs, "playing"));
          }}
        />
      )}
      <div className="mt-3 grid gap-4">
        {run.scenario === "sandbox" && isRunOn(run) ? (
          <SandboxPanel run={run} atMs={atMs} blocked={whyNotDriver(seen)} />
        ) : (
          <LabScene run={run} atMs={atMs} hidesIdle={isOver} />
        )}
        <PlaybackBar run={run} playback={playback} />
        <LabPicture run={shown} events={run.events} axis={axisOf(firstOf(run), edgeMs, isRunOn(run))} />
      </div>
      <Legend />
      <ContestTable events={shown.events} />
      <div className="mt-4 flex flex-wrap items-center gap-2">
        {isOver && next}
        <ExportMenu
          formats={FORMATS}
          createFile={(format) => (format === "json" ? recordFile(run) : timelineFile(run, scenario))}
        />
        <CopyButton text={() => window.location.href} what="link">
          Copy link
        </CopyButton>
      </div>
      <EventLog run={shown} />
    </Panel>
  );
}

type NarrationProps = { readonly run: LabRun; readonly pausedMs: number | null; readonly question: LabQuestion | null };

/** While the run plays, its last sentence stays, so that it can be read. Screen readers also read the question, which is shown below. */
function Narration({ run, pausedMs, question }: NarrationProps) {
  const text =
    pausedMs === null ? run.events.findLast((event) => event.kind === "told")?.text : headingAt(run, pausedMs);
  return (
    <div role="status" className="mt-3 min-h-6 font-semibold text-[17px]">
      {(run.state === "starting" ? null : text) ?? stateWords(run)}
      {question !== null && <span className="sr-only"> Question: {question.ask}</span>}
    </div>
  );
}
