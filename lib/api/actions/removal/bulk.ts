import * as z from "zod";
import {
  AppError,
  BULK_ITEMS_MAX,
  DEFAULT_STATUSES,
  type EmergencyOffer,
  emergencyOfferSchema,
  endpoint,
  HOLDER_ITEMS_MAX,
  type Input,
  LOCK_STATUSES,
  listBulkCaveats,
  mayChange,
  refusedField,
} from "@/lib/contract";
import { withLinkedSignal } from "@/lib/engine/core";
import { fingerprintOfBytes } from "@/lib/engine/redis";
import { maskSessions } from "@/lib/locks";
import { type Master, toKeySample } from "@/lib/masters";
import type { ActionContext } from "../context";
import {
  dryRunSchema,
  expirySchema,
  fingerprintSchema,
  isLockSchema,
  keyNameSchema,
  oldKeysOnlySchema,
  reasonSchema,
} from "../input";
import { type ActionName, type Done, recorded } from "../record";
import { activeHolderSchema } from "./active-holder";
import type { NodeResult, Warning } from "./answer";
import { offerEmergencyCommand } from "./emergency";
import { forceExpireAnswerSchema, forceExpireHold } from "./force-expire";
import { holdIdSchema } from "./hold-id";
import { readLatestForceExpires } from "./key-ages";
import { readNode } from "./read-nodes";
import { mayHaveChanged } from "./report";
import type { RemovalRequest } from "./request";
import { revokeAnswerSchema, revokeHold } from "./revoke";

// One action on a list of locks, each by the token that the operator saw. A refusal of one lock does not stop the others.

/** Locks that are changed at the same time, and so share their readings. More would make those older. */
const PARALLEL_MAX = 16;

/** Room for `BULK_ITEMS_MAX` locks with names of 1,024 bytes, and for `HOLDER_ITEMS_MAX` with names of 100 bytes. */
const BYTES_MAX = 2 * 1024 * 1024;

const bodySchema = z
  .strictObject({
    items: z
      .array(
        z
          .strictObject({
            resource: keyNameSchema,
            fingerprint: fingerprintSchema,
            expiry: expirySchema,
            holdId: holdIdSchema,
            isLock: isLockSchema,
            oldKeysOnly: oldKeysOnlySchema,
          })
          .meta({ title: "BulkItem" }),
      )
      .min(1, "at least one lock is required")
      .max(HOLDER_ITEMS_MAX)
      .describe("The locks to act on: at most 500, or 5,000 if all have the same value and it names their holder."),
    reason: reasonSchema,
    dryRun: dryRunSchema,
    statuses: z
      .union([z.array(z.enum(LOCK_STATUSES).meta({ title: "LockStatus" })), z.literal("any")])
      .optional()
      .describe(
        "A lock that has none of these statuses when its turn comes is refused with `status_changed`. " +
          "The default is `stuck`. `any` also takes a token that does not hold its lock.",
      ),
    skipConnected: z
      .boolean()
      .optional()
      .describe(
        "Refuses a lock with `status_changed` if a dry run would mark it `mayBeConnected` when its turn comes. " +
          "The default is true, unless `statuses` is `any`.",
      ),
    includeClosed: z
      .boolean()
      .optional()
      .describe("Exempts a lock from `skipConnected` if its holder's connection has closed."),
    stop: z
      .boolean()
      .optional()
      .describe(
        "Stops the running action that the same user began on this console with the same items. " +
          "That action's response says what was done.",
      ),
  })
  .meta({ title: "BulkRequest" });
export type BulkBody = z.output<typeof bodySchema>;
type BulkInput = Pick<Input<unknown, unknown, BulkBody>, "body" | "signal">;

const doubtSchema = z
  .object({
    doubt: z.enum(["no_preview", "active_holder", "may_be_data", "working"]).describe("What the request must add."),
    activeHolder: activeHolderSchema.optional().describe("Only with `active_holder`."),
  })
  .meta({ title: "RemovalDoubt" });

interface BulkItem<Answer> {
  readonly resource: string;
  readonly answer: Answer | null;
  readonly error: {
    readonly code: string;
    readonly message: string;
    readonly details?: EmergencyOffer | z.infer<typeof doubtSchema>;
  } | null;
}

interface Changed {
  readonly outcome: string;
  readonly nodes: readonly NodeResult[];
  readonly warnings?: readonly Warning[] | undefined;
}

