import clsx from "clsx";
import type { Lab, LabRunSummary } from "@/lib/contract";
import { belowProxy } from "@/lib/web";
import { usePath } from "../../ui/link";
import { seconds, stateWords } from "../lab-words";
import { describeSettings, runQuery, useChoice } from "./use-choice";

type Props = { readonly lab: Lab /** Id of the run that is shown. */; readonly shown: string | undefined };

/** Links to the stored runs, the newest first. */
export function KeptRuns({ lab: { runs, scenarios }, shown }: Props) {
  const setQuery = useChoice()[1];
  const pathOf = usePath();
  if (runs.length === 0) return null;
  const titleOf = (run: LabRunSummary) => scenarios.find(({ id }) => id === run.scenario)?.title ?? run.scenario;
  return (
    <details className="rounded-xl border border-line bg-panel px-4 py-2.5">
      <summary className="cursor-pointer font-semibold">Recent runs: {runs.length}</summary>
      <ol className="mt-2 grid gap-1">
        {runs.map((run) => (
          <li key={run.id} className="flex flex-wrap items-baseline gap-x-2">
            <a
              href={belowProxy(pathOf(pathOfRun(run)))}
              aria-current={run.id === shown ? "true" : undefined}
              onClick={(event) => {
                // The browser handles clicks that open a new tab.
                if (event.ctrlKey || event.metaKey || event.shiftKey || event.button !== 0) return;
                event.preventDefault();
                void setQuery(runQuery(run), { history: "push" });
              }}
              className={clsx("inline-block min-h-6 underline underline-offset-2", run.id === shown && "font-semibold")}
            >
              {titleOf(run)}
            </a>
            <span className="text-[13px] text-mute">
              {describeSettings(run)}
              {run.crowd !== null && `, ${run.crowd.clients} clients`}, {seconds(run.tookMs)}:{" "}
              {stateWords({ ...run, problem: null })}
              {run.id === shown && " (shown)"}
            </span>
          </li>
        ))}
      </ol>
    </details>
  );
}

function pathOfRun(run: LabRunSummary): string {
  const values = Object.entries(runQuery(run)).filter(([, value]) => value !== null);
  return `/lab?${new URLSearchParams(values.map(([name, value]) => [name, String(value)]))}`;
}
