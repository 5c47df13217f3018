// Runs MONITOR on the first node that permits it, or on all masters at once.

import { AppError, joinWithAnd, TRACE_BYTES_MAX } from "@/lib/contract";
import { waitAtMost } from "@/lib/engine/core";
import { type Inventory, readTopology } from "@/lib/locks";
import type { KeyReading, Master, TraceAnswer, TraceProgress } from "@/lib/masters";

const EARLY_END = {
  byte_limit: "The trace ended early, because the node sent more than a trace can take. Clients may be missing.",
  cancelled: "The trace was stopped early. Clients may be missing.",
  connection_lost:
    "The trace is incomplete: the server stopped responding or closed the connection, as it does after a very large write or if the console falls behind. Commands and clients may be missing.",
};
const SHARED_LIMIT = "The nodes share the size limit, so a trace of one node (--node in a terminal) can last longer.";
const ON_REPLICA =
  "This node is a replica. Of its primary's clients, it sees only the writes that succeeded, all from the primary's address. To see those clients, connect to the primary.";

/** The nodes start together, but wait at most this long for a slow one. */
const START_WAIT_MS = 3000;

export interface Limits {
  readonly durationMs: number;
  readonly signal: AbortSignal;
  readonly isDone?: () => boolean;
  readonly keepsValues?: boolean;
  readonly acceptsMemoryRisk?: boolean | undefined;
  readonly onStart?: (master: Master, read: () => TraceProgress) => void;
}
export type Target = { readonly master: Master; readonly reading?: KeyReading };
type Answer = Extract<TraceAnswer, { kind: "traced" }>;

/** The answer of the first node that was traced. */
export interface Traced extends Answer {
  readonly node: string;
  readonly isReplica: boolean;
  /** The answer of each node that was asked. */
  readonly answers: ReadonlyMap<Master, TraceAnswer | undefined>;
}

/** The nodes that vote, without replicas and second addresses of other listed nodes. */
export function listIndependent(masters: readonly Master[]): readonly Master[] {
  const { originals } = readTopology(masters);
  return masters.filter(({ id }) => !originals.has(id));
}

/** The nodes that have the key, those with the most common content first, and then the others that respond. */
export async function readTargets(masters: readonly Master[], resource: string): Promise<Target[]> {
  const answers = await Promise.all(
    masters.map(async (master) => {
      const answer = await master.read([resource]);
      return answer.kind === "readings" ? answer.readings.map((reading) => ({ master, reading })) : [];
    }),
  );
  const withKey = answers.flat().filter(({ reading }) => reading.type !== "none");
  const content = ({ value, elements }: KeyReading): string | undefined => value ?? elements?.words[0];
  const votes = (key: KeyReading): number =>
    key.type === "none" ? 0 : withKey.filter(({ reading }) => content(reading) === content(key)).length;
  return answers.flat().sort((a, b) => votes(b.reading) - votes(a.reading));
}

/** Why MONITOR on all these nodes could slow the whole quorum, or fill its memory; null if it cannot. */
export async function findObstacle(masters: readonly Master[], signal: AbortSignal): Promise<string | null> {
  const reachable = masters.filter((master) => master.status().state !== "down");
  const reasons = await Promise.all(reachable.map((master) => master.findTraceObstacle?.(signal) ?? null));
  const reason = reasons.find((each) => each !== null);
  if (reason === undefined) return null;
  const nodes = reachable.filter((_, index) => reasons[index] === reason).map(({ id }) => id);
  return `on ${nodes.length === 1 ? "node" : "nodes"} ${joinWithAnd(nodes)}, ${reason}`;
}

/** One warning for the nodes with the same first risk. */
export function describeRisks(
  nodes: readonly { readonly node: string; readonly risks: readonly string[] }[],
): string[] {
  const byRisk = Map.groupBy(
    nodes.filter(({ risks }) => risks.length > 0).toSorted((a, b) => a.node.localeCompare(b.node, "en")),
    ({ risks }) => risks[0],
  );
  return Array.from(
    byRisk,
    ([risk, alike]) =>
      `Warning: on node ${alike.map(({ node }) => node).join(", ")}, ${risk}. If the console stalls during a trace, the server may evict locks or refuse writes.`,
  );
}

/**
 * A replica is the last resort, since it is sent only the writes that succeeded.
 *
 * @param areAllTraced otherwise only the first node that permits it is traced
 * @throws AppError quorum_unreachable, trace_unavailable
 */
