import * as z from "zod";
import {
  AppError,
  endpoint,
  TRACE_BYTES_MAX,
  TRACE_MS_DEFAULT,
  TRACE_MS_MAX,
  type Trace,
  traceSchema,
} from "@/lib/contract";
import type { KeyReading, Master } from "@/lib/masters";
import type { ActionContext, ConsoleServices } from "./context";
import { lockParamsSchema } from "./input";
import { recorded } from "./record";

const EARLY_END = {
  byte_limit: "The trace ended early at its byte limit, because the node is busy. Clients may be missing.",
  cancelled: "The trace was canceled. Clients may be missing.",
  connection_lost: "The trace ended early, because the connection was lost. Clients may be missing.",
};

/** Per console, not per cluster: several clusters may be databases of one server. */
const tracing = new WeakSet<ConsoleServices>();

export const trace = endpoint("POST /locks/{id}/trace", {
  summary: "Find the addresses that renew or wait for a lock, with MONITOR",
  role: "admin",
  changes: { names: ({ params }) => [params.resource] },
  errors: ["trace_busy", "trace_unavailable", "quorum_unreachable"],
  params: lockParamsSchema,
  body: z.strictObject({ durationMs: z.number().int().min(1).max(TRACE_MS_MAX).default(TRACE_MS_DEFAULT) }),
  answer: traceSchema,
  async run({ params: { resource }, body: { durationMs }, signal }, context: ActionContext) {
    if (tracing.has(context.console)) {
      throw new AppError("trace_busy", `Another trace is running. It takes at most ${TRACE_MS_MAX / 1000}s.`);
    }
    tracing.add(context.console);
    try {
      return await recorded(context, { action: "lock.traced", target: resource, details: { durationMs } }, async () => {
        const cancelled = AbortSignal.any([signal, context.console.stopping]);
        const answer = await traceLock(context.cluster.masters, resource, durationMs, cancelled);
        const { node, endedBy, clients } = answer;
        // Viewers can read the audit log, so it gets no addresses.
        const details = { node, endedBy, durationMs: answer.durationMs, connections: clients.length };
        return { answer, outcome: endedBy === "cancelled" ? "cancelled" : "traced", details };
      });
    } finally {
      tracing.delete(context.console);
    }
  },
});

async function traceLock(
  masters: readonly Master[],
  resource: string,
  durationMs: number,
  signal: AbortSignal,
): Promise<Trace> {
  const nodes = await selectNodes(masters, resource);
  if (nodes.length === 0)
    throw new AppError("quorum_unreachable", "Trace failed: the lock could not be read on any node.");
  const refusals: string[] = [];
  for (const { master, reading } of nodes) {
    const result = await master.trace?.({ reading, durationMs, maxBytes: TRACE_BYTES_MAX, signal });
    if (result?.kind === "traced") {
      const { clients, endedBy } = result;
      const notes = endedBy === "duration" ? result.notes : [EARLY_END[endedBy], ...result.notes];
      return { clients, node: master.id, durationMs: result.durationMs, endedBy, notes };
    }
    refusals.push(`node ${master.id}: ${result?.reason ?? "not supported"}`);
  }
  throw new AppError(
    "trace_unavailable",
    `MONITOR is unavailable (${refusals.join("; ")}). A trace needs the ACL permissions +monitor +client|list. Some proxies and managed services do not support it.`,
  );
}

/** The nodes that have the key, those with the most common content first. Without a key: all nodes that respond. */
async function selectNodes(
  masters: readonly Master[],
  resource: string,
): Promise<{ master: Master; reading: KeyReading }[]> {
  const answers = await Promise.all(
    masters.map(async (master) => {
      const answer = await master.read([resource]);
      return answer.kind === "readings" ? answer.readings.map((reading) => ({ master, reading })) : [];
    }),
  );
  const withKey = answers.flat().filter(({ reading }) => reading.type !== "none");
  if (withKey.length === 0) return answers.flat();
  const content = ({ value, elements }: KeyReading): string | undefined => value ?? elements?.words[0];
  const votes = (key: KeyReading): number => withKey.filter(({ reading }) => content(reading) === content(key)).length;
  return withKey.toSorted((a, b) => votes(b.reading) - votes(a.reading));
}
