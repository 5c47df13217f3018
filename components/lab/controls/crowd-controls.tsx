import { useState } from "react";
import { LAB_CROWD, type LabCrowd } from "@/lib/contract";
import { TextField } from "../../ui/field";
import { Hint } from "../../ui/tooltip";
import { crowdQuery, useChoice } from "./use-choice";

/** Number of clients that compete for one lock, and how they send their requests. */
export function CrowdControls({ crowd }: { readonly crowd: LabCrowd }) {
  const setQuery = useChoice()[1];
  const change = (changed: Partial<LabCrowd>) => void setQuery(crowdQuery({ ...crowd, ...changed }));
  return (
    <fieldset className="mt-3 flex min-w-0 flex-wrap items-center gap-x-5 gap-y-2">
      <legend className="sr-only">Competing clients</legend>
      <Clients clients={crowd.clients} onChange={(clients) => change({ clients })} />
      <Switch label="Retry jitter" isOn={crowd.isJittered} onChange={(isJittered) => change({ isJittered })} />
      <Switch label="Sequential requests" isOn={crowd.isInTurn} onChange={(isInTurn) => change({ isInTurn })} />
      <Hint label="About the clients" text="Five processes run them. Each has its own connections and latency." />
    </fieldset>
  );
}

type ClientsProps = { readonly clients: number; readonly onChange: (clients: number) => void };

/** Calls `onChange` only for valid numbers, and keeps other input until the field loses the focus. */
function Clients({ clients, onChange }: ClientsProps) {
  const { least, most } = LAB_CROWD;
  const [draft, setDraft] = useState<string | null>(null);
  const typed = draft ?? String(clients);
  const isSound = (value: number) => Number.isInteger(value) && value >= least && value <= most;
  return (
    <TextField
      label="Clients"
      error={isSound(Number(typed)) ? null : `From ${least} to ${most}.`}
      type="number"
      min={least}
      max={most}
      value={typed}
      onChange={(value) => {
        setDraft(value);
        if (isSound(Number(value))) onChange(Number(value));
      }}
      onBlur={() => setDraft(null)}
      className="w-24"
    />
  );
}

type SwitchProps = { readonly label: string; readonly isOn: boolean; readonly onChange: (isOn: boolean) => void };

export function Switch({ label, isOn, onChange }: SwitchProps) {
  return (
    <label className="flex min-h-9 items-center gap-2">
      <input
        type="checkbox"
        checked={isOn}
        onChange={(event) => onChange(event.target.checked)}
        className="size-4 accent-accent"
      />
      {label}
    </label>
  );
}