/** An action on one lock. */
interface Verb<Answer> {
  readonly action: ActionName;
  readonly answer: z.ZodType<Answer>;
  readonly act: (context: ActionContext, lock: RemovalRequest) => Promise<Done<Answer>>;
}

/** What an endpoint needs that does the same to many locks. */
function forEach<Answer extends Changed>(verb: Verb<Answer>) {
  const itemSchema = z.strictObject({
    resource: z.string(),
    answer: verb.answer
      .nullable()
      .describe("Result for this lock; null if there is an `error` other than `not_recorded`."),
    error: z
      .strictObject({
        code: z
          .string()
          .describe(
            "Stable error code, such as `lock_changed`. After `not_recorded`, the action was done: do not repeat it.",
          ),
        message: z.string(),
        details: z
          .union([emergencyOfferSchema, doubtSchema])
          .optional()
          .describe("How to force-expire the lock while the audit log is unavailable, or what the request lacks."),
      })
      .meta({ title: "BulkItemError" })
      .nullable()
      .describe("Why there is no `answer` for this lock, or why it is not recorded; otherwise null."),
  });
  return {
    role: "operator",
    changes: { each: true, names: ({ body }: BulkInput) => body.items.map(({ resource }) => resource) },
    body: bodySchema,
    bodyBytesMax: BYTES_MAX,
    /** A single fingerprint means the lock that is named `bulk`. */
    isFor: (body: unknown) =>
      !(typeof body === "object" && body !== null && "fingerprint" in body && !("items" in body)),
    answer: z.strictObject({
      items: z
        .array(itemSchema)
        .describe(
          "One result per lock, in request order. " +
            "Status 200 does not mean success: check each `error` and `answer.outcome`.",
        ),
    }),
    run: (input: BulkInput, context: ActionContext) => actOnEach(input, context, verb),
  } as const;
}

export const bulkForceExpire = endpoint("POST /locks/bulk/force-expire", {
  summary: "Force-expire a list of locks",
  ...forEach({ action: "lock.force_expired", answer: forceExpireAnswerSchema, act: forceExpireHold }),
});

export const bulkRevoke = endpoint("POST /locks/bulk/revoke", {
  summary: "Revoke a list of locks",
  ...forEach({ action: "lock.revoked", answer: revokeAnswerSchema, act: revokeHold }),
});

/** Running requests, each with the ID by which `stop` finds it. Several can have the same ID. */
const underWay = new Map<
  AbortController,
  { readonly id: string; readonly masters: ActionContext["cluster"]["masters"] }
>();

/**
 * Acts on each lock that the person may change. The others are refused one by one, as locks of clients that must not be touched are: the selection of a
 * page often has both.
 */
async function actOnEach<Answer extends Changed>(
  { body, signal }: BulkInput,
  context: ActionContext,
  verb: Verb<Answer>,
): Promise<{ items: BulkItem<Answer>[] }> {
  const items = body.items.filter(({ resource }) => mayChange(context.caller.person, resource));
  const { actor } = context.caller;
  const { masters } = context.cluster;
  const locks = body.items.map(({ resource, fingerprint }) => `${fingerprint} ${resource}`).sort();
  const id = JSON.stringify([actor, verb.action, locks]);
  if (body.stop === true) {
    for (const [controller, running] of underWay) {
      // Another cluster can have the same locks.
      if (running.id === id && running.masters === masters) controller.abort();
    }
    return { items: [] };
  }
  checkSize(body.items, context);
  // Each lock keeps the reason, and could not recognize the session ID of another in it.
  const reason = items.length > 1 ? maskSessions(body.reason, items) : body.reason;
  const stopped = new AbortController();
  underWay.set(stopped, { id, masters });
  const done = await withLinkedSignal([signal, stopped.signal], (acting) =>
    actOnPermitted({ body: { ...body, items, reason }, signal: acting }, context, verb),
  ).finally(() => underWay.delete(stopped));
  const error = { code: "forbidden", message: "You do not have permission to change this lock." };
  const results = new Map(items.map((item, index) => [item, done.items[index]]));
  return { items: body.items.map((item) => results.get(item) ?? { resource: item.resource, answer: null, error }) };
}