export async function traceNodes(
  targets: readonly Target[],
  areAllTraced: boolean,
  { onStart, ...limits }: Limits,
  inventory: Inventory,
): Promise<Traced> {
  if (targets.length === 0) throw new AppError("quorum_unreachable", "Trace failed: no node could be read.");
  const isReplica = ({ master }: Target): boolean => Boolean(master.status().replica);
  const sorted = targets.toSorted((a, b) => Number(isReplica(a)) - Number(isReplica(b)));
  const answers = new Map<Master, TraceAnswer | undefined>();
  const received = { bytes: 0 };
  const whenAllReady = createBarrier(sorted.length, inventory);
  const start = async ({ master, reading }: Target): Promise<void> => {
    const listen = (server: string) => inventory.tracing.listen(master.id, server);
    const whenReady = async (): Promise<void> => (areAllTraced ? whenAllReady(master) : undefined);
    const request = { ...limits, reading, received, listen, whenReady, maxBytes: TRACE_BYTES_MAX };
    answers.set(master, await master.trace?.({ ...request, onStart: (read) => onStart?.(master, read) }));
    // A node that failed early must not keep the others waiting.
    void whenReady();
  };
  if (areAllTraced) await Promise.all(sorted.map(start));
  for (const target of sorted) {
    const { master } = target;
    if (!areAllTraced) await start(target);
    const result = answers.get(master);
    if (result?.kind !== "traced") continue;
    const { endedBy } = result;
    const notes = [
      ...(endedBy === "duration" ? [] : [EARLY_END[endedBy]]),
      ...(endedBy === "byte_limit" && areAllTraced ? [SHARED_LIMIT] : []),
      ...(isReplica(target) ? [ON_REPLICA] : []),
      ...(areAllTraced ? [] : listShortages(answers)),
      ...describeRisks(
        [...answers].map(([{ id }, each]) => ({ node: id, risks: each?.kind === "traced" ? each.risks : [] })),
      ),
      ...result.notes,
    ];
    return { ...result, node: master.id, isReplica: isReplica(target), notes, answers };
  }
  const refusals = Array.from(answers, ([{ id }, answer]) => `node ${id}: ${describeFailure(answer)}`).join("; ");
  if (listShortages(answers).length > 0)
    throw new AppError(
      "trace_unavailable",
      `The trace was not started, because it could evict locks (${refusals}). To trace anyway, select "Accept the memory risk", add --accept-memory-risk, or send acceptMemoryRisk.`,
    );
  if ([...answers.values()].every((answer) => answer?.kind === "unanswered"))
    throw new AppError("trace_unavailable", `MONITOR did not start (${refusals}). Try again.`);
  throw new AppError(
    "trace_unavailable",
    `MONITOR is unavailable (${refusals}). A trace needs the ACL permissions +monitor +client|list. Some proxies and managed services do not support it.`,
  );
}

function listShortages(answers: Traced["answers"]): string[] {
  return [...answers].flatMap(([{ id }, answer]) =>
    answer?.kind === "short_of_memory" ? `Node ${id} was not traced: ${answer.reason}.` : [],
  );
}

/** @returns a function that resolves when this many nodes have called it, or else after `START_WAIT_MS` */
function createBarrier(count: number, { clock }: Inventory): (master: Master) => Promise<void> {
  const ready = new Set<Master>();
  const { promise: opened, resolve: open } = Promise.withResolvers<void>();
  let waiting: Promise<void> | undefined;
  return (master) => {
    if (ready.add(master).size === count) open();
    waiting ??= waitAtMost(clock, START_WAIT_MS, opened);
    return waiting;
  };
}

/** For a trace of all nodes: one note for each that was not traced throughout. */
export function listNodeNotes(masters: readonly Master[], { answers }: Traced): string[] {
  return masters.flatMap((master) => {
    const answer = answers.get(master);
    if (!answers.has(master)) return `Node ${master.id} was not traced: it could not be read.`;
    if (answer?.kind !== "traced") return `Node ${master.id} was not traced: ${describeFailure(answer)}.`;
    if (answer.endedBy === "connection_lost")
      return `Node ${master.id} was traced only in part: it stopped responding, restarted or closed the connection.`;
    return answer.endedBy === "byte_limit"
      ? `Node ${master.id} was traced only until the trace reached its size limit.`
      : [];
  });
}

function describeFailure(answer: TraceAnswer | undefined): string {
  return answer !== undefined && "reason" in answer ? answer.reason : "not supported";
}
