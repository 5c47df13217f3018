// The commands of a trace as text, for the page, its Copy button and the command line.

import { countOf } from "../../helpers/words";
import type { CommandList, TraceCommand, TraceValue } from "../../schemas/holders/trace-commands";

const EFFECTS: Readonly<Record<NonNullable<TraceCommand["effect"]>, string>> = {
  acquired: "acquired",
  refused: "refused",
  renewed: "renewed",
  deleted: "deleted",
  created: "created",
  overwrote: "overwrote",
  set_ttl: "set the TTL",
  removed_ttl: "removed the TTL",
  shortened_ttl: "shortened the TTL",
  mismatch: "did not match",
  no_key: "no key",
  unknown: "unknown",
  invalid: "invalid",
};

/** A longer cell does not widen its column. */
const COLUMN_WIDTH_MAX = 100;

export function formatTraceTime(at: number, startedAt: number): string {
  return `+${(Math.max(0, at - startedAt) / 1000).toFixed(3)}s`;
}

export function describeTraceValue({ letter, bytes, text, isCut }: TraceValue): string {
  const label = `${letter}, ${bytes === null ? "large" : countOf(bytes, "byte")}`;
  return text ? `${label}: ${text}${isCut ? "…" : ""}` : label;
}

export function describeTraceEffect(row: TraceCommand, startedAt: number): string {
  const { effect, previousLetter, count, until, argumentsVary } = row;
  return [
    effect !== null && `${EFFECTS[effect]} ${previousLetter ?? ""}`.trim(),
    count > 1 && `${countOf(count, "time")} until ${formatTraceTime(until, startedAt)}`,
    argumentsVary && "arguments vary",
  ]
    .filter(Boolean)
    .join(", ");
}

export function describeOmittedCommands(count: number): string {
  return `The list is limited to 1,000 rows, and leaves out ${countOf(count, "earlier command")}.`;
}

/** A table with aligned columns; no lines without commands. */
export function formatTraceCommands(list: CommandList, startedAt: number): string[] {
  const { commands, omittedCommands, valueAtStart } = list;
  if (commands.length === 0) return [];
  const rows = [
    ["TIME", "CLIENT", "COMMAND", "EFFECT (INFERRED)"],
    ...commands.flatMap((row) => [
      [
        formatTraceTime(row.at, startedAt),
        `${row.name ?? ""} ${row.address}`.trim(),
        formatCall(row) + (row.isInTransaction ? " (in MULTI)" : ""),
        describeTraceEffect(row, startedAt) + (row.conclusion === undefined ? "" : " (see conclusion)"),
      ],
      ...row.inner.map((call) => ["", "", `  ${formatCall(call)}`, call.isInvalid ? EFFECTS.invalid : ""]),
      ...(row.hasMoreInner ? [["", "", "  …"]] : []),
    ]),
  ];
  const widths = [0, 1, 2].map((column) =>
    rows.reduce((width, row) => Math.max(width, Math.min(COLUMN_WIDTH_MAX, row[column]?.length ?? 0)), 0),
  );
  return [
    ...(valueAtStart === null ? [] : [`Value before the trace: <${describeTraceValue(valueAtStart)}>`]),
    ...(omittedCommands === 0 ? [] : [describeOmittedCommands(omittedCommands)]),
    ...rows.map((row) =>
      row
        .map((cell, column) => cell.padEnd(widths[column] ?? 0))
        .join("  ")
        .trimEnd(),
    ),
  ];
}

function formatCall({ command, args }: TraceCommand["inner"][number]): string {
  return [command, ...args.map((each) => (typeof each === "string" ? each : `<${describeTraceValue(each)}>`))].join(
    " ",
  );
}
