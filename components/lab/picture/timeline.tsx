import { scaleLinear } from "@visx/scale";
import { Fragment, type ReactNode } from "react";
import { labClientName } from "@/lib/contract";
import { clientColour } from "../client-colour";
import type { Lanes, Overlapping, Stretch } from "./lanes";
import { NODE_ROW, NodeMarks } from "./node-marks";
import { type PlacedLane, placedLanes } from "./rows";
import { BAR, BAR_TOP, LETTER, type Place, SIZE, TOKEN_ROW, TokenMarks } from "./token-marks";

const WIDTH = 1000;
const LABEL = 92;
/** Space for half of the last tick's label. */
const RIGHT = 22;
const TOP = 26;
/** Distance from the top of a row of tokens to the baseline of its name. */
const NAME_LOW = 20;
/** With more, their labels would touch. */
const TICKS = 9;

/** A picture for the page and for a file. */
export interface Drawing {
  readonly width: number;
  readonly height: number;
  readonly summary: string;
  readonly marks: ReactNode;
}

/**
 * One lane for each client, with the locks it believes to hold above those on the nodes, and one for each node.
 *
 * @param axis period that the width shows; the record may end earlier
 */
export function timelineOf(record: Lanes, axis: Stretch): Drawing {
  const { spanMs, nodes, overlaps, clients, resources, owners } = record;
  const x = scaleLinear({ domain: [axis.fromMs, axis.untilMs], range: [LABEL, WIDTH - RIGHT], clamp: true });
  const place: Place = {
    x,
    colourOf: (holder) => clientColour(owners.get(holder)?.client ?? null),
    nameOwner: (holder) => owners.get(holder)?.owner ?? holder,
  };
  const { lanes, rows } = placedLanes(record);
  const nodesTop = topOf(rows);
  const height = nodesTop + NODE_ROW * nodes.length + 6;
  const verdict = ["never two holders", "two holders once"][overlaps.length] ?? `two holders ${overlaps.length} times`;
  return {
    width: WIDTH,
    height,
    summary: `${clients.length} clients and ${nodes.length} nodes over ${(spanMs / 1000).toFixed(1)} seconds; ${verdict}`,
    marks: (
      <>
        <pattern id="lab-hatch" width="6" height="6" patternUnits="userSpaceOnUse" patternTransform="rotate(45)">
          <rect width="2.5" height="6" fill="var(--bad)" />
        </pattern>
        {x.ticks(TICKS).map((ms) => (
          <Fragment key={ms}>
            <line x1={x(ms)} x2={x(ms)} y1={18} y2={height} stroke="var(--line)" strokeWidth={1} />
            <text x={x(ms)} y={12} fontSize={12} textAnchor="middle" fill="var(--mute)">
              {ms / 1000}s
            </text>
          </Fragment>
        ))}
        {lanes.map((lane) => (
          <LaneMarks key={lane.title} lane={lane} place={place} />
        ))}
        {overlaps.map((overlap) => (
          <OverlapMarks key={overlap.ids.join(" ")} {...{ overlap, lanes, x }} />
        ))}
        {nodes.map((lane, index) => (
          <Fragment key={lane.name}>
            <Label y={nodesTop + NODE_ROW * (index + 0.5) + 4}>node {lane.name}</Label>
            <NodeMarks {...{ lane, place, resources }} y={nodesTop + NODE_ROW * index} />
          </Fragment>
        ))}
        <line x1={x(spanMs)} x2={x(spanMs)} y1={18} y2={height} stroke="var(--ink)" strokeWidth={1.5} />
      </>
    ),
  };
}

/**
 * The period that the axis shows. During the run it grows in long steps, so that the scale does not change all the time. Afterwards it
 * begins at the first event, without the time in which processes start.
 *
 * @param firstMs time of the first event
 */
export function axisOf(firstMs: number, edgeMs: number, isOn: boolean): Stretch {
  const stepMs = isOn ? (edgeMs <= 10_000 ? 5000 : 10_000) : 500;
  const fromMs = isOn ? 0 : Math.floor(Math.min(firstMs, edgeMs) / stepMs) * stepMs;
  return { fromMs, untilMs: Math.max(fromMs + stepMs, Math.ceil(edgeMs / stepMs) * stepMs) };
}

function topOf(row: number): number {
  return TOP + TOKEN_ROW * row;
}

function LaneMarks({ lane: { title, row: first, tokens, refusals }, place }: { lane: PlacedLane; place: Place }) {
  return (
    <>
      <Label y={topOf(first) + NAME_LOW}>{title}</Label>
      {tokens.map(({ token, row }) => (
        <TokenMarks key={token.id ?? `${token.resource} ${token.holder}`} {...{ token, place }} y={topOf(row)} />
      ))}
      {refusals.map(({ atMs, row }) => (
        <text
          key={`${atMs} ${row}`}
          {...{ x: place.x(atMs), y: topOf(row) + BAR_TOP + BAR / 2 + 4, fontSize: 12, textAnchor: "middle" }}
          fill="var(--bad)"
        >
          ✕
        </text>
      ))}
    </>
  );
}

function Label({ y, children }: { readonly y: number; readonly children: ReactNode }) {
  return (
    <text x={0} y={y} fontSize={13} fontWeight={600} fill="var(--ink)">
      {children}
    </text>
  );
}

const HATCH_TOP = 2;
const HATCH = 5;

type OverlapProps = { overlap: Overlapping; lanes: readonly PlacedLane[]; x: Place["x"] };

/** Hatching above two clients that believe to hold one lock, with their names beside it. */
function OverlapMarks({ overlap: { ids, clients, fromMs, untilMs }, lanes, x }: OverlapProps) {
  const from = x(fromMs);
  const width = Math.max(3, x(untilMs) - from);
  const both = lanes
    .flatMap(({ tokens }) => tokens)
    .filter(({ token }) => token.id !== undefined && ids.includes(token.id));
  const tops = both.map(({ row }) => topOf(row) + HATCH_TOP);
  const text = `two holders: ${clients.map((id) => labClientName(id)).join(" and ")}`;
  const room = LETTER * text.length;
  const beside = from + width + 5 + room < WIDTH ? from + width + 5 : from - 5 - room;
  return (
    <>
      {tops.map((y) => (
        <rect key={y} {...{ x: from, y, width, height: HATCH, rx: 3 }} fill="url(#lab-hatch)" stroke="var(--bad)" />
      ))}
      <text x={beside} y={Math.min(...tops) + HATCH + 1} fontSize={SIZE} fontWeight={600} fill="var(--bad)">
        {text}
      </text>
    </>
  );
}
