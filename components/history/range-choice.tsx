import { ZoomIn, ZoomOut } from "lucide-react";
import { type FormEvent, type ReactNode, useRef, useState } from "react";
import { readMoment } from "@/lib/contract";
import { formatInput, useZone } from "@/lib/web";
import { Button } from "../ui/button";
import { inputLook } from "../ui/field";
import { Problem } from "../ui/states";
import { RANGES, type RangeName, type TimeRange, zoomed } from "./range";
import { useRange } from "./use-range";

/** Two times in the reader's zone. */
export function CustomRange({ range }: { readonly range: TimeRange }) {
  const { chooseOwn } = useRange();
  const zone = useZone();
  const [problem, setProblem] = useState<string | null>(null);
  const button = useRef<HTMLButtonElement>(null);
  // Fixed while the form is open: a relative range advances, which would overwrite what is being typed.
  const [initial, setInitial] = useState<TimeRange | null>(null);
  const close = (): void => {
    setInitial(null);
    setProblem(null);
    button.current?.focus();
  };
  const choose = (event: FormEvent<HTMLFormElement>) => {
    event.preventDefault();
    const given = new FormData(event.currentTarget);
    const [from, to] = ["from", "to"].map((name) => {
      const text = String(given.get(name));
      const read = zone === "utc" ? readMoment(`${text}Z`) : { at: new Date(text).getTime() };
      return "at" in read ? read.at : Number.NaN;
    });
    const isRange = from !== undefined && to !== undefined && from < to;
    setProblem(isRange ? null : "The end must be after the start.");
    if (!isRange) return;
    chooseOwn({ from, to });
    close();
  };
  return (
    <>
      <Button
        ref={button}
        size="small"
        aria-expanded={initial !== null}
        onClick={() => (initial === null ? setInitial(range) : close())}
      >
        Custom range
      </Button>
      {initial !== null && (
        <form
          key={zone}
          onSubmit={choose}
          onKeyDown={({ key }) => key === "Escape" && close()}
          className="absolute top-full z-20 mt-1 grid w-72 gap-2 rounded-xl border border-line bg-raised p-3 shadow-float sm:right-0"
        >
          {(["from", "to"] as const).map((name) => (
            <label key={name} className="grid gap-1 text-[13px]">
              {name === "from" ? "From" : "To"}
              <input
                type="datetime-local"
                name={name}
                required
                defaultValue={formatInput(initial[name], zone)}
                className={inputLook()}
              />
            </label>
          ))}
          <Problem text={problem} className="text-[13px]" />
          <Button type="submit" look="primary" size="small">
            Apply
          </Button>
        </form>
      )}
    </>
  );
}

export function ZoomButtons({ range }: { readonly range: TimeRange }): ReactNode {
  const { at, chooseOwn } = useRange();
  return [
    { label: "Zoom in", icon: ZoomIn, factor: 0.25 },
    { label: "Zoom out", icon: ZoomOut, factor: 4 },
  ].map(({ label, icon: Icon, factor }) => (
    <Button
      key={label}
      size="small"
      aria-label={label}
      title={label}
      onClick={() => chooseOwn(zoomed(range, at, factor))}
    >
      <Icon aria-hidden className="size-4" />
    </Button>
  ));
}

const WORDS: Readonly<Record<RangeName | "auto", string>> = {
  auto: "Auto",
  "1h": "1h",
  "8h": "8h",
  night: "Last night",
  "7d": "7d",
};

export function RangeButtons() {
  const { name, choose } = useRange();
  return (
    <fieldset className="flex rounded-lg border border-line bg-panel p-px max-sm:w-full">
      <legend className="sr-only">Range</legend>
      {(["auto", ...RANGES] as const).map((each) => (
        <button
          key={each}
          type="button"
          aria-pressed={each === name}
          onClick={() => choose(each)}
          className="min-h-6 grow rounded-md px-3 text-[13px] max-sm:min-h-8 text-mute hover:bg-hover hover:text-ink aria-pressed:bg-track aria-pressed:font-semibold aria-pressed:text-ink"
        >
          {WORDS[each]}
        </button>
      ))}
    </fieldset>
  );
}
