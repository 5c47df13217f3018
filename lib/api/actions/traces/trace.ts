import { setImmediate as yieldTurn } from "node:timers/promises";
import * as z from "zod";
import {
  ALL_KEYS,
  AppError,
  type CommandList,
  type Conclusion,
  clusterFor,
  describeOneNodeTrace,
  endpoint,
  listRising,
  lockIdsOf,
  maySeeFinding,
  maySeeKey,
  type RefusedKeys,
  refusedKeysSchema,
  type StoredConclusion,
  TRACE_MS_DEFAULT,
  TRACE_MS_MAX,
  type Trace,
  toConclusion,
  traceSchema,
} from "@/lib/contract";
import { withLinkedSignal } from "@/lib/engine/core";
import { concealName, findHarm } from "@/lib/locks";
import { findShard, type Master, type TracedKey } from "@/lib/masters";
import { adviseOnField } from "@/lib/masters/layouts";
import {
  concealFinding,
  type Finding,
  findLastKey,
  listConclusions,
  listFindings,
  type TraceFacts,
  toAnswer,
} from "@/lib/trace";
import type { ActionContext } from "../context";
import { lockParamsSchema } from "../input";
import { checkValueAccess, nameForAuditLog } from "../queries/key-value";
import { recorded } from "../record";
import { joinNodes, toJoinedTrace } from "./joined-trace";
import { asRunningTrace } from "./running-trace";
import { type Letters, toCommandList } from "./trace-commands";
import { conclude, interpretKey, isLock, markOutdated } from "./trace-conclusions";
import { mayRefuse, toFinding } from "./trace-findings";
import {
  describeRisks,
  findObstacle,
  type Limits,
  listIndependent,
  listNodeNotes,
  readTargets,
  type Target,
  type Traced,
  traceNodes,
} from "./trace-nodes";

const NONE_REFUSED =
  "The trace recognized no repeated refusal. It misses a client that gets an error, uses another database, waits on a channel or a queue, retries less often, or locks with a counter such as INCR.";
const REFUSED_MAX = 50;
const SIMILAR_KEYS_MAX = 5;

const durationSchema = z.number().int().min(1).max(TRACE_MS_MAX);
const memoryRiskSchema = z
  .boolean()
  .optional()
  .describe("Also traces a node that is short of memory, where the trace could evict locks.");

/** The nodes to trace, in order of preference. @param notes why the others are not traced */
type Plan = { readonly targets: readonly Target[]; readonly areAllTraced: boolean; readonly notes?: readonly string[] };
type Concluded = Omit<Traced, "keys"> & {
  readonly keys: readonly JudgedKey[];
  readonly startedAt: number;
  readonly conclusions: readonly StoredConclusion[];
  readonly letters: Letters;
  /** Why nodes were not traced. */
  readonly nodeNotes: readonly string[];
  /** The result of a lock's trace, without values. */
  readonly described?: ReturnType<typeof describeKey> | null;
};
type JudgedKey = TracedKey & { readonly facts: TraceFacts; readonly found: readonly Finding[] };

