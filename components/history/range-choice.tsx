import { ZoomIn, ZoomOut } from "lucide-react";
import { type FormEvent, type ReactNode, useRef, useState } from "react";
import { readMoment } from "@/lib/contract";
import { formatInput, useZone } from "@/lib/web";
import { Button } from "../ui/button";
import { inputLook } from "../ui/field";
import { Segments } from "../ui/segments";
import { Problem } from "../ui/states";
import { type RangeName, type TimeRange, zoomed } from "./range";
import { useRange } from "./use-range";

export function CustomRange({ range }: { readonly range: TimeRange }): ReactNode {
  const { chooseOwn } = useRange();
  const choose = ([from = 0, to = 0]: readonly number[]): string | undefined =>
    from < to ? void chooseOwn({ from, to }) : "The end must be after the start.";
  return <TimeForm label="Custom range" times={{ From: range.from, To: range.to }} onChoose={choose} />;
}

type TimeFormProps = {
  readonly label: string;
  /** Initial values by label, epoch milliseconds. */
  readonly times: Readonly<Record<string, number>>;
  /** @returns why the times are refused */
  readonly onChoose: (times: readonly number[]) => string | undefined;
};

/** A button that opens a form for times in the reader's zone. */
export function TimeForm({ label, times, onChoose }: TimeFormProps): ReactNode {
  const zone = useZone();
  const [problem, setProblem] = useState<string | null>(null);
  const button = useRef<HTMLButtonElement>(null);
  // Fixed while the form is open: a relative range advances, which would overwrite what is being typed.
  const [initial, setInitial] = useState<TimeFormProps["times"] | null>(null);
  const close = (): void => {
    setInitial(null);
    setProblem(null);
    button.current?.focus();
  };
  const choose = (event: FormEvent<HTMLFormElement>) => {
    event.preventDefault();
    const given = new FormData(event.currentTarget);
    const chosen = Object.keys(times).map((name) => {
      const text = String(given.get(name));
      const read = zone === "utc" ? readMoment(`${text}Z`) : { at: new Date(text).getTime() };
      return "at" in read ? read.at : Number.NaN;
    });
    const refusal = chosen.every((at) => at >= 0) ? onChoose(chosen) : "Enter a valid time after 1970.";
    if (refusal === undefined) close();
    else setProblem(refusal);
  };
  return (
    <>
      <Button
        ref={button}
        size="small"
        aria-expanded={initial !== null}
        onClick={() => (initial === null ? setInitial(times) : close())}
      >
        {label}
      </Button>
      {initial !== null && (
        <form
          key={zone}
          onSubmit={choose}
          onKeyDown={({ key }) => key === "Escape" && close()}
          className="absolute top-full z-20 mt-1 grid w-72 gap-2 rounded-xl border border-line bg-raised p-3 shadow-float sm:right-0"
        >
          {Object.entries(initial).map(([name, at]) => (
            <label key={name} className="grid gap-1 text-[13px]">
              {name}
              <input
                type="datetime-local"
                name={name}
                required
                defaultValue={formatInput(at, zone)}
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

export function ZoomButtons({ range, minMs }: { readonly range: TimeRange; readonly minMs?: number }): ReactNode {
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
      onClick={() => chooseOwn(zoomed(range, at, factor, minMs))}
    >
      <Icon aria-hidden className="size-4" />
    </Button>
  ));
}

/** @param labels of the ranges to offer; `auto` is the page's default */
export function RangeButtons({ labels }: { readonly labels: Partial<Record<RangeName | "auto", string>> }): ReactNode {
  const { name, choose } = useRange();
  // A link from another page may name the range that is the default here.
  const chosen = name === labels.auto ? "auto" : name;
  return <Segments legend="Range" labels={labels} chosen={chosen} onChoose={choose} />;
}
