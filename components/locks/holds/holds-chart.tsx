import clsx from "clsx";
import { X } from "lucide-react";
import { type ReactNode, useState } from "react";
import { describeNewPrimaries, escapeInvisible, type HoldList, LOCK_STATUS_LABELS } from "@/lib/contract";
import { useZone } from "@/lib/web";
import { EVENT_LOOKS } from "../../history/event-looks";
import { Bar, Lane, OVER_ALL_LANES } from "../../history/lane";
import type { TimeRange } from "../../history/range";
import { TimeAxis, type TimeScale, timeScaleOf } from "../../history/time-axis";
import { TimeCursor } from "../../history/time-cursor";
import { NodeText } from "../../nodes/node-text";
import { useIsNarrow } from "../../ui/use-media";
import { buildLanes, foldLanes, type HolderLane, type MarkKind } from "./hold-lanes";
import { ACTION_LOOKS, ISSUE_LOOKS, MARK_LOOKS, PIN_LOOKS, type PinLook } from "./hold-looks";

const LANES_MAX = 8;
/** Bottom first. */
const LAYERS: readonly MarkKind[] = ["waiting", "valid", "late", "held", "expired", "possible_overlap", "overlap"];
/** Left out of a bar that is too short for it. */
const CROSS = (
  <X
    strokeWidth={3}
    className="absolute top-1/2 right-px hidden size-3 -translate-y-1/2 text-panel @min-[13px]:block"
  />
);

type Props = { readonly list: HoldList; readonly range: TimeRange };
type Pin = { readonly at: number; readonly look: PinLook };

/** One lane per holder. Hidden from screen readers: the list of holds has the same. */
export function HoldsChart({ list, range }: Props): ReactNode {
  const [isUnfolded, setIsUnfolded] = useState(false);
  const isNarrow = useIsNarrow();
  const scale = timeScaleOf(range, useZone());
  const isVisible = ({ from, until }: { from: number; until: number }): boolean =>
    until >= range.from && from <= range.to;
  const isPinVisible = ({ at }: { at: number }): boolean => at >= range.from && at <= range.to;
  const all = buildLanes(list)
    .map((lane) => ({ ...lane, marks: lane.marks.filter(isVisible), pins: lane.pins.filter(isPinVisible) }))
    .filter(({ marks }) => marks.length > 0);
  const lanes = isUnfolded ? all : foldLanes(all, LANES_MAX);
  const conditions = list.holds
    .flatMap((hold) => hold.conditions.map((each) => ({ ...each, until: each.until ?? list.readAt })))
    .filter(isVisible);
  const actions = list.holds
    .flatMap((hold) => hold.actions.map(({ action, at }) => ({ at, look: ACTION_LOOKS[action] })))
    .filter(isPinVisible);
  const serverEvents = (list.serverEvents ?? []).map((event) => ({ ...event, from: event.at })).filter(isVisible);
  const serverPins = serverEvents.map(({ kind, nodes, primaries, at }) => ({
    at: Math.max(at, range.from),
    look: {
      ...EVENT_LOOKS[kind],
      word: `${EVENT_LOOKS[kind].word} ${describeNewPrimaries({ nodes, primaries }) ?? `on ${nodes.join(", ")}`}`,
    },
  }));
  const gaps = list.gaps.filter(isVisible);
  const marked = new Set<string>(lanes.flatMap(({ marks }) => marks.map(({ kind }) => kind)));
  const legend = listLegend(
    [
      ...Object.entries(MARK_LOOKS).flatMap(([kind, look]) => (marked.has(kind) ? look : [])),
      ...conditions.map(({ status, severity }) => ({
        word: LOCK_STATUS_LABELS[status] + (severity === "critical" ? " (critical)" : ""),
        look: ISSUE_LOOKS[severity],
      })),
      ...(gaps.length > 0
        ? [
            {
              word: gaps.some(({ reason }) => reason) ? "holds may be missing" : "not observed",
              look: "hatch inset-y-0",
            },
          ]
        : []),
    ],
    ({ look }) => look,
  );
  const pinLegend = listLegend(
    [...lanes.flatMap(({ pins }) => pins.map(toPin)), ...serverPins, ...actions].map(({ look }) => look),
    ({ icon }) => icon,
  );
  return (
    <>
      <div className="relative pt-5 pr-3 [--label:6.5rem] [--note:0rem] md:[--label:12rem]">
        <div aria-hidden className="absolute inset-y-0 right-3 left-0">
          <div className={OVER_ALL_LANES}>
            <TimeAxis scale={scale} count={isNarrow ? 2 : 8} />
            {gaps.map((span) => (
              <Bar
                key={`${span.from} ${span.reason}`}
                scale={scale}
                span={span}
                className="hatch top-5 bottom-0 opacity-60"
              />
            ))}
          </div>
        </div>
        <div aria-hidden className="min-h-6">
          {lanes.map((lane) => (
            <Lane
              key={lane.key}
              label={<HolderName name={lane.name} client={lane.client} />}
              className={lanes.length > LANES_MAX ? "h-4" : "h-6"}
            >
              {lane.marks
                .toSorted((a, b) => LAYERS.indexOf(a.kind) - LAYERS.indexOf(b.kind))
                .map((span, index) => (
                  // biome-ignore lint/suspicious/noArrayIndexKey: bars have no state, and several can start together
                  <Bar key={index} scale={scale} span={span} className={MARK_LOOKS[span.kind].look}>
                    {span.kind === "expired" && span.until <= range.to && CROSS}
                  </Bar>
                ))}
              <Pins scale={scale} pins={lane.pins.map(toPin)} />
            </Lane>
          ))}
          {conditions.length > 0 && (
            <Lane label={<span className="text-mute">Issues</span>} className="h-4">
              {conditions.map((span) => (
                <Bar
                  key={`${span.from} ${span.until}`}
                  scale={scale}
                  span={span}
                  className={ISSUE_LOOKS[span.severity]}
                />
              ))}
            </Lane>
          )}
          {serverEvents.length > 0 && (
            <Lane label={<span className="text-mute">Servers</span>} className="h-6">
              {serverEvents.map((span) => (
                <Bar key={span.id} scale={scale} span={span} className="top-1/2 border-edge border-t border-dotted" />
              ))}
              <span className="absolute inset-0 -translate-x-1.5">
                <Pins scale={scale} pins={serverPins} />
              </span>
            </Lane>
          )}
          {actions.length > 0 && (
            <Lane label={<span className="text-mute">Actions</span>} className="h-6">
              <span className="absolute inset-0 -translate-x-1.5">
                <Pins scale={scale} pins={actions} />
              </span>
            </Lane>
          )}
        </div>
        <div className="absolute top-5 right-3 bottom-0 left-(--label)">
          <TimeCursor scale={scale} label="Time in the holds" />
        </div>
      </div>
      <div className="flex flex-wrap items-center gap-x-3 gap-y-0.5 text-[12px] text-mute md:pl-48">
        {all.length > LANES_MAX && (
          <button
            type="button"
            aria-expanded={isUnfolded}
            onClick={() => setIsUnfolded(!isUnfolded)}
            className="min-h-6 font-semibold text-accent underline-offset-4 hover:underline"
          >
            {isUnfolded ? "Show fewer lanes" : `Show all ${all.length} lanes`}
          </button>
        )}
        {legend.map(({ word, look }) => (
          <span key={look} aria-hidden className="flex items-center gap-1">
            <span className="relative h-4 w-4">
              <i className={`absolute inset-x-0 ${look}`}>{look === MARK_LOOKS.expired.look && CROSS}</i>
            </span>
            {word}
          </span>
        ))}
        {pinLegend.map(({ word, icon: Icon, color }) => (
          <span key={word} aria-hidden className="flex items-center gap-1">
            <Icon className={`size-3.5 shrink-0 ${color}`} />
            <span>
              <NodeText>{word}</NodeText>
            </span>
          </span>
        ))}
      </div>
    </>
  );
}

