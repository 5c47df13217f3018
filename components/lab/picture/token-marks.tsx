import { quorumOf } from "@/lib/engine/core";
import { spanOf, type Token } from "./rows";

/** Height of a row, which contains the hatching of an overlap, the client's bar and the line of the nodes. */
export const TOKEN_ROW = 30;
export const BAR_TOP = 9;
export const BAR = 13;
const TRUTH_LOW = 27;
const FEW = 1.5;
const MOST = 4;
/** Font size in a row, and the width of a letter. */
export const SIZE = 11;
export const LETTER = 7;

/** Positions and colours in a picture. */
export interface Place {
  readonly x: (ms: number) => number;
  readonly colourOf: (holder: string) => string;
  readonly nameOwner: (holder: string) => string;
}

type Props = { readonly token: Token /** Top of its row. */; readonly y: number; readonly place: Place };

/** A bar for as long as a client believes to hold the lock, and a line for as long as nodes have its token. */
export function TokenMarks({ token, y, place: { x, colourOf } }: Props) {
  const { resource, holder, fromMs, untilMs } = token;
  const colour = colourOf(holder);
  const isBelieved = fromMs !== undefined && untilMs !== undefined;
  const span = isBelieved ? { fromMs, untilMs } : spanOf(token);
  const from = x(span.fromMs);
  const width = Math.max(2, x(span.untilMs) - from);
  return (
    <>
      {isBelieved && <TokenBar {...{ colour, width, x: from, y: y + BAR_TOP, height: BAR }} />}
      {width > LETTER * resource.length && (
        <text
          {...{ x: isBelieved ? from + 5 : from, y: y + BAR_TOP + SIZE - 1, fontSize: SIZE }}
          fill={isBelieved ? "var(--ink)" : "var(--mute)"}
        >
          {resource}
        </text>
      )}
      {truthLines(token, x).map(({ x1, x2, width: strokeWidth }) => {
        const low = y + TRUTH_LOW - strokeWidth / 2;
        return <line key={`${x1} ${x2}`} {...{ x1, x2, y1: low, y2: low, stroke: colour, strokeWidth }} />;
      })}
    </>
  );
}

type BarProps = Readonly<Record<"x" | "y" | "width" | "height", number>> & { readonly colour: string };

export function TokenBar({ colour, ...box }: BarProps) {
  return <rect {...box} rx={3} fill={colour} stroke={colour} fillOpacity={0.35} />;
}

/** Lines that show when nodes had a token; thick while they were a majority of those that count. */
function truthLines({ presence, known }: Token, x: Place["x"]) {
  const lines: { readonly x1: number; readonly x2: number; readonly width: number }[] = [];
  for (const { fromMs, untilMs, nodes } of presence) {
    const [x1, x2] = [x(fromMs), x(untilMs)];
    const width = nodes >= quorumOf(Math.max(1, known)) ? MOST : FEW;
    const before = lines.at(-1);
    // Changes that are too short to be visible are joined, because a long run has hundreds of them.
    if (before !== undefined && x1 - before.x2 < 1 && (before.width === width || x2 - x1 < 1)) {
      lines[lines.length - 1] = { ...before, x2 };
    } else lines.push({ x1, x2, width });
  }
  return lines;
}
