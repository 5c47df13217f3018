import { type FormEvent, type ReactNode, useRef, useState } from "react";
import { readMoment } from "@/lib/contract";
import { formatInput, useZone } from "@/lib/web";
import { Button } from "./button";
import { inputLook } from "./field";
import { Problem } from "./states";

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