/** The locks of one holder are one decision, however many they are. A constant such as `1` says nothing about the holder. */
function checkSize(items: BulkBody["items"], { cluster: { inventory } }: ActionContext): void {
  if (items.length <= BULK_ITEMS_MAX) return;
  const isOneValue = items.every(({ fingerprint }) => fingerprint === items[0]?.fingerprint);
  if (isOneValue && items.some(({ resource, fingerprint }) => inventory.names.hasNamedHolder(resource, fingerprint)))
    return;
  const rule = `at most ${BULK_ITEMS_MAX} locks, unless all have the same value and it names their holder`;
  throw refusedField("body", "items", items.length, rule);
}

/** The record gets one intent and one outcome with all locks in it. */
async function actOnPermitted<Answer extends Changed>(
  { body, signal }: BulkInput,
  context: ActionContext,
  { action, act }: Verb<Answer>,
): Promise<{ items: BulkItem<Answer>[] }> {
  const { items, reason, dryRun, includeClosed, skipConnected = body.statuses !== "any" } = body;
  const statuses = body.statuses === "any" ? undefined : (body.statuses ?? DEFAULT_STATUSES);
  const failures: unknown[] = [];
  let applied: BulkItem<Answer>[] = [];
  const notes: Record<string, unknown>[] = [];
  const run = async (): Promise<BulkItem<Answer>[]> => {
    const results: BulkItem<Answer>[] = [];
    // A holder may have recovered since the last poll.
    if (statuses !== undefined && !dryRun) await context.cluster.inventory.clients.decide(() => false);
    const latest =
      dryRun || items.some(({ oldKeysOnly }) => oldKeysOnly) ? await readLatestForceExpires(context) : null;
    const options = { reason, dryRun, statuses, skipConnected, includeClosed };
    // When the client is gone, the action was stopped, or the console stops, no further lock is begun.
    while (results.length < items.length && !signal.aborted && !context.console.stopping.aborted) {
      const next = items.slice(results.length, results.length + PARALLEL_MAX);
      const done = await Promise.all(
        next.map((item) =>
          actOnOne((lock) => act(context, lock), { ...item, ...options, forceExpires: latest?.get(item.resource) }),
        ),
      );
      results.push(...done.map(({ result }) => (body.statuses === undefined ? explainDefault(result) : result)));
      notes.push(...done.map(({ note }) => note));
      failures.push(...done.flatMap(({ failure }) => failure ?? []));
    }
    const why = context.console.stopping.aborted ? "The console is shutting down." : "The action was stopped.";
    const error = { code: "stopping", message: `${why} This lock was not changed.` };
    const rest = items.slice(results.length).map(({ resource }) => ({ resource, answer: null, error }));
    return [...results, ...rest];
  };
  // Thrown only when the outcome is in the record, which says what was done.
  const checked = (results: BulkItem<Answer>[]) => {
    if (failures.length > 0) throw failures[0];
    return { items: results };
  };
  if (dryRun) return checked(await run());
  const resources = items.map(({ resource }) => resource);
  const intent = {
    action,
    target: resources[0] ?? "",
    reason,
    details: { resources, items: items.map(({ holdId: _, ...item }) => item) },
  };
  try {
    const results = await recorded(context, intent, async () => {
      const endWatch = watchServers(context);
      const done = await run();
      const check = await endWatch();
      applied = await Promise.all(
        done.map(async (item, index) => ({ ...item, answer: item.answer && (await check(item.answer, items[index])) })),
      );
      const caveats = listBulkCaveats(applied);
      const noted = notes.map((note, index) => ({ ...note, outcome: applied[index]?.answer?.outcome ?? note.outcome }));
      const details = { resources, ...(caveats.length > 0 && { failover: caveats.join(" ") }), items: noted };
      return { answer: applied, outcome: outcomeOf(applied), details };
    });
    return checked(results);
  } catch (cause) {
    // Clients expect an answer for each lock.
    if (!AppError.is(cause) || !["record_unavailable", "not_recorded"].includes(cause.code)) throw cause;
    const { code, message } = cause;
    if (code === "not_recorded")
      return { items: applied.map((item) => ({ ...item, error: item.error ?? { code, message } })) };
    return {
      items: items.map((item) => {
        const refusal =
          action === "lock.force_expired" && !item.oldKeysOnly
            ? offerEmergencyCommand(cause, context, { ...item, reason })
            : { message };
        return { resource: item.resource, answer: null, error: { code, ...refusal } };
      }),
    };
  }
}

