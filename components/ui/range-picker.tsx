import { Check, ChevronDown } from "lucide-react";
import { DropdownMenu } from "radix-ui";
import { type ReactElement, type ReactNode, useRef } from "react";
import { RANGES, type TimeRange, zoomed } from "../history/range";
import { rangeAround, useRange, useSteppedNow } from "../history/use-range";
import { Button } from "./button";
import { ClockRange } from "./clock-time";
import { MENU_ITEM, MenuContent, MenuSeparator } from "./menu";
import { openOverlay } from "./overlay";
import { TimeForm } from "./time-form";

const LABELS = {
  auto: "Automatic",
  "5m": "Last 5 minutes",
  "1h": "Last hour",
  "8h": "Last 8 hours",
  "24h": "Last 24 hours",
  night: "Last night",
  "7d": "Last 7 days",
} as const;
/** A range that follows the present is up to one refresh behind it. */
const PRESENT_MS = 20_000;

type Props = {
  /** The times on display; null while they load. */
  readonly range: TimeRange | null;
  /** The shortest range that zooming reaches. A minute by default. */
  readonly minMs?: number;
};

/** Shows a page's time range, and changes it in the URL. */
export function RangePicker({ range, minMs }: Props): ReactNode {
  const { name, at, choose, chooseOwn } = useRange();
  const now = useSteppedNow() ?? Number.POSITIVE_INFINITY;
  // A form opens after the focus is back on the button, so that it returns the focus there.
  const form = useRef<ReactElement | null>(null);
  const openForm = (): void => {
    const chosen = form.current;
    form.current = null;
    if (chosen !== null) queueMicrotask(() => openOverlay(chosen));
  };
  const chooseTimes = ([from = 0, to = 0]: readonly number[]): string | undefined =>
    from < to ? void chooseOwn({ from, to }) : "The end must be after the start.";
  const goTo = ([moment = 0]: readonly number[]): string | undefined =>
    moment > now ? "This time is in the future." : void chooseOwn(rangeAround(moment), moment);
  const ask = (label: string, times: Record<string, number>, onChoose: typeof goTo): void => {
    form.current = <TimeForm label={label} times={times} onChoose={onChoose} />;
  };
  const { from, to } = range ?? { from: 0, to: 0 };
  const moveTo = (end: number) => () => chooseOwn({ from: Math.max(0, end - (to - from)), to: end });
  const actions = {
    Earlier: moveTo(from),
    Later: to >= now - (name === null ? 0 : PRESENT_MS) ? undefined : moveTo(Math.min(now, to + to - from)),
    "Zoom in": () => chooseOwn(zoomed({ from, to }, at, 0.25, minMs)),
    "Zoom out": () => chooseOwn(zoomed({ from, to }, at, 4, minMs)),
    "Go to time…": () => ask("Go to time", { Time: at ?? to }, goTo),
    "Custom range…": () => ask("Custom range", { From: from, To: to }, chooseTimes),
  };
  return (
    <div className="flex flex-wrap items-center gap-x-2.5 gap-y-1">
      {range !== null && (
        <p className="text-[13px] text-mute">
          <ClockRange from={from} until={to} />
        </p>
      )}
      <DropdownMenu.Root modal={false}>
        <DropdownMenu.Trigger asChild>
          <Button size="small">
            <span className="sr-only">Range:</span> {name === null ? "Custom" : LABELS[name]}
            <ChevronDown aria-hidden className="size-3.5" />
          </Button>
        </DropdownMenu.Trigger>
        <MenuContent onCloseAutoFocus={openForm}>
          <DropdownMenu.RadioGroup value={name ?? ""}>
            {(["auto", ...RANGES] as const).map((each) => (
              <DropdownMenu.RadioItem key={each} value={each} onSelect={() => choose(each)} className={MENU_ITEM}>
                {LABELS[each]}
                {each === name && <Check aria-hidden className="ml-auto size-4" />}
              </DropdownMenu.RadioItem>
            ))}
          </DropdownMenu.RadioGroup>
          <MenuSeparator />
          {Object.entries(actions).map(([label, act]) => (
            <DropdownMenu.Item key={label} disabled={range === null || !act} onSelect={act} className={MENU_ITEM}>
              {label}
            </DropdownMenu.Item>
          ))}
        </MenuContent>
      </DropdownMenu.Root>
    </div>
  );
}
