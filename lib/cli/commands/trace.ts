import { setTimeout as sleep } from "node:timers/promises";
import {
  countTracedNodes,
  describeEmptyTrace,
  describeNodeCommands,
  describeOneNodeTrace,
  describeTracedNodes,
  describeTraceScope,
  hasCredentials,
  hasInvalidCommands,
  type JoinedTrace,
  type LockDetail,
  listOtherRising,
  lockWord,
  nameServer,
  type RefusedKeys,
  readableKey,
  readTraceAnswer,
  resourceIdOf,
  summarizeConnection,
  TRACE_MS_DEFAULT,
  TRACE_MS_MAX,
  type Trace,
  type TraceValue,
} from "@/lib/contract";
import { type Arguments, type Command, EXIT, UsageError } from "../command";
import { formatRising } from "../explanations/rising";
import { findSimilarKeys } from "../explanations/similar-keys";
import { NO_VALUE_OPTION, showsValueByDefault } from "../explanations/value-default";
import { formatClient } from "../output/client-text";
import { formatJoinedTrace } from "../output/joined-trace";
import { durationOf, plain, table, time } from "../output/text";
import { formatTraceAnswer } from "../output/trace-answer";
import { TracePrinter } from "../output/trace-printer";
import { formatName, resourceOf } from "../resource";
import type { Session } from "../session";
import { readAllKeys } from "../sessions/observation";
import { isConfirmed } from "./removal";

const CLIENTS_SHOWN = 3;
const REFRESH_MS = 100;
const COST = "MONITOR raises a node's CPU load, can halve its throughput, and stalls it during large writes.";

