import {
  formatTraceCommands,
  type LockDetail,
  lockWord,
  NO_COMMANDS,
  type RefusedKeys,
  readableKey,
  resourceIdOf,
  summarizeConnection,
  TRACE_COST,
  TRACE_MS_DEFAULT,
  TRACE_MS_MAX,
  type Trace,
} from "@/lib/contract";
import { formatClient } from "../client-text";
import { type Command, EXIT, UsageError } from "../command";
import { readAllKeys } from "../observation";
import { formatName, resourceOf } from "../resource";
import { durationOf, plain, table, time } from "../text";
import { isConfirmed } from "./remove-hold";

const CLIENTS_SHOWN = 3;

export const trace: Command = {
  takes: "[NAME]",
  summary:
    "Use MONITOR on one node to list the commands sent to a lock. Without NAME, list the keys that applications fail to acquire.",
  options: {
    duration: { type: "string", takes: "TIME", help: "how long to trace (default: 5s, or one renewal; at most 30s)" },
    node: { type: "string", takes: "NODE", help: "without NAME, the node to trace (default: the first that responds)" },
    "until-holder": {
      type: "boolean",
      help: "with NAME: stop once a renewal or an acquire shows the holder's connection (at most 30s)",
    },
    value: { type: "boolean", help: "with NAME: also print the key's values, where show --value is allowed" },
    yes: { type: "boolean", help: "skip the confirmation" },
  },
  async run({ words, values, output, signal }, session) {
    const resource = words.length === 0 ? null : resourceOf(words[0]);
    if (resource !== null && values.node !== undefined) throw new UsageError("--node applies only without NAME.");
    const untilHolder = values["until-holder"] === true;
    if (untilHolder && resource === null) throw new UsageError("--until-holder needs a NAME.");
    const showValues = values.value === true;
    if (showValues && resource === null) throw new UsageError("--value needs a NAME.");
    const { traceMs = TRACE_MS_DEFAULT } = resource === null ? {} : await session.readLock(resource);
    const durationMs = durationOf("duration", values.duration, untilHolder ? TRACE_MS_MAX : traceMs);
    if (resource === null) session.check("POST /trace", []);
    else session.check("POST /locks/{id}/trace", [resource]);
    output.note(TRACE_COST);
    const { warnings } = await session.call("GET /trace", { signal });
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
    const node = typeof values.node === "string" ? values.node : undefined;
    const answer = await (resource === null
      ? session.call("POST /trace", { body: { durationMs, node }, signal })
      : session.call("POST /locks/{id}/trace", {
          params: { id: resourceIdOf(resource) },
          body: { durationMs, untilHolder, ...(showValues && { showValues }) },
          signal,
        }));
    const lock = untilHolder && resource !== null ? await session.readLock(resource) : null;
    const connection = lock === null ? undefined : (lock.holder?.connection ?? null);
    output.answer({ ...answer, connection }, () => {
      for (const line of "refused" in answer ? formatRefused(answer) : formatTrace(answer)) output.print(line);
      if (lock !== null) output.print(plain(describeFinding(lock)));
    });
    if ((await session.readCluster()).n > 1) output.note(`Traced node: ${answer.node}`);
    for (const note of answer.notes) if (!warnings.includes(note)) output.note(plain(note));
    if (resource !== null && "clients" in answer && answer.clients.length === 0 && durationMs < TRACE_MS_MAX) {
      const words = ["trace", lockWord(resource), "--duration", time(TRACE_MS_MAX), ...(showValues ? ["--value"] : [])];
      output.note(`For the longest trace, run: ${session.formatCommand(words)}`);
    }
    if (lock !== null) return connection || lock.holder?.client ? EXIT.done : EXIT.unknown;
    return answer.endedBy === "duration" ? EXIT.done : EXIT.unknown;
  },
};

function describeFinding({ holder, verdict }: LockDetail): string {
  if (holder?.client) return `Held by ${formatClient(holder.client)}`;
  if (holder?.connection) return `Holder: ${summarizeConnection(holder.connection)}`;
  return verdict === "free"
    ? "The lock is free now."
    : "The holder's connection is still unknown. That does not mean that the holder has stopped.";
}

function formatTrace(trace: Trace): readonly string[] {
  // An older console's answer has no commands.
  const rows = Object.hasOwn(trace, "commands")
    ? formatTraceCommands(trace, trace.startedAt)
    : ["This console is too old to list commands. Upgrade it, or connect directly with --nodes."];
  if (rows.length === 0) return [NO_COMMANDS];
  return [
    ...rows.map(plain),
    "",
    ...formatClients(trace),
    ...trace.conclusions.flatMap(({ text }) => ["", `Conclusion: ${plain(text)}`]),
  ];
}

function formatClients({ clients }: Trace): readonly string[] {
  const rows = clients.map(({ address, name, role, commands }) => [address, name || "-", role, `${commands}`]);
  return table([["ADDRESS", "NAME", "ROLE", "COMMANDS"], ...rows]);
}

function formatRefused({ refused }: RefusedKeys): readonly string[] {
  const rows = refused.map(({ resource, field, attempts, isConfirmed, clients }) => {
    const named = clients.slice(0, CLIENTS_SHOWN).map(({ address, name }) => (name ? `${address} (${name})` : address));
    return [
      formatName(resource),
      field === null ? (isConfirmed ? "confirmed lock" : "may not be a lock") : `field ${readableKey(field)}`,
      `${attempts}`,
      [...named, ...(clients.length > named.length ? [`${clients.length - named.length} more`] : [])].join(", "),
    ];
  });
  return [
    ...table([["KEY", "KIND", "ATTEMPTS", "CLIENTS"], ...rows]),
    ...refused.flatMap(({ field, fieldAdvice }) =>
      field !== null && fieldAdvice ? `${readableKey(field)}: ${plain(fieldAdvice)}` : [],
    ),
    ...refused.flatMap(({ resource, conclusions }) =>
      conclusions.map(({ text }) => `${formatName(resource)}: ${plain(text)}`),
    ),
  ];
}
