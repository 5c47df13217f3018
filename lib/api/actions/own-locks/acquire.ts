import * as z from "zod";
import { AppError, endpoint, formatDuration, type Input, LOCK_IDS, lockIdsOf } from "@/lib/contract";
import { type AcquireOutcome, type Lock, quorumOf, type RedlockEngine, withLinkedSignal } from "@/lib/engine/core";
import { fingerprintOf, systemClock } from "@/lib/engine/redis";
import { readTopology } from "@/lib/locks";
import type { Master } from "@/lib/masters";
import type { ActionContext } from "../context";
import { checkResources, checkTtl, resourcesSchema, ttlMsSchema } from "../input";
import { type Done, recorded } from "../record";
import { keepAlive } from "./keep-alive";
import { acquirePatiently } from "./patient-acquire";
import { release } from "./release";
import { chooseEngine, skipNodesSchema } from "./skip-nodes";
import { type Vote, voteSchema, votesOf } from "./votes";

const WAIT_MS_MAX = 60_000;
const NOTE_MAX = 500;
const KEEP_ALIVE_MS_MAX = 7 * 24 * 60 * 60 * 1000;

const bodySchema = z
  .strictObject({
    resources: resourcesSchema
      .min(1, "at least one resource is required")
      .describe("Names of the resources to lock, all or none."),
    ttlMs: ttlMsSchema,
    waitMs: z
      .number()
      .int()
      .min(0)
      .max(WAIT_MS_MAX)
      .default(0)
      .describe("How long to keep trying (ms); 0 does not wait for a holder."),
    keepAlive: z.boolean().default(false),
    keepAliveForMs: z
      .number()
      .int()
      .min(1000)
      .max(KEEP_ALIVE_MS_MAX)
      .optional()
      .describe(
        "With `keepAlive`: how long to extend the lock at most (ms). " +
          "If omitted, until it is released or the console stops.",
      ),
    fencing: z
      .boolean()
      .default(false)
      .describe("Adds a fencing token: a number that increases with each lock, for resources that check it."),
    note: z
      .string()
      .trim()
      .max(NOTE_MAX)
      .optional()
      .describe("Why the lock is taken, shown with the lock and in the audit log."),
    skipNodes: skipNodesSchema,
  })
  .meta({ title: "AcquireRequest" });
export type AcquireBody = z.infer<typeof bodySchema>;

export const acquireAnswerSchema = z
  .strictObject({
    outcome: z
      .enum(["acquired", "not_acquired"])
      .describe("Status 200 does not mean success. The caller holds the lock only if this is `acquired`."),
    lock: z
      .strictObject({
        ...LOCK_IDS,
        resources: z.array(z.string()),
        token: z.string().describe("Secret that proves ownership. Keep it to extend or release the lock."),
        fingerprint: z.string(),
        validityMs: z
          .number()
          .describe("Time left for which the caller may rely on the lock, as of the response (ms)."),
        keepAlive: z.boolean(),
        fencingToken: z
          .number()
          .int()
          .nullable()
          .describe("A number that increases with each acquire; null unless `fencing` was requested."),
      })
      .meta({ title: "AcquiredLock" })
      .nullable()
      .describe("The acquired lock; null if it was not acquired."),
    attempts: z
      .number()
      .int()
      .nonnegative()
      .describe("Number of attempts; 0 if the caller disconnected before the first."),
    reason: z.string().nullable().describe("Why the lock was not acquired; null if it was."),
    votes: z.array(voteSchema),
  })
  .meta({ title: "AcquireResult" });
export type AcquireAnswer = z.infer<typeof acquireAnswerSchema>;

const GONE_REASON = "The client disconnected before the response was sent.";
const STOPPING_REASON = "The console is shutting down. The lock was not acquired.";

/**
 * Acquires one lock over one or several resources. When the client closes its connection, waiting ends, and a lock that was acquired
 * in the meantime is released, since no other client has its token.
 */