function explainDefault<Answer>(item: BulkItem<Answer>): BulkItem<Answer> {
  if (item.error?.code !== "status_changed") return item;
  const next = "By default, only stuck locks without a connected holder are. To include others, send `statuses`.";
  return { ...item, error: { ...item.error, message: `${item.error.message} ${next}` } };
}

const KEY_BACK: Warning = { kind: "key_back", text: "The key has the removed value again." };

/**
 * A failover or restart can undo changes that a node has confirmed. Call this before the first change.
 *
 * @returns call it after the last change, for a function that checks one answer against the replaced or lost nodes
 */
function watchServers(context: ActionContext) {
  const { masters, inventory, layouts, wallClock } = context.cluster;
  const since = wallClock();
  const runIds = new Map(masters.map((master) => [master.id, master.status().runId]));
  const findReplacement = (master: Master) => {
    const { state, runId } = master.status();
    // Sentinels promote a replica seconds before they stop the old primary, which confirms changes until then.
    const groups = inventory.servers.assess().filter((each) => each.master === master);
    const promoted = groups.flatMap(({ group }) => group.servers).find(({ role }) => role === "second_primary");
    const isFailover = inventory.serverEvents
      .list()
      .some(({ kind, nodes, until }) => kind === "failover" && nodes.includes(master.id) && until >= since);
    if (!isFailover && !promoted && state !== "down" && runId === runIds.get(master.id)) return [];
    const what = isFailover || promoted ? "failed over" : "may have failed over or restarted";
    const text = `Node ${master.id} ${what} during this action, which can undo its changes. Check which locks are back.`;
    return { master, promoted: promoted?.address, warning: { kind: "failover", text } satisfies Warning };
  };
  const readFingerprint = async (resource: string, master: Master, promoted?: string): Promise<string | null> => {
    const other = promoted === undefined ? null : await master.replication?.readKey(promoted, resource);
    const key = other?.key ?? (await readNode(context, master, resource)).key;
    const sample = key && toKeySample(key, wallClock());
    const owner = sample && (layouts.identify(sample)?.owner ?? sample.value);
    return owner === null ? null : fingerprintOfBytes(owner);
  };
  return async () => {
    await inventory.servers.refresh(false, true);
    const replaced = masters.flatMap(findReplacement);
    return async <Answer extends Changed>(answer: Answer, lock?: BulkBody["items"][number]): Promise<Answer> => {
      const own = replaced.filter(({ master }) =>
        answer.nodes.some((each) => each.node === master.id && mayHaveChanged(each)),
      );
      if (lock === undefined || own.length === 0) return answer;
      const found = await Promise.all(
        own.map(({ master, promoted }) => readFingerprint(lock.resource, master, promoted)),
      );
      const warnings = [...(answer.warnings ?? []), ...own.map(({ warning }) => warning)];
      if (!found.includes(lock.fingerprint)) return { ...answer, warnings };
      return { ...answer, outcome: "partial", warnings: [...warnings, KEY_BACK] };
    };
  };
}

async function actOnOne<Answer extends Changed>(
  act: (lock: RemovalRequest) => Promise<Done<Answer>>,
  lock: RemovalRequest,
) {
  const { resource, fingerprint } = lock;
  try {
    const { answer, outcome, details } = await act(lock);
    // Without the times, which would make the entry of a large selection several times as long.
    const nodes = answer.nodes.map(({ node, result, isRefused, isKept, isReplyLost }) => ({
      node,
      result,
      ...(isRefused && { isRefused }),
      ...(isKept && { isKept }),
      ...(isReplyLost && { isReplyLost }),
    }));
    return { result: { resource, answer, error: null }, note: { ...details, resource, outcome, nodes } };
  } catch (error) {
    const isRefused = AppError.is(error) && error.code !== "internal";
    const { code, message } = isRefused ? error : { code: "internal", message: "The action failed." };
    const details = isRefused ? doubtSchema.safeParse(error.details).data : undefined;
    return {
      result: { resource, answer: null, error: { code, message, details } },
      note: { resource, fingerprint, outcome: isRefused ? `refused: ${code}` : "failed" },
      failure: isRefused ? undefined : error,
    };
  }
}

/** The outcome that all locks share, `none` when none was changed, else `partial`. */
function outcomeOf(results: readonly BulkItem<Changed>[]): string {
  const outcomes = new Set(results.map(({ answer }) => answer?.outcome ?? "none"));
  const [only = "none"] = outcomes;
  return outcomes.size <= 1 ? only : "partial";
}