export const trace = endpoint("POST /locks/{id}/trace", {
  summary: "Use MONITOR to list the commands that applications send to a lock",
  role: "admin",
  changes: { names: ({ params }) => [params.resource] },
  errors: ["not_found", "trace_busy", "trace_unavailable", "quorum_unreachable"],
  params: lockParamsSchema,
  body: z.strictObject({
    durationMs: durationSchema
      .optional()
      .describe("How long to trace (ms); by default long enough for the next renewal."),
    untilHolder: z
      .boolean()
      .optional()
      .describe(
        "The trace ends as soon as the holder's connection is known, and by default takes up to the longest duration.",
      ),
    node: z.string().min(1).optional().describe("ID of the one node to trace; by default one that has the key."),
    allNodes: z
      .enum(["if_safe", "always"])
      .optional()
      .describe(
        "Traces every master, unless `node` is given. With `if_safe`, only one is traced if a master is busy, or a trace could fill its memory. `always` implies `acceptMemoryRisk`.",
      ),
    acceptMemoryRisk: memoryRiskSchema,
    showValues: z
      .boolean()
      .optional()
      .describe("This answer includes the key's values. It is allowed and audited like `POST /locks/{id}/value`."),
  }),
  answer: traceSchema,
  async run({ params: { resource }, body, signal }, context: ActionContext): Promise<Trace> {
    const { inventory, masters } = context.cluster;
    const durationMs = body.durationMs ?? (body.untilHolder ? TRACE_MS_MAX : inventory.lookup.suggestTraceMs(resource));
    const isDone = (): boolean => body.untilHolder === true && inventory.lookup.findConnection(resource) !== null;
    const keepsValues = body.showValues === true;
    const acceptsMemoryRisk = body.acceptMemoryRisk === true || body.allNodes === "always";
    const run = (): Promise<Concluded> =>
      runTrace(context, { resource, durationMs, signal, isDone, keepsValues, acceptsMemoryRisk }, () =>
        planTrace(masters, resource, body, signal),
      );
    const traced = await (keepsValues ? asValueReading(resource, context, run) : run());
    const { node, endedBy, startedAt, otherTraffic } = traced;
    const [key] = traced.keys as [JudgedKey];
    const described = (keepsValues ? null : traced.described) ?? describeKey(context, traced, key, keepsValues);
    return {
      server: findShard(masters.find(({ id }) => id === node)?.status(), resource)?.address,
      steps: toSteps(key, startedAt),
      ...described,
      ...(otherTraffic && {
        otherTraffic: {
          commands: otherTraffic.commands,
          similarKeys: otherTraffic.similarKeys
            .filter((name) => maySeeKey(context.caller.person, name))
            .slice(0, SIMILAR_KEYS_MAX),
          hasKey: key.reading && key.reading.type !== "none",
        },
      }),
      conclusions: selectConclusions(traced, resource),
      ...{ clients: toClients(key), node, startedAt, durationMs: traced.durationMs, endedBy },
      rising: findRising(context),
    };
  },
});

export const traceRefused = endpoint("POST /trace", {
  summary: "Use MONITOR to find the keys that applications keep failing to acquire",
  role: "admin",
  errors: ["not_found", "trace_busy", "trace_unavailable", "quorum_unreachable"],
  body: z.strictObject({
    durationMs: durationSchema.default(TRACE_MS_DEFAULT).describe("How long to trace (ms)."),
    node: z.string().min(1).optional().describe("ID of the node to trace; by default the first that responds."),
    acceptMemoryRisk: memoryRiskSchema,
  }),
  answer: refusedKeysSchema,
  async run({ body, signal }, context: ActionContext): Promise<RefusedKeys> {
    const { inventory, masters } = context.cluster;
    const chosen = selectNode(masters, body.node);
    const targets = chosen.filter((master) => master.status().state !== "down").map((master) => ({ master }));
    const request = { resource: null, durationMs: body.durationMs, signal, acceptsMemoryRisk: body.acceptMemoryRisk };
    const traced = await runTrace(context, request, async () => ({ targets, areAllTraced: false }));
    const { keys, node, durationMs, endedBy, notes } = traced;
    const locks = await inventory.lookup.readLocks(keys.map(({ resource }) => resource));
    const confirmed = inventory.names.selectConfirmed([...locks.values()]);
    const refused = keys.map((key) => ({
      ...{ ...lockIdsOf(key.resource), resource: key.resource, field: key.field, attempts: key.refused.count },
      fieldAdvice: key.field === null ? undefined : adviseOnField(key.resource, key.field),
      isConfirmed: confirmed.has(key.resource),
      hasSameHolder: key.hasSameHolder,
      conclusions: selectConclusions(traced, key.resource),
      clients: key.clients.flatMap(({ address, name, refused: { count } }) =>
        count === 0 ? [] : { address, name, attempts: count },
      ),
    }));
    const others = masters.length > 1 ? [`A client that locks on one server shows only if that is node ${node}.`] : [];
    return {
      refused,
      node,
      durationMs,
      endedBy,
      rising: findRising(context),
      notes: [
        ...notes,
        ...(keys.length > 0 || traced.missesScripts || traced.isReplica ? [] : [NONE_REFUSED]),
        ...others,
      ],
    };
  },
});