export const acquire = endpoint("POST /locks", {
  summary: "Acquire a lock; a refusal is a normal response",
  role: "operator",
  changes: { names: ({ body }) => body.resources },
  body: bodySchema,
  answer: acquireAnswerSchema,
  async run(input, context: ActionContext) {
    const { body, signal } = input;
    const { note = null, ...details } = body;
    checkTtl(context, details.ttlMs);
    checkResources(details.resources);
    const engine = chooseEngine(context.cluster, body.skipNodes);
    const target = details.resources[0] ?? "";
    const skipped = body.skipNodes?.length ? `Presentation without ${body.skipNodes.join(", ")}` : undefined;
    const intent = { action: "lock.acquired", target, reason: note ?? skipped, details } as const;
    let acquired: Lock | null = null;
    const answer = await recorded(context, intent, async () => {
      const outcome = await tryAcquire(context, engine, body, signal);
      if (outcome.kind === "acquired") acquired = outcome.lock;
      const votes = votesOf(await outcome.settled());
      const done =
        outcome.kind === "acquired" && !signal.aborted
          ? keepLock(context, engine, body, outcome.lock, votes)
          : await refusal(context, body, outcome, votes);
      await context.cluster.inventory.refresh(details.resources);
      return { ...done, details: { ...details, ...done.details } };
    }).catch(async (error: unknown) => {
      if (acquired === null) throw error;
      await releaseUndelivered(context, input, acquired);
      if (!AppError.is(error) || error.code !== "not_recorded") throw error;
      const why = (error.cause as Error).message;
      const message = `The lock was acquired, then released because the audit log entry failed. ${why}`;
      throw new AppError("record_unavailable", message, { cause: error });
    });
    if (answer.lock === null) return answer;
    // Read again, since the slowest node, the list and the record took time. The client may also have closed its connection.
    const lock = context.cluster.holdings.find(answer.lock.token, target);
    if (!signal.aborted) {
      return { ...answer, lock: { ...answer.lock, validityMs: Math.floor(lock?.remaining() ?? 0) } };
    }
    if (lock !== null) await releaseUndelivered(context, input, lock);
    return { ...answer, outcome: "not_acquired" as const, lock: null, reason: GONE_REASON };
  },
});

function tryAcquire(
  { console: { stopping } }: ActionContext,
  engine: RedlockEngine,
  body: AcquireBody,
  signal: AbortSignal,
) {
  const { resources, ttlMs, waitMs, fencing } = body;
  // The caller has the token, so without keep-alive the lock is meant to outlive this process.
  const intent = body.keepAlive ? undefined : "expire";
  return withLinkedSignal(waitMs === 0 ? [signal] : [signal, stopping], (waiting) =>
    acquirePatiently(engine, resources, ttlMs, {
      waitMs,
      fencing,
      intent,
      label: body.note || undefined,
      signal: waiting,
    }),
  );
}

/** Releases a lock whose client will not get its token. */
async function releaseUndelivered(context: ActionContext, input: Input, lock: Lock): Promise<void> {
  const [resource = "", ...resources] = lock.resources;
  try {
    await release.run({ ...input, params: { resource }, query: {}, body: { token: lock.token, resources } }, context);
  } catch (error) {
    // The release cannot be recorded. It is done anyway, since the lock would block all clients until it expires.
    await lock.release();
    context.cluster.onAuditFailure(error);
  } finally {
    context.cluster.holdings.remove(lock.token);
  }
}

function keepLock(
  context: ActionContext,
  engine: RedlockEngine,
  body: AcquireBody,
  lock: Lock,
  votes: Vote[],
): Done<AcquireAnswer> {
  const { holdings } = context.cluster;
  const { token, fencingToken } = lock;
  const plan = { engine, clock: systemClock, ttlMs: body.ttlMs, forMs: body.keepAliveForMs };
  const kept = body.keepAlive ? keepAlive(context, lock, plan) : null;
  holdings.add(lock, { engine, masters: context.cluster.masters, note: body.note ?? null, keepAlive: kept });
  const fingerprint = fingerprintOf(token);
  const shown = {
    ...lockIdsOf(lock.resources[0] ?? ""),
    resources: [...lock.resources],
    token,
    fingerprint,
    validityMs: Math.floor(lock.remaining()),
    keepAlive: body.keepAlive,
    fencingToken,
  };
  return {
    outcome: "acquired",
    details: { fingerprint, fencingToken, votes },
    answer: { outcome: "acquired", lock: shown, attempts: lock.attempts, reason: null, votes },
  };
}