export const trace: Command = {
  takes: "[NAME]",
  summary:
    "Use MONITOR to show which clients ask which nodes for a lock, and who gets it. Without NAME, list the keys that applications fail to acquire.",
  options: {
    duration: { type: "string", takes: "TIME", help: "how long to trace (default: 5s, or one renewal; at most 30s)" },
    node: {
      type: "string",
      takes: "NODE",
      help: "trace only this node (default: all masters, or without NAME the first that responds)",
    },
    "all-nodes": { type: "boolean", help: "with NAME: trace all masters, even if one is busy or short of memory" },
    "accept-memory-risk": { type: "boolean", help: "trace a node that is short of memory, which can evict locks" },
    verbose: {
      type: "boolean",
      help: "with NAME: also print every fix, and on several masters the attempts and their commands",
    },
    "until-holder": {
      type: "boolean",
      help: "with NAME: stop once a renewal or an acquire shows the holder's connection (at most 30s)",
    },
    value: { type: "boolean", help: "with NAME: print the values of any key, where show --value is allowed" },
    ...NO_VALUE_OPTION,
    yes: { type: "boolean", help: "skip the confirmation" },
  },
  async run(given, session) {
    const { words, values, output, signal } = given;
    const resource = words.length === 0 ? null : resourceOf(words[0]);
    const node = typeof values.node === "string" ? values.node : undefined;
    const isForced = values["all-nodes"] === true;
    if (isForced && (resource === null || node !== undefined))
      throw new UsageError("--all-nodes needs a NAME, and no --node.");
    const untilHolder = values["until-holder"] === true;
    if (untilHolder && resource === null) throw new UsageError("--until-holder needs a NAME.");
    if (values.value === true && resource === null) throw new UsageError("--value needs a NAME.");
    const before = resource === null ? null : await session.readLock(resource);
    const showsShortValues = before !== null && (await showsValueByDefault(before, values, session));
    const showValues = values.value === true || showsShortValues;
    const traceMs = before?.traceMs ?? TRACE_MS_DEFAULT;
    const durationMs = durationOf("duration", values.duration, untilHolder ? TRACE_MS_MAX : traceMs);
    if (durationMs < 1 || durationMs > TRACE_MS_MAX)
      throw new UsageError(`--duration must be between 1ms and ${time(TRACE_MS_MAX)}.`);
    if (resource === null) await session.check("POST /trace", []);
    else await session.check("POST /locks/{id}/trace", [resource]);
    output.note(COST);
    const { warnings, nodes, downNodes, obstacle } = await session.call("GET /trace", { signal });
    const wantsAll = resource !== null && nodes.length > 1 && node === undefined && (isForced || !untilHolder);
    const coversAll = wantsAll && (isForced || !obstacle);
    if (coversAll) output.note(plain(describeTraceScope(nodes, downNodes)));
    else if (wantsAll && obstacle)
      output.note(plain(`${describeOneNodeTrace(obstacle)} To trace all, add --all-nodes.`));
    for (const warning of warnings) output.note(plain(warning));
    if (values.yes !== true) {
      if (!output.isTerminal) throw new UsageError("Nothing was done. Without a terminal, add --yes.");
      if (
        !(await isConfirmed(
          warnings.length > 0 ? "Start the trace anyway?" : "Start the trace?",
          session.target,
          signal,
        ))
      )
        return EXIT.refused;
    }
    // A trace names the connection only of a hold that the inventory follows.
    if (untilHolder) await readAllKeys(session, output, signal);
    output.note(`Tracing for ${untilHolder ? "up to " : ""}${time(durationMs)}.`);
    const printer = new TracePrinter(output, showsShortValues ? isShortAndHarmless : () => true, nodes.length > 1);
    const allNodes = coversAll ? (isForced ? "always" : "if_safe") : undefined;
    const risk = (values["accept-memory-risk"] === true || (isForced && !coversAll)) && { acceptMemoryRisk: true };
    const request =
      resource === null
        ? session.call("POST /trace", { body: { durationMs, node, ...risk }, signal })
        : session.call("POST /locks/{id}/trace", {
            params: { id: resourceIdOf(resource) },
            body: { durationMs, untilHolder, node, allNodes, ...risk, ...(showValues && { showValues }) },
            signal,
          });
    if (resource !== null && session.direct !== null && values.json !== true && !coversAll)
      await printUntil(request, printer, session);
    const answer = await request;
    const lock = untilHolder && resource !== null ? await session.readLock(resource) : null;
    const connection = lock === null ? undefined : (lock.holder?.connection ?? null);
    const rising = await formatRising(listOtherRising(answer), session);
    const joined = "clients" in answer && coversAll && answer.joined?.clients.length ? answer.joined : null;
    const isEmpty = "clients" in answer && answer.clients.length === 0 && !answer.commands.length && joined === null;
    // The trace has ended at once, so it says nothing about the key's use.
    const wasHolderKnown = isEmpty && Boolean(connection);
    const isVerbose = values.verbose === true;
    const { warnings: limits, details } =
      "refused" in answer ? { warnings: answer.notes, details: [] } : readTraceAnswer(answer);
    output.answer({ ...answer, connection }, () => {
      if ("refused" in answer) for (const line of formatRefused(answer)) output.print(line);
      else if (joined !== null) printJoined(answer, joined, printer, isVerbose, output);
      else if (!wasHolderKnown) printTrace(answer, printer, isVerbose, output);
      for (const line of rising) output.print(plain(line));
      if (lock !== null) output.print(plain(describeFinding(lock)));
    });
    if (joined === null && (await session.readCluster()).n > 1)
      output.note(coversAll ? describeTracedNodes(answer) : `Traced node: ${answer.node}`);
    const notes = wasHolderKnown ? [] : [...limits, ...(isVerbose || untilHolder ? details : [])];
    for (const note of notes) if (!warnings.includes(note)) output.note(plain(note));
    if (resource !== null && isEmpty && !wasHolderKnown)
      await suggestNextTrace(resource, answer, durationMs, given, session);
    if (lock !== null) return connection || lock.holder?.client ? EXIT.done : EXIT.unknown;
    return answer.endedBy === "duration" ? EXIT.done : EXIT.unknown;
  },
};

/** @param all the values of its command, in which a field's name precedes its value */
function isShortAndHarmless({ isCut }: TraceValue, all: readonly TraceValue[]): boolean {
  return !isCut && !hasCredentials(all.map(({ text = "" }) => text).join(": "));
}

/** Prints the rows of the running trace until its request has ended. */
async function printUntil(request: Promise<unknown>, printer: TracePrinter, session: Session): Promise<void> {
  const ended = Promise.allSettled([request]).then(() => true);
  while (!(await Promise.race([ended, sleep(REFRESH_MS, false)]))) {
    const { trace } = await session.call("GET /trace/running", {});
    if (trace !== null) printer.add(trace);
  }
}

