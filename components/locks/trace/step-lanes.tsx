import type { ReactNode } from "react";
import { groupedBy, STEPS_ARE_INFERRED, summarizeSteps, type Trace } from "@/lib/contract";
import { useZone } from "@/lib/web";
import { Bar, Lane, OVER_ALL_LANES } from "../../history/lane";
import { TimeAxis, timeScaleOf } from "../../history/time-axis";
import { Paged } from "../../ui/paged";
import { useIsNarrow } from "../../ui/use-media";
import { MARK_LOOKS } from "../holds/hold-looks";

type Steps = Trace["steps"];

const LANES_MAX = 12;
/** The shapes differ, so that color is not needed to tell them apart. */
const STEP_LOOKS: Readonly<Record<Steps[number]["kind"], string>> = {
  acquired: "h-5 w-1 bg-ok",
  renewed: "size-2 rotate-45 border border-panel bg-accent",
  refused: "size-1.5 rounded-full bg-risk",
  deleted: "size-3 border-2 border-ink bg-panel",
};

type Props = Pick<Trace, "steps" | "startedAt" | "durationMs">;

/** One lane per connection. Hidden from screen readers: the list below it has the same. */
export function StepLanes({ steps, startedAt, durationMs }: Props): ReactNode {
  // Earlier steps may have been left out, and their time would look idle.
  const scale = timeScaleOf(
    { from: (steps[0]?.at ?? startedAt) - durationMs / 50, to: startedAt + durationMs },
    useZone(),
  );
  const isNarrow = useIsNarrow();
  if (steps.length === 0) return null;
  const nameOf = (address: string): string | undefined => steps.find((each) => each.address === address)?.name;
  return (
    <div className="grid grid-cols-1 gap-1.5">
      <div aria-hidden className="relative mr-3 pt-5 [--label:7.5rem] [--note:0rem] md:[--label:12rem]">
        <div className={OVER_ALL_LANES}>
          <TimeAxis scale={scale} count={isNarrow ? 2 : 4} />
        </div>
        {buildLanes(steps).map(([address, own]) => (
          <Lane
            key={address}
            label={
              <>
                <b className="font-semibold">{nameOf(address)}</b> {address}
              </>
            }
            className="h-6"
          >
            {own.map(({ at, until }, index) =>
              until === undefined ? null : (
                // biome-ignore lint/suspicious/noArrayIndexKey: marks have no state, and several can have one time
                <Bar key={index} scale={scale} span={{ from: at, until }} className={MARK_LOOKS.held.look} />
              ),
            )}
            {own.map(({ at, kind }, index) => (
              <i
                // biome-ignore lint/suspicious/noArrayIndexKey: marks have no state, and several can have one time
                key={index}
                style={{ left: `${scale.shareOf(at)}%` }}
                className={`absolute top-1/2 -translate-1/2 ${STEP_LOOKS[kind]}`}
              />
            ))}
          </Lane>
        ))}
      </div>
      <p className="flex flex-wrap items-center gap-x-3 text-[12px] text-mute">
        {[...new Set(steps.map(({ kind }) => kind))].map((kind) => (
          <span key={kind} aria-hidden className="flex items-center gap-1">
            <i className={STEP_LOOKS[kind]} />
            {kind}
          </span>
        ))}
        {STEPS_ARE_INFERRED}
      </p>
      <details className="text-[13px]">
        <summary className="min-h-6 cursor-pointer text-mute">Steps as text</summary>
        <Paged items={summarizeSteps(steps, startedAt)} what="steps">
          {(page) => (
            <ol aria-label="Steps" className="wrap-anywhere">
              {page.map(({ index, time, address, text }) => (
                <li key={index}>
                  <span className="text-mute tabular-nums">{time}</span> <code>{address}</code> {nameOf(address)}:{" "}
                  {text}
                </li>
              ))}
            </ol>
          )}
        </Paged>
      </details>
    </div>
  );
}

/** Connections that were only refused come last, and are the first to share a lane. */
function buildLanes(steps: Steps): (readonly [label: string, steps: Steps])[] {
  const rank = (own: Steps): number => Number(own.every(({ kind }) => kind === "refused"));
  const lanes = [...groupedBy(steps, ({ address }) => address)].sort(([, a], [, b]) => rank(a) - rank(b));
  if (lanes.length <= LANES_MAX) return lanes;
  const rest = lanes.splice(LANES_MAX - 1);
  return [...lanes, [`${rest.length} others`, rest.flatMap(([, own]) => own)]];
}
