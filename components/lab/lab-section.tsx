"use client";

import { useState } from "react";
import type { Lab, LabRun } from "@/lib/contract";
import { useForbiddenReason, useKeptRun, useLab, useLabRun } from "@/lib/web";
import { Button } from "../ui/button";
import { ButtonLink } from "../ui/link";
import { FailedState, LoadingState } from "../ui/states";
import { KeptRuns } from "./controls/kept-runs";
import { NextScenario } from "./controls/next-scenario";
import { RunButtons } from "./controls/run-buttons";
import { RunControls } from "./controls/run-controls";
import { ScenarioList } from "./controls/scenario-list";
import { formatChoice, runQuery, useChoice } from "./controls/use-choice";
import { RunView } from "./run-view";

/** The Quorum Lab page. */
export function LabSection() {
  const state = useLab();
  if (state.kind === "ready") return <Scenarios lab={state.data} staleBecause={state.staleBecause} />;
  return (
    <div className="grid gap-4">
      <Heading />
      {state.kind === "loading" ? <LoadingState what="the lab" /> : <FailedState error={state.error} />}
    </div>
  );
}

function Heading({ presentPath = "/stage" }: { readonly presentPath?: string }) {
  return (
    <div className="flex flex-wrap items-center gap-2">
      <h1 className="mr-auto font-semibold text-[20px]">Quorum Lab</h1>
      <ButtonLink href="/stage">Free play</ButtonLink>
      <ButtonLink href={presentPath}>Present</ButtonLink>
      <p className="basis-full text-mute">
        Scenarios inject real faults into temporary Redis servers and clients, and do not affect your nodes or locks.
        Free play acquires one lock on your nodes.
      </p>
    </div>
  );
}

function Scenarios({ lab, staleBecause }: { readonly lab: Lab; readonly staleBecause: string | null }) {
  const [query, setQuery] = useChoice();
  /** The last run that this page has started. */
  const [begunId, setBegunId] = useState<string | null>(null);
  const seen = useLabRun();
  const forbidden = useForbiddenReason("admin");
  const kept = useKeptRun(query.run, seen.run);
  const run = kept.data ?? null;
  const scenario = lab.scenarios.find(({ id }) => id === query.scenario);
  const played = lab.scenarios.find(({ id }) => id === run?.scenario);
  if (scenario === undefined) return null;
  // The URL contains the run's id, so that a link shows this run after another one has started.
  const showStarted = async (started: LabRun) => {
    setBegunId(started.id);
    await setQuery(runQuery(started));
  };
  const buttons = (
    <RunButtons
      scenario={scenario}
      seen={seen}
      blocked={lab.unavailableBecause ?? forbidden ?? staleBecause}
      onStart={showStarted}
    />
  );
  return (
    <div className="grid gap-4">
      <Heading presentPath={formatChoice("/stage", { ...query, run: played === scenario ? query.run : null })} />
      {lab.unavailableBecause !== null && (
        <p role="alert" className="rounded-xl border border-line bg-panel p-4">
          {lab.unavailableBecause}
        </p>
      )}
      <div className="grid items-start gap-4 lg:grid-cols-[minmax(0,1fr)_minmax(0,2fr)] xl:grid-cols-2">
        <ScenarioList scenarios={lab.scenarios} />
        <div className="grid min-w-0 gap-4">
          <RunControls key={scenario.id} scenario={scenario}>
            {buttons}
          </RunControls>
          <KeptRuns lab={lab} shown={run?.id} />
        </div>
      </div>
      {kept.kind === "loading" && <LoadingState what="the run" />}
      {kept.kind === "failed" && <FailedState error={kept.error} />}
      {query.run !== null && query.run !== seen.run?.id && kept.kind !== "loading" && (
        <p className="flex flex-wrap items-center gap-2">
          Showing an earlier run.
          <Button size="small" onClick={() => void setQuery({ run: null })}>
            Show latest run
          </Button>
        </p>
      )}
      {run !== null && played !== undefined && (
        // At least as high as the screen, so that a new run can be scrolled to the top.
        <div
          key={run.id}
          ref={run.id === begunId ? comeIntoView : null}
          className="scroll-mt-2 min-h-dvh xl:-scroll-mt-4"
        >
          <RunView
            run={run}
            scenario={played}
            seen={seen}
            next={<NextScenario scenarios={lab.scenarios} after={played} />}
          />
        </div>
      )}
    </div>
  );
}

/** Scrolls to a new run, because it is below its controls. */
function comeIntoView(element: HTMLElement | null): void {
  element?.scrollIntoView({ block: "start" });
}
