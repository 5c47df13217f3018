import { Fragment } from "react";
import type { NodeLane } from "./node-lane";
import { type Place, TokenBar } from "./token-marks";

/** Height of a node's lane, and of the bars in it. */
export const NODE_ROW = 40;
const BARS = 24;
const FONT = 12;
/** Width of a letter. */
const LETTER = 8;
/** Width of a state's name. */
const WORD = 50;

type Props = {
  readonly lane: NodeLane;
  /** Top of the lane. */
  readonly y: number;
  readonly place: Place;
  /** Names of all locks. Each has the same row in the lanes of all nodes. */
  readonly resources: readonly string[];
};

/** The states and the keys of one node. */
export function NodeMarks({ lane: { states, keys }, y, place: { x, colourOf, nameOwner }, resources }: Props) {
  const low = y + NODE_ROW - 5;
  const height = BARS / Math.max(1, resources.length);
  return (
    <>
      {states.map(({ state, fromMs, untilMs }) => {
        const [from, to] = [x(fromMs), x(untilMs)];
        const look = state === "up" ? { stroke: "var(--ok)" } : { stroke: "var(--risk)", strokeDasharray: "4 5" };
        const hasWord = state !== "up" && to - from > WORD;
        return (
          <Fragment key={fromMs}>
            {state !== "down" && (
              <line {...look} x1={hasWord ? from + WORD : from} x2={to} y1={low} y2={low} strokeWidth={3} />
            )}
            {hasWord && (
              <text x={from + 4} y={low + 4} fontSize={FONT} fill="var(--mute)">
                {state}
              </text>
            )}
          </Fragment>
        );
      })}
      {keys.map(({ resource, holder, fromMs, untilMs }) => {
        const from = x(fromMs);
        const width = Math.max(2, x(untilMs) - from);
        const owner = nameOwner(holder);
        const top = y + 5 + height * Math.max(0, resources.indexOf(resource));
        return (
          <Fragment key={`${resource} ${holder} ${fromMs}`}>
            <TokenBar {...{ width, x: from, y: top, height: height - 1, colour: colourOf(holder) }} />
            {width > LETTER * (owner.length + 1) && (
              <text x={from + 6} y={top + height / 2 + 3.5} fontSize={Math.min(FONT, height - 1)} fill="var(--ink)">
                {owner}
              </text>
            )}
          </Fragment>
        );
      })}
    </>
  );
}
