// Prints the rows of a trace as they arrive. A terminal cannot change a printed row, so what is known of it only at
// the end follows in a line of its own: its repeats, a conclusion, or another effect. A client's later refusals count as
// repeats of its first, and a script's calls are printed once for each effect.

import { isDeepStrictEqual } from "node:util";
import {
  alignCells,
  type CommandList,
  describeOmittedCommands,
  describeStartValue,
  formatTraceTime,
  measureTraceCells,
  type RunningTraceRows,
  TRACE_HEADER,
  type TraceCommand,
  type TraceValue,
  toTraceCells,
} from "@/lib/contract";
import type { Output } from "../command";
import { plain } from "./text";

const ROWS_MAX = 1000;

/** @param all the values of the same command */
type ValueFilter = (value: TraceValue, all: readonly TraceValue[]) => boolean;

export class TracePrinter {
  readonly #output: Pick<Output, "print">;
  readonly #mayPrint: ValueFilter;
  readonly #isOneOfSeveral: boolean;
  readonly #printed = new Map<string, TraceCommand>();
  readonly #scripts = new Set<string>();
  #widths: readonly number[] = [];
  #hasStartValue = false;

  /** @param mayPrint a value that it rejects stays a letter @param isOneOfSeveral the node is one of several masters */
  constructor(output: Pick<Output, "print">, mayPrint: ValueFilter, isOneOfSeveral = false) {
    this.#isOneOfSeveral = isOneOfSeveral;
    this.#output = output;
    this.#mayPrint = mayPrint;
  }

  /** Prints the new rows of a running trace. */
  add(trace: RunningTraceRows): void {
    this.#printStartValue(trace);
    const fresh = [...mergeRefusals(indexRows(trace))].filter(([id]) => !this.#printed.has(id));
    const rows = fresh.slice(0, ROWS_MAX - this.#printed.size).map(([id, row]) => {
      const first = { ...row, count: 1, argumentsVary: false };
      this.#printed.set(id, first);
      return first;
    });
    this.#printRows(rows, trace.startedAt);
  }

  /** Prints what the result has beyond the printed rows. */
  finish(trace: RunningTraceRows): void {
    const { startedAt, omittedCommands } = trace;
    const rows = mergeRefusals(indexRows(trace));
    const isFull = this.#printed.size >= ROWS_MAX;
    this.#printStartValue(trace);
    if (isFull) this.#print("Of the later rows, only those of a conclusion are listed.");
    else if (omittedCommands > 0) this.#print(describeOmittedCommands(omittedCommands));
    const rest = [...rows].filter(([id, { conclusion }]) => !this.#printed.has(id) && (!isFull || conclusion));
    this.#printRows(
      rest.map(([, row]) => row),
      startedAt,
    );
    const updates = [...this.#printed].flatMap(([id, printed]) => {
      const row = rows.get(id);
      // A full list also loses rows by dropping them.
      if (row === undefined && omittedCommands > 0) return [];
      const update = describeUpdate(printed, row, startedAt, this.#isOneOfSeveral);
      const label = [formatTraceTime(printed.at, startedAt), printed.name ?? [], printed.command].flat().join(" ");
      return update === null ? [] : `${label}: ${update}`;
    });
    for (const line of updates.length === 0 ? [] : ["", ...updates]) this.#print(line);
  }

  /** A row as it may be printed. A script's commands stay only the first time. */
  hideValues(row: TraceCommand): TraceCommand {
    const values = [row, ...row.inner].flatMap(({ args }) => args.filter((each) => typeof each !== "string"));
    const hide = <Call extends TraceCommand["inner"][number]>(call: Call): Call => ({
      ...call,
      args: call.args.map((each) => (typeof each === "string" ? each : this.#conceal(each, values))),
    });
    return { ...hide(row), inner: this.#selectInner(row).map(hide) };
  }

  #printStartValue({ valueAtStart }: CommandList): void {
    if (valueAtStart === null || this.#hasStartValue) return;
    this.#hasStartValue = true;
    this.#print(describeStartValue(this.#conceal(valueAtStart, [valueAtStart])));
  }

  #printRows(rows: readonly TraceCommand[], startedAt: number): void {
    if (rows.length === 0) return;
    const cells = [
      ...(this.#widths.length === 0 ? [TRACE_HEADER] : []),
      ...rows.flatMap((row) => toTraceCells(this.hideValues(row), startedAt, this.#isOneOfSeveral)),
    ];
    this.#widths = measureTraceCells(cells).map((width, column) => Math.max(width, this.#widths[column] ?? 0));
    for (const line of alignCells(cells, this.#widths)) this.#print(line);
  }

  #selectInner({ effect, inner, conclusion }: TraceCommand): TraceCommand["inner"] {
    const script = [effect, ...inner.map(({ command }) => command)].join();
    const isNew = !this.#scripts.has(script);
    this.#scripts.add(script);
    return isNew || conclusion !== undefined || inner.some(({ isInvalid }) => isInvalid) ? inner : [];
  }

  #conceal(value: TraceValue, all: readonly TraceValue[]): TraceValue {
    const { letter, bytes } = value;
    return this.#mayPrint(value, all) ? value : { letter, bytes };
  }

  #print(line: string): void {
    this.#output.print(plain(line));
  }
}

/** The rows by an ID that stays the same throughout a trace. */
function indexRows({ commands }: CommandList): Map<string, TraceCommand> {
  const rows = new Map<string, TraceCommand>();
  const counts = new Map<string, number>();
  for (const row of commands) {
    // A pipeline sends several commands in one millisecond.
    const kind = `${row.at} ${row.address} ${row.command}`;
    const count = (counts.get(kind) ?? 0) + 1;
    counts.set(kind, count);
    rows.set(`${kind} ${count}`, row);
  }
  return rows;
}

/** Adds the later refusals of a connection to its first, also those after the holder has changed. */
function mergeRefusals(rows: ReadonlyMap<string, TraceCommand>): Map<string, TraceCommand> {
  const merged = new Map<string, TraceCommand>();
  const firstIds = new Map<string, string>();
  for (const [id, row] of rows) {
    const kind = row.effect === "refused" && row.conclusion === undefined ? `${row.address} ${row.command}` : id;
    const firstId = firstIds.getOrInsert(kind, id);
    const first = merged.get(firstId);
    const argumentsVary = first?.argumentsVary || row.argumentsVary || !isDeepStrictEqual(first?.args, row.args);
    merged.set(firstId, first ? { ...first, count: first.count + row.count, until: row.until, argumentsVary } : row);
  }
  return merged;
}

/** Null if the printed row is still complete and correct. @param row as in the result, unless it has merged with another */
function describeUpdate(
  printed: TraceCommand,
  row: TraceCommand | undefined,
  startedAt: number,
  isOneOfSeveral: boolean,
): string | null {
  if (row === undefined) return "correction: it only repeated an earlier row";
  const effect = toTraceCells(row, startedAt, isOneOfSeveral)[0]?.at(-1);
  if (row.effect !== printed.effect) return `correction: ${effect || "no known effect"}`;
  return row.count > 1 || row.conclusion !== undefined ? (effect ?? null) : null;
}
