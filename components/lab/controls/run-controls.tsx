import { Dices } from "lucide-react";
import type { ReactNode } from "react";
import type { LabScenario } from "@/lib/contract";
import { Button } from "../../ui/button";
import { SelectField, TextField } from "../../ui/field";
import { Panel } from "../../ui/panel";
import { CrowdControls, Switch } from "./crowd-controls";
import { choiceOf, useChoice } from "./use-choice";

/** Random seeds are below this, so that they are short. */
const SEED_SPAN = 10_000;

function anotherSeed(): number {
  return Math.floor(SEED_SPAN * Math.random());
}

type Props = { readonly scenario: LabScenario /** The start and stop buttons. */; readonly children: ReactNode };

/** Description and settings of the chosen scenario. */
export function RunControls({ scenario, children }: Props) {
  const [query, setQuery] = useChoice();
  const { n, seed, crowd } = choiceOf(query, scenario);
  const { least, most } = scenario.n;
  return (
    <Panel title={scenario.title}>
      <p className="mb-2 font-semibold text-[15px]">{scenario.question}</p>
      <div className="flex flex-wrap items-end gap-3">
        {least < most && (
          <SelectField label="Node count" value={n} onChange={(value) => void setQuery({ n: Number(value) })}>
            {Array.from({ length: most - least + 1 }, (_, index) => least + index).map((count) => (
              <option key={count}>{count}</option>
            ))}
          </SelectField>
        )}
        {children}
        {scenario.questions.length > 0 && (
          <Switch
            label="Guided: predict the result of each fault"
            isOn={query.predict !== "0"}
            onChange={(isOn) => void setQuery({ predict: isOn ? null : "0" })}
          />
        )}
      </div>
      {crowd !== undefined && <CrowdControls crowd={crowd} />}
      <details className="mt-2">
        <summary className="w-fit cursor-pointer py-0.5 text-[13px] text-mute">Steps and seed</summary>
        <ol className="mt-1 grid list-decimal gap-1 pl-5">
          {scenario.steps.map((step) => (
            <li key={step}>{step}</li>
          ))}
        </ol>
        <div className="mt-2 flex flex-wrap items-end gap-3">
          <TextField
            label="Seed"
            type="number"
            min={0}
            value={seed}
            onChange={(value) => void setQuery({ seed: Math.max(0, Math.trunc(Number(value))) })}
            className="w-28!"
          />
          <Button onClick={() => void setQuery({ seed: anotherSeed() })}>
            <Dices aria-hidden className="size-4" />
            New seed
          </Button>
          <p className="basis-full text-[13px] text-mute">The same seed repeats a run's random choices.</p>
        </div>
      </details>
    </Panel>
  );
}