/** After a trace that saw no command: the key that was probably meant, or else a longer trace. */
async function suggestNextTrace(
  resource: string,
  { otherTraffic }: Trace,
  durationMs: number,
  given: Arguments,
  session: Session,
): Promise<void> {
  const { values, output, signal } = given;
  const flags = ["no-value", "yes"].filter((flag) => values[flag] === true).map((flag) => `--${flag}`);
  const [similar] = otherTraffic?.similarKeys ?? [];
  if (similar !== undefined) {
    // `--value` was given for another key.
    output.note(`Trace the full name: ${session.formatCommand(["trace", lockWord(similar), ...flags])}`);
    return;
  }
  if (otherTraffic?.hasKey === false && session.direct !== null && values.json !== true && !signal.aborted) {
    const { lines, labeled = [] } = await findSimilarKeys(
      resource.replace(/^\*+|\*+$/g, "") || resource,
      given,
      session,
    );
    for (const line of lines) output.print(line);
    if (labeled.length > 0) return;
  }
  if (durationMs >= TRACE_MS_MAX) return;
  if (values.value === true) flags.push("--value");
  const words = ["trace", lockWord(resource), "--duration", time(TRACE_MS_MAX), ...flags];
  output.note(`For the longest trace, run: ${session.formatCommand(words)}`);
}

function describeFinding({ holder, verdict }: LockDetail): string {
  if (holder?.client) return `Held by ${formatClient(holder.client)}`;
  if (holder?.connection) return `Holder: ${summarizeConnection(holder.connection)}`;
  return verdict === "free"
    ? "The lock is free now."
    : "The holder's connection is still unknown. That does not mean that the holder has stopped.";
}

function printTrace(trace: Trace, printer: TracePrinter, isVerbose: boolean, output: Arguments["output"]): void {
  if (countTracedNodes(trace) > 1 && trace.commands.length > 0)
    output.print(plain(`${describeNodeCommands(nameServer(trace))}:`));
  printer.finish(trace);
  const answer = readTraceAnswer(trace);
  const similar = (trace.otherTraffic?.similarKeys ?? []).map((name) => `  ${formatName(name)}`);
  const roles = answer.summary === null && !isVerbose ? [] : formatRoles(trace);
  const lines =
    trace.clients.length === 0
      ? [describeEmptyTrace(trace), ...similar, ...formatTraceAnswer({ ...answer, summary: null }, isVerbose)]
      : [...formatTraceAnswer(answer, isVerbose), ...roles];
  if ((trace.clients.length > 0 || trace.commands.length > 0) && lines.length > 0) output.print("");
  for (const line of lines) output.print(plain(line));
}

function printJoined(
  trace: Trace,
  joined: JoinedTrace,
  printer: TracePrinter,
  isVerbose: boolean,
  output: Arguments["output"],
): void {
  const lines = [
    ...formatTraceAnswer(readTraceAnswer(trace), isVerbose),
    "",
    ...formatJoinedTrace(joined, trace.startedAt, isVerbose ? (command) => printer.hideValues(command) : null),
    describeTracedNodes(trace),
  ];
  for (const line of lines) output.print(plain(line));
  if (trace.commands.length === 0 || !(isVerbose || hasInvalidCommands(trace))) return;
  output.print("");
  output.print(plain(`${describeNodeCommands(nameServer(trace))}:`));
  printer.finish(trace);
}

function formatRoles({ clients, joined }: Trace): readonly string[] {
  const holder = (joined?.nodes.length ?? 1) > 1 ? "Granted here at the end" : "Holder at the end";
  return Object.entries({ holder, waiter: "Waiting" }).flatMap(([role, label]) => {
    const found = clients.filter((client) => client.role === role);
    return found.length === 0 ? [] : `${label}: ${formatClients(found)}`;
  });
}

function formatClients(clients: readonly Pick<Trace["clients"][number], "address" | "name">[]): string {
  const named = clients.slice(0, CLIENTS_SHOWN).map(({ address, name }) => (name ? `${address} (${name})` : address));
  return [...named, ...(clients.length > named.length ? [`${clients.length - named.length} more`] : [])].join(", ");
}

function formatRefused({ refused }: RefusedKeys): readonly string[] {
  const rows = refused.map(({ resource, field, attempts, isConfirmed, clients }) => [
    formatName(resource),
    field === null ? (isConfirmed ? "confirmed lock" : "may not be a lock") : `field ${readableKey(field)}`,
    `${attempts}`,
    formatClients(clients),
  ]);
  return [
    ...(rows.length === 0 ? [] : table([["KEY", "KIND", "ATTEMPTS", "CLIENTS"], ...rows])),
    ...refused.flatMap(({ field, fieldAdvice }) =>
      field !== null && fieldAdvice ? `${readableKey(field)}: ${plain(fieldAdvice)}` : [],
    ),
    ...refused.flatMap(({ resource, conclusions }) =>
      conclusions.map(({ text }) => `${formatName(resource)}: ${plain(text)}`),
    ),
  ];
}
