import type { ReactNode } from "react";

type Props<Value extends string> = {
  /** For screen readers. */
  readonly legend: string;
  readonly labels: Partial<Record<Value, string>>;
  readonly chosen: Value | null;
  readonly onChoose: (value: Value) => void;
};

/** A row of buttons of which at most one is pressed. */
export function Segments<Value extends string>({ legend, labels, chosen, onChoose }: Props<Value>): ReactNode {
  return (
    <fieldset className="flex rounded-lg border border-line bg-panel p-px max-sm:w-full">
      <legend className="sr-only">{legend}</legend>
      {(Object.keys(labels) as Value[]).map((value) => (
        <button
          key={value}
          type="button"
          aria-pressed={value === chosen}
          onClick={() => onChoose(value)}
          className="min-h-6 grow rounded-md px-3 text-[13px] max-sm:min-h-8 max-sm:px-1.5 text-mute hover:bg-hover hover:text-ink aria-pressed:bg-track aria-pressed:font-semibold aria-pressed:text-ink"
        >
          {labels[value]}
        </button>
      ))}
    </fieldset>
  );
}
