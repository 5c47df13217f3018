import clsx from "clsx";
import { useId } from "react";
import type { LabScenario } from "@/lib/contract";
import { Options, SelectField } from "../../ui/field";
import { useIsNarrow } from "../../ui/use-media";
import { scenarioQuery, useChoice } from "./use-choice";

export function ScenarioList({ scenarios }: { readonly scenarios: readonly LabScenario[] }) {
  const [{ scenario: chosen }, setQuery] = useChoice();
  const name = useId();
  // On a phone, the list of radio buttons would fill the screen.
  if (useIsNarrow()) {
    const choose = (value: string) => {
      const next = scenarios.find(({ id }) => id === value);
      if (next !== undefined) void setQuery(scenarioQuery(next));
    };
    return (
      <SelectField label="Scenario" value={chosen} onChange={choose}>
        <Options of={scenarios.map(({ id, title }, index) => [id, `${index + 1}. ${title}`])} />
      </SelectField>
    );
  }
  return (
    <fieldset className="grid min-w-0 gap-x-2 rounded-xl border border-line bg-panel p-2 sm:max-lg:grid-cols-2">
      <legend className="sr-only">Scenario</legend>
      {scenarios.map((scenario, index) => (
        <label
          key={scenario.id}
          className={clsx(
            "flex min-h-8 cursor-pointer items-start gap-2 rounded-lg px-2 py-1.5 leading-5",
            scenario.id === chosen ? "bg-accent-soft font-semibold" : "hover:bg-hover",
          )}
        >
          <input
            type="radio"
            name={name}
            checked={scenario.id === chosen}
            onChange={() => void setQuery(scenarioQuery(scenario))}
            className="mt-0.5 size-4 shrink-0 accent-accent"
          />
          <span className="w-5 shrink-0 text-right text-mute tabular-nums">{index + 1}</span>
          <span className="min-w-0">{scenario.title}</span>
        </label>
      ))}
    </fieldset>
  );
}