export const checkTrace = endpoint("GET /trace", {
  summary: "Check whether a trace could fill a node's memory",
  role: "admin",
  readsPermittedNames: true,
  answer: z.strictObject({
    warnings: z.array(z.string()).describe("Warnings about nodes whose memory a trace could fill."),
    nodes: z.array(z.string()).describe("The independent masters, which a trace with `allNodes` covers."),
    downNodes: z.array(z.string()).describe("Those of `nodes` that are down, and cannot be traced."),
    obstacle: z.string().nullable().describe("Why `if_safe` would trace only one of several; null if it traces all."),
  }),
  async run({ signal }, { cluster }: ActionContext) {
    const independent = listIndependent(cluster.masters);
    const obstacle = independent.length > 1 ? findObstacle(independent, signal) : null;
    const reachable = cluster.masters.filter((master) => master.status().state !== "down");
    const found = await Promise.all(
      reachable.map(async (master) => ({ node: master.id, risks: (await master.listTraceRisks?.()) ?? [] })),
    );
    return {
      warnings: describeRisks(found),
      nodes: independent.map(({ id }) => id),
      downNodes: independent.filter((master) => !reachable.includes(master)).map(({ id }) => id),
      obstacle: await obstacle,
    };
  },
});

/** Of all nodes, since an application may be rejected by another one than was traced. */
function findRising({ cluster, caller }: ActionContext): Trace["rising"] {
  const rising = listRising(clusterFor(caller.person, cluster.status()).nodes);
  return rising.length === 0 ? undefined : rising;
}

/** Checks and records a trace whose answer has values. */
function asValueReading(resource: string, context: ActionContext, run: () => Promise<Concluded>): Promise<Concluded> {
  checkValueAccess(resource, context);
  const intent = { action: "lock.value_read", target: nameForAuditLog(resource, context), details: {} } as const;
  return recorded(context, intent, async () => {
    const answer = await run();
    // Values may have been turned off during the trace.
    checkValueAccess(resource, context);
    return { answer, outcome: "read", details: {} };
  });
}

