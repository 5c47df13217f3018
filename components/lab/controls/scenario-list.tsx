import clsx from "clsx";
import { useId } from "react";
import type { LabScenario, LabScenarioId } from "@/lib/contract";
import { Options, SelectField } from "../../ui/field";
import { useIsNarrow } from "../../ui/use-media";
import { useChoice, useChooseScenario } from "./use-choice";

const GROUPS: Readonly<Record<LabScenarioId, string>> = {
  "single-instance": "Basics",
  failover: "Basics",
  "five-masters": "Basics",
  "hung-node": "Network and load",
  "reply-lost": "Network and load",
  partition: "Network and load",
  contention: "Network and load",
  validity: "Time",
  "sleeping-client": "Time",
  extension: "Time",
  clocks: "Time",
  "crash-restart": "Restarts",
  "restart-always": "Restarts",
  "restart-everysec": "Restarts",
  "operator-hand": "Intervention",
  sandbox: "Intervention",
};

export function ScenarioList({ scenarios }: { readonly scenarios: readonly LabScenario[] }) {
  const [{ scenario: chosen }] = useChoice();
  const choose = useChooseScenario();
  const name = useId();
  const groups = [...Map.groupBy(scenarios, ({ id }) => GROUPS[id])];
  // On a phone, the list of radio buttons would fill the screen.
  if (useIsNarrow()) {
    const chooseById = (value: string) => {
      const next = scenarios.find(({ id }) => id === value);
      if (next !== undefined) choose(next);
    };
    return (
      <SelectField label="Scenario" value={chosen} onChange={chooseById}>
        {groups.map(([group, members]) => (
          <optgroup key={group} label={group}>
            <Options of={members.map(({ id, title }) => [id, title])} />
          </optgroup>
        ))}
      </SelectField>
    );
  }
  return (
    <fieldset className="min-w-0 rounded-xl border border-line bg-panel p-2">
      <legend className="sr-only">Scenario</legend>
      <div className="columns-2 gap-x-2 lg:columns-1">
        {groups.map(([group, members]) => (
          <fieldset key={group} className="min-w-0 break-inside-avoid pb-0.5">
            <legend className="px-2 py-1 font-semibold text-[13px] text-mute">{group}</legend>
            {members.map((scenario) => (
              <label
                key={scenario.id}
                className={clsx(
                  "flex cursor-pointer items-start gap-2 rounded-lg px-2 py-[3px] leading-5",
                  scenario.id === chosen ? "bg-accent-soft font-semibold" : "hover:bg-hover",
                )}
              >
                <input
                  type="radio"
                  name={name}
                  checked={scenario.id === chosen}
                  onChange={() => choose(scenario)}
                  className="mt-0.5 size-4 shrink-0 accent-accent"
                />
                <span className="min-w-0">{scenario.title}</span>
              </label>
            ))}
          </fieldset>
        ))}
      </div>
    </fieldset>
  );
}