/** One entry for each mark, with all the words that it stands for in this chart. */
function listLegend<Look extends { readonly word: string }>(
  looks: readonly Look[],
  getMark: (look: Look) => unknown,
): Look[] {
  return [...Map.groupBy(looks, getMark).values()].flatMap((alike) => {
    const word = [...new Set(alike.map((look) => look.word))].join(" / ");
    return alike.slice(0, 1).map((look) => ({ ...look, word }));
  });
}

function toPin({ kind, at, word = PIN_LOOKS[kind].word }: HolderLane["pins"][number]): Pin {
  return { at, look: { ...PIN_LOOKS[kind], word } };
}

/** The name is cut before the PID, which tells the processes of one service apart. */
function HolderName({ name, client }: Pick<HolderLane, "name" | "client">): ReactNode {
  return (
    <span title={client === null ? name : `${name} on ${client.host}`} className="flex gap-1">
      <bdi className="truncate font-semibold">{escapeInvisible(name)}</bdi>
      {client !== null && (
        <span className="shrink-0 text-mute">
          <span className="max-md:hidden">PID </span>
          {client.pid}
        </span>
      )}
    </span>
  );
}

function Pins({ scale, pins }: { readonly scale: TimeScale; readonly pins: readonly Pin[] }): ReactNode {
  return pins.map(({ at, look: { word, icon: Icon, color } }) => (
    <Icon
      key={`${at} ${word}`}
      strokeWidth={2.5}
      style={{ left: `${scale.shareOf(at)}%` }}
      className={clsx("absolute top-1/2 size-3.5 -translate-y-1/2 rounded-full bg-panel", color)}
    />
  ));
}