/** Runs and records a trace. Its findings reach every console through the audit log. @param resource null = every key that is refused */
async function runTrace(
  context: ActionContext,
  { resource, ...limits }: Limits & { readonly resource: string | null },
  makePlan: () => Promise<Plan>,
): Promise<Concluded> {
  const { inventory, layouts, masters, wallClock } = context.cluster;
  const target = resource === null ? ALL_KEYS : nameForAuditLog(resource, context);
  const intent = { action: "lock.traced", target, details: { durationMs: limits.durationMs } } as const;
  const { traced, findings, harm } = await asRunningTrace(context, resource, (running) =>
    recorded(context, intent, async () => {
      const onStart: Limits["onStart"] = (master, read) => {
        running.progress.set(master, { startedAt: Math.round(wallClock()), read });
      };
      // A direct command does not know the engine's clients yet, whose names the table shows.
      const readClients = () => inventory.clients.readIndexes().then(() => inventory.clients.catchUp());
      const plan = await makePlan();
      const clientsRead = resource !== null && context.caller.isDirect === true ? readClients() : null;
      const all = await withLinkedSignal([limits.signal, context.console.stopping, running.stop.signal], (signal) =>
        traceNodes(plan.targets, plan.areAllTraced, { ...limits, signal, onStart }, inventory),
      );
      await clientsRead;
      const progress = [...running.progress].find(([{ id }]) => id === all.node)?.[1];
      const startedAt = progress?.startedAt ?? Math.round(wallClock() - all.elapsedMs);
      const nodeNotes = plan.areAllTraced ? listNodeNotes(listIndependent(masters), all) : (plan.notes ?? []);
      const refused = all.keys.filter((key) => key.refused.count > 1 && mayRefuse(key, layouts));
      refused.sort((a, b) => b.refused.count - a.refused.count);
      const selected = resource === null ? refused.slice(0, REFUSED_MAX) : all.keys;
      const { node, endedBy } = all;
      const isComplete = resource === null && endedBy === "duration";
      const earlier = isComplete ? inventory.traces.listBlocking(node, all.durationMs) : [];
      const givenUp = earlier.filter((finding) => !all.keys.some((key) => key.resource === finding.resource));
      const locks = await inventory.lookup.readLocks([...selected, ...givenUp].map((each) => each.resource));
      const keys: JudgedKey[] = [];
      for (const key of selected) {
        const lock = locks.get(key.resource);
        const seen = [...all.answers].flatMap(([master, answer]) =>
          answer?.kind === "traced"
            ? [[master, (master.id === node ? key : answer.keys[0])?.seen ?? null] as const]
            : [],
        );
        // On a busy lock, the join, the findings and the table are each slow, so other requests run between them.
        await yieldTurn();
        const joined = joinNodes(context.cluster, { ...key, isLock: isLock(key.resource, lock) }, new Map(seen));
        await yieldTurn();
        const totals = interpretKey(key, lock, layouts);
        const facts = { ...joined, node, totals, durationMs: all.durationMs };
        // A replica sees only the writes that succeeded, all from its primary's address.
        const isShown = (found: Finding): boolean =>
          maySeeFinding(context.caller.person, found) && !(all.isReplica && found.level === "remark");
        keys.push({ ...totals, facts, found: listFindings(facts).filter(isShown) });
      }
      const findings = [
        ...keys
          .filter((key) => !endsWithFailedAttempt(key))
          .flatMap((key) => toFinding(key, locks.get(key.resource), all.durationMs, context.cluster) ?? []),
        ...givenUp.map((finding) => ({ ...finding, waiters: 0, waitedMs: 0, isBlocking: false })),
      ].filter((finding) => locks.get(finding.resource)?.holder?.fingerprint === finding.fingerprint);
      const conclusions = keys.flatMap((key) => [
        ...conclude(key.resource, key.found, startedAt, all.durationMs),
        ...markOutdated(inventory.conclusions.listLatest(key.resource, startedAt), key),
      ]);
      // Viewers can read the audit log, so it gets no addresses, and no names of keys that may not be locks.
      const isPublic = (each: { readonly resource: string; readonly confirms?: boolean }): boolean =>
        target === resource || each.confirms === true || locks.get(each.resource)?.certainty === "confirmed";
      const connections = new Set(keys.flatMap(({ clients }) => clients.map(({ address }) => address))).size;
      const finding = keys[0] && findHarm(keys[0].facts, keys[0].found);
      // A replica shows no failed command, so it disproves nothing.
      const isProven = finding === null ? !all.isReplica : finding !== undefined;
      const harm = resource !== null &&
        isProven && { resource, at: startedAt + all.durationMs, finding: finding ?? null };
      const storedHarm = harm && { ...harm, finding: harm.finding && concealFinding(harm.finding) };
      const details = {
        node,
        endedBy,
        durationMs: all.durationMs,
        connections,
        findings: findings.flatMap((each) =>
          isPublic(each) ? each : resource === null ? [] : { ...each, resource: target },
        ),
        conclusions: conclusions.map((each) => (isPublic(each) ? each : concealName(each))),
        ...(storedHarm && { harm: isPublic(storedHarm) ? storedHarm : concealName(storedHarm) }),
      };
      const outcome = endedBy === "cancelled" ? "cancelled" : "traced";
      return {
        answer: {
          traced: { ...all, keys, startedAt, conclusions, letters: running.letters, nodeNotes },
          findings,
          harm,
        },
        outcome,
        details,
      };
    }),
  );
  await yieldTurn();
  const described = resource === null ? null : describeKey(context, traced, traced.keys[0] as JudgedKey, false);
  inventory.conclusions.add(traced.conclusions);
  if (harm) inventory.harms.add(harm);
  const run = { at: traced.startedAt + traced.durationMs, durationMs: traced.durationMs };
  for (const key of traced.keys)
    inventory.conclusions.runs.set(key.resource, {
      ...run,
      steps: toSteps(key, traced.startedAt),
      commandList: described,
    });
  for (const finding of findings) {
    const key = traced.keys.find((each) => each.resource === finding.resource);
    inventory.record.noteTrace({
      ...finding,
      node: traced.node,
      durationMs: traced.durationMs,
      clients: key ? toClients(key) : [],
    });
  }
  await inventory.refresh(findings.map((finding) => finding.resource));
  return { ...traced, described };
}