async function refusal(
  context: ActionContext,
  { waitMs }: AcquireBody,
  outcome: AcquireOutcome<Lock>,
  votes: Vote[],
): Promise<Done<AcquireAnswer>> {
  // Acquired after the client closed its connection.
  if (outcome.kind === "acquired") await outcome.lock.release();
  const kind = outcome.kind === "acquired" ? "aborted" : outcome.refusal;
  const { masters, guard } = context.cluster;
  const setupReason = kind === "quorum_unreachable" || kind === "deadline" ? explainReplicas(masters) : null;
  const reason =
    kind === "aborted" && context.console.stopping.aborted
      ? STOPPING_REASON
      : (setupReason ?? reasonOf(kind, votes, { waitMs, n: masters.length, hasFullGuard: guard.isFull }));
  return {
    outcome: `not_acquired: ${kind}`,
    details: { votes },
    answer: { outcome: "not_acquired", lock: null, attempts: outcome.attempts, reason, votes },
  };
}

/** Why no acquire can succeed with these nodes; null unless they are one server with replicas. */
function explainReplicas(masters: readonly Master[]): string | null {
  const { singleServer } = readTopology(masters);
  const server = masters.find(({ id }) => id === singleServer);
  if (server === undefined) return null;
  const { replica, wrongServer } = server.status();
  // Its vote gives the cause.
  if (wrongServer) return null;
  if (!replica && masters.length === 1) return null;
  const primary = replica ? replica.primary : server.address;
  const cause = replica
    ? "A replica cannot grant locks"
    : "The console cannot acquire while a primary is listed with its replicas or under a second address";
  return `${cause}. List only the primary${primary === null ? "" : `, ${primary},`} in REDLOCK_NODES.`;
}

/** One sentence for the client. */
export function reasonOf(
  kind: Extract<AcquireOutcome<Lock>, { readonly kind: "not_acquired" }>["refusal"],
  votes: readonly Vote[],
  { waitMs, n, hasFullGuard }: { readonly waitMs: number; readonly n: number; readonly hasFullGuard: boolean },
): string {
  const quorum = quorumOf(n);
  const able = votes.filter(({ vote }) => vote === "granted" || vote === "refused").length;
  const refused = votes.filter(({ vote }) => vote === "refused");
  const keys = refused.map(({ holder }) => (holder ? `a token with hash ${holder}` : "a non-lock key"));
  const holders = [...new Set(keys)].join(" and ");
  const quarantined = votes.filter(({ vote }) => vote === "quarantined").length;
  const barred = hasFullGuard ? "in quarantine" : "that may have lost keys";
  const hint = quarantineHint(votes, hasFullGuard);
  switch (kind) {
    case "held_by_other":
      if (n === 1) return `Blocked by ${holders}.`;
      return `Blocked by ${holders} on ${refused.length} of ${n} nodes${quarantined === 0 ? "" : `, with ${quarantined} more ${barred}`}; quorum is ${quorum}.`;
    case "quorum_unreachable":
      if (n === 1) return `The node could not grant the lock.${hint}`;
      return `No quorum: ${able} of ${n} nodes could vote, ${quorum} needed.${hint}`;
    case "too_late":
      return `${n === 1 ? "The node" : "A quorum"} granted the lock, but no validity was left. Use a longer TTL.`;
    case "deadline":
      if (n === 1 && refused.length === 0) return `Not granted within ${formatDuration(waitMs)}.${hint}`;
      return refused.length === 0
        ? `No quorum within ${formatDuration(waitMs)}: ${able} of ${n} nodes could vote, ${quorum} needed.${hint}`
        : `Still held by ${holders} after ${formatDuration(waitMs)}.`;
    case "aborted":
      return GONE_REASON;
    default:
      return kind satisfies never;
  }
}

/** What to do about nodes in quarantine; empty when there are none. */
function quarantineHint(votes: readonly Vote[], hasFullGuard: boolean): string {
  const left = votes.flatMap((vote) => (vote.vote === "quarantined" ? [vote.remainingMs ?? 0] : []));
  if (left.length === 0) return "";
  const format = (ms: number): string => formatDuration(Math.ceil(ms / 1000) * 1000);
  if (!hasFullGuard) return ` Holders may still reclaim their locks. Try again in ${format(Math.max(...left))}.`;
  const those = left.length === 1 ? "1 node is" : `${left.length} nodes are`;
  return ` ${those} quarantined for another ${format(Math.min(...left))}. Wait or, if you are sure that no lock is held, select "End quarantine" on the Nodes page or run the bootstrap command.`;
}
