// `why --trace`: traces the lock that `why` has resolved, and decides whether the trace or the reading answers.

import {
  AppError,
  CONCLUSION_LABELS,
  describeTracedNodes,
  type LockDetail,
  listOtherRising,
  readTraceAnswer,
  summarizeReplicas,
  TRACE_MS_DEFAULT,
  type Trace,
} from "@/lib/contract";
import type { Arguments } from "../command";
import { formatJoinedTrace } from "../output/joined-trace";
import { describeStatus } from "../output/lock-text";
import { describeServerFindings } from "../output/servers";
import { plain, time } from "../output/text";
import { formatTraceAnswer } from "../output/trace-answer";
import { formatName } from "../resource";
import type { Session } from "../session";
import { findChangeRefusal } from "../suggestions/command-refusal";
import type { Explanation } from "./explain-lock";
import { formatRising } from "./rising";

const IN_READING = ["silent_holder", "no_refusal"];

/** The flag is the consent, but not to a risk. @returns null, after saying why, if no trace ran */
export async function traceLock(
  { id, resource, traceMs: durationMs = TRACE_MS_DEFAULT }: LockDetail,
  { output, signal }: Arguments,
  session: Session,
): Promise<Trace | null> {
  const skip = (reason: string): null => {
    output.note(plain(`The lock was not traced. ${reason}`));
    return null;
  };
  const refusal = await findChangeRefusal(session, "POST /locks/{id}/trace", [resource]);
  if (refusal !== null) return skip(refusal);
  try {
    const { warnings, nodes } = await session.call("GET /trace", { signal });
    if (warnings.length > 0) return skip(`${warnings.join(" ")} To accept that risk, run trace.`);
    output.note(`Tracing for ${time(durationMs)}.`);
    const body = { durationMs, allNodes: nodes.length > 1 ? ("if_safe" as const) : undefined };
    return await session.call("POST /locks/{id}/trace", { params: { id }, body, signal });
  } catch (error) {
    if (error instanceof AppError && !signal.aborted) return skip(error.message);
    throw error;
  }
}

/** @param read the explanation of `lock`, as it was read after the trace */
export async function explainWithTrace(
  read: Explanation,
  lock: LockDetail,
  trace: Trace,
  { values, output }: Arguments,
  session: Session,
): Promise<Explanation> {
  const isVerbose = values.verbose === true;
  const answer = readTraceAnswer(trace);
  const { level = "remark" } = answer.findings[0] ?? {};
  const { clients = [] } = trace.joined ?? {};
  // The reading describes one moment, which says little about a lock that changes hands.
  const rows = clients.flatMap((client) => client.rows);
  const acquires = rows.reduce((sum, { kind, quorums }) => sum + (kind === "attempt" ? quorums : 0), 0);
  const isInUse = acquires > 1 || (acquires > 0 && rows.some(({ kind }) => kind === "release"));
  // A lock with an issue of its own still needs its advice, unless the trace has found the harm.
  const leads = level === "harm" || ((level !== "remark" || isInUse) && lock.diagnosis.headline === null);
  const hasTable = clients.length > 0 && (leads || isVerbose);
  const errors = await formatRising(listOtherRising(trace), session);
  const print = (lines: readonly string[]): void => lines.map(plain).forEach(output.print);
  return {
    fields: { ...read.fields, trace: { ...answer, joined: trace.joined } },
    offersTrace: false,
    print(rising) {
      const replicas = summarizeReplicas(lock.servers?.groups.flatMap(({ servers }) => servers) ?? []);
      const status = `${formatName(lock.resource)}: ${describeStatus(lock)}${replicas === null ? "" : `; ${replicas}`}`;
      if (leads) print([...describeServerFindings(lock), status]);
      else read.print(rising);
      // The reading has the holder, the waiters and the conclusions already.
      const findings = answer.findings.filter(
        ({ kind }) => leads || !(kind in CONCLUSION_LABELS || IN_READING.includes(kind)),
      );
      print(formatTraceAnswer({ ...answer, findings }, isVerbose));
      if (trace.joined && hasTable) print(["", ...formatJoinedTrace(trace.joined, trace.startedAt, null)]);
      print([describeTracedNodes(trace), ...(leads ? errors : [])]);
      if (clients.length === 0 && rising.length > 0) print(["A trace does not show commands that the server rejects."]);
      else if (clients.length === 0 && lock.verdict === "free")
        print([
          `If a client is refused all the same, list the keys that it asks for: ${session.formatCommand(["trace"])}`,
        ]);
      for (const note of [...answer.warnings, ...(isVerbose ? answer.details : [])]) output.note(plain(note));
    },
  };
}