function describeKey(
  { cluster }: ActionContext,
  { startedAt, letters, notes, nodeNotes }: Concluded,
  key: JudgedKey,
  showsValues: boolean,
): CommandList & Required<Pick<Trace, "joined" | "answer">> {
  const { resource, facts, found } = key;
  return {
    ...toCommandList({ ...key, conclusions: listConclusions(found) }, startedAt, showsValues, letters),
    joined: toJoinedTrace(cluster, facts, found, { resource, showsValues, letters }),
    answer: toAnswer(facts, found, [...nodeNotes, ...notes]),
  };
}

/** One node alone takes each key that it granted for a hold. */
function endsWithFailedAttempt({ facts: { join, node } }: JudgedKey): boolean {
  return findLastKey(join, node) === "failed_attempt";
}

function toClients(key: JudgedKey): Trace["clients"] {
  const holderRole = endsWithFailedAttempt(key) ? "waiter" : "holder";
  return key.clients.map(({ address, name, role, commands }) => ({
    ...{ address, name, commands },
    role: role === "holder" ? holderRole : role,
  }));
}

function toSteps({ steps, clients }: TracedKey, startedAt: number): Trace["steps"] {
  const names = new Map(clients.map(({ address, name }) => [address, name ? { name } : {}]));
  return steps.map(({ at, until, ...step }) => ({
    at: Math.round(startedAt + at),
    ...step,
    ...names.get(step.address),
    ...(until !== undefined && { until: Math.round(startedAt + until) }),
  }));
}

function selectConclusions({ conclusions }: Concluded, resource: string): Conclusion[] {
  return conclusions.filter((each) => each.resource === resource && !each.isOutdated).map(toConclusion);
}

/** @throws AppError not_found */
async function planTrace(
  masters: readonly Master[],
  resource: string,
  { node, allNodes }: { readonly node?: string | undefined; readonly allNodes?: "if_safe" | "always" | undefined },
  signal: AbortSignal,
): Promise<Plan> {
  if (node !== undefined)
    return { targets: await readTargets(selectNode(masters, node), resource), areAllTraced: false };
  const independent = listIndependent(masters);
  const wantsAll = allNodes !== undefined && independent.length > 1;
  const [targets, obstacle] = await Promise.all([
    readTargets(masters, resource),
    wantsAll && allNodes === "if_safe" ? findObstacle(independent, signal) : null,
  ]);
  if (wantsAll && obstacle === null)
    return { targets: targets.filter(({ master }) => independent.includes(master)), areAllTraced: true };
  const withKey = targets.filter(({ reading }) => reading?.type !== "none");
  const notes = obstacle === null ? [] : [describeOneNodeTrace(obstacle)];
  return { targets: withKey.length > 0 ? withKey : targets, areAllTraced: false, notes };
}

/** @throws AppError not_found */
function selectNode(masters: readonly Master[], node: string | undefined): readonly Master[] {
  const chosen = masters.filter(({ id }) => id === (node ?? id));
  if (chosen.length === 0) throw new AppError("not_found", `Unknown node: ${node}.`);
  return chosen;
}
