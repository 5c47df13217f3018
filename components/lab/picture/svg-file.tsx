import { flushSync } from "react-dom";
import { createRoot } from "react-dom/client";
import type { Drawing } from "./timeline";

const MARGIN = 16;
const LINE = 20;
/** Longest line of the heading, so that it fits the width in a wide font too. */
const LETTERS_MAX = 120;

/**
 * The colours of the light theme, because the file is mostly printed or used in a white document, and those of the clients by their hue,
 * converted to sRGB.
 */
const COLOURS: Readonly<Record<string, string>> = {
  ink: "#161a21",
  mute: "#565f6c",
  line: "#dfe3e9",
  ok: "#0a6f54",
  risk: "#d97706",
  bad: "#b3261e",
  220: "#006889",
  260: "#30599d",
  300: "#664893",
  345: "#883b6a",
};

/** Breaks a line, because SVG does not. */
function broken(line: string): readonly string[] {
  const lines: string[] = [];
  for (const word of line.split(" ")) {
    const longer = `${lines.at(-1)} ${word}`;
    if (lines.length > 0 && longer.length <= LETTERS_MAX) lines[lines.length - 1] = longer;
    else lines.push(word);
  }
  return lines;
}

/**
 * A drawing as an SVG file. Colours are written in hexadecimal, because few programs except browsers support OKLCH or
 * variables.
 *
 * @param heading lines above the picture
 */
export function svgText(drawing: Drawing, heading: readonly string[]): string {
  const page = document.createElement("div");
  const root = createRoot(page);
  flushSync(() => root.render(<SvgFile drawing={drawing} heading={heading} />));
  const text = [...page.children].map((svg) => new XMLSerializer().serializeToString(svg)).join("");
  root.unmount();
  return `${text.replace(/(?:oklch\(\S+ \S+ |var\(--)(\w+)\)/g, (colour, name) => COLOURS[name] ?? colour)}\n`;
}

type Props = { readonly drawing: Drawing; readonly heading: readonly string[] };

function SvgFile({ drawing: { width, height, summary, marks }, heading }: Props) {
  const rows = heading.flatMap((line, index) =>
    broken(line).map((text) => ({ text, weight: index === 0 ? 700 : 400 })),
  );
  const top = MARGIN + LINE * rows.length + (rows.length > 0 ? MARGIN / 2 : 0);
  const size = { width: width + 2 * MARGIN, height: top + height + MARGIN };
  return (
    <svg {...size} viewBox={`0 0 ${size.width} ${size.height}`} fontFamily="sans-serif" role="img">
      <title>{summary}</title>
      <rect {...size} fill="#ffffff" />
      {rows.map(({ text, weight }, index) => (
        <text key={text} x={MARGIN} y={MARGIN + LINE * index + 12} fontSize={14} fontWeight={weight} fill="var(--ink)">
          {text}
        </text>
      ))}
      <g transform={`translate(${MARGIN} ${top})`}>{marks}</g>
    </svg>
  );
}
