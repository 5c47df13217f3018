import * as z from "zod";
import {
  AppError,
  describeClient,
  describeRefusals,
  getSelectionStatus,
  type HolderClient,
  type HolderConnection,
  hasSignsOfExit,
  holderConnectionSchema,
  LOCK_STATUS_LABELS,
  type LockDetail,
  type LockState,
  readableKey,
} from "@/lib/contract";
import { type Fault, type NodeReading, quorumOf, verdictOf } from "@/lib/engine/core";
import { fingerprintOfBytes, parseToken } from "@/lib/engine/redis";
import {
  boundValidityMs,
  type LockValue,
  processExited,
  readTopology,
  type ValueScope,
  workStopped,
} from "@/lib/locks";
import { asSighting, type ChangeAnswer, type KeyReading, type Master } from "@/lib/masters";
import {
  classifyValue,
  compareAndDelete,
  type Identity,
  isDocument,
  isHelperKey,
  NUMBER_LAYOUT_ID,
  type ReleaseRecipe,
} from "@/lib/masters/layouts";
import type { ActionContext } from "../context";
import { NO_TTL } from "./hold-decision";
import { formatExpiry } from "./hold-id";
import { ATTEMPTS_MAX, type ChosenLock, verifyHold } from "./verify-hold";

// Force-expire and revoke change only the lock that the operator saw, identified by its fingerprint and by `verifyHold`.

const READING_AGE_MS_MAX = 100;

const HELPER_REASON = "This is a lock library's helper key, not a lock. Deleting it may break that library's locks.";

const KEY_DENIED = "the console's Redis user has no permission to read this key (NOPERM)";

const warningSchema = z.strictObject({
  kind: z.enum([
    "may_not_be_lock",
    "constant_value",
    "holders_indistinguishable",
    "not_watched",
    "holder_not_notified",
    "no_ttl",
    "unchecked_release",
    "waiters_not_woken",
    "queue_blocked",
    "connection_open",
    "connection_unknown",
  ]),
  text: z.string(),
});
export type Warning = z.infer<typeof warningSchema>;

const MAY_NOT_BE_LOCK =
  "This key may not be a lock. If it is a session, credential or cache entry, this action destroys its value permanently.";

const MAY_BE_COUNTER =
  "The value is a number, and only a rule calls it a lock. If it is a semaphore, latch or counter, deleting it corrupts the count.";

const MAY_BE_VERSION =
  "Only its behavior suggests that this key is a lock. A cache's version key can be written and deleted in the same way.";
const MAY_DEDUPLICATE =
  "Only a trace suggests that this key is a lock. An idempotency key refuses a retry in the same way, and deleting it lets the duplicate run.";

const UNCHECKED_RELEASE: Warning = {
  kind: "unchecked_release",
  text: "By default, this library does not compare the token when it extends or releases a lock. The old job can therefore overwrite or delete its successor's lock.",
};

const CHECK_QUEUE = "Check that the job is no longer queued, delayed, retrying or running.";

const CONNECTION_WARNINGS: Readonly<Record<"open" | "unknown", Warning>> = {
  open: {
    kind: "connection_open",
    text: "The holder is still connected, and may be working. If it makes no progress, stop its process first.",
  },
  unknown: {
    kind: "connection_unknown",
    text: "The state of the holder's connection is unknown: treat it as connected.",
  },
};

/** Why the key may not be a lock; null if it is one. */
function findDoubt({ rule, certainty, confirmedBy, trace }: LockDetail, hasDocument: boolean): string | null {
  if (trace?.conclusions[0]?.kind === "data_key") return `A trace found data under this name. ${MAY_NOT_BE_LOCK}`;
  if (rule?.kind === "not_locks")
    return `The rule ${rule.pattern} marks matching keys as not locks. ${MAY_NOT_BE_LOCK}`;
  if (hasDocument && (confirmedBy === "rule" || confirmedBy === "configuration"))
    return `The name matches ${rule ? `the rule ${rule.pattern}` : "a configured key pattern"}, but the value looks like a document. ${MAY_NOT_BE_LOCK}`;
  return certainty === "possible" ? MAY_NOT_BE_LOCK : null;
}

const NOT_WATCHED: Warning = {
  kind: "not_watched",
  text: "The key is not watched after the preview, so only its value is compared. The value looks unique, but if its client uses it again, this action can affect a later hold.",
};

/** What the value leaves open about the hold. @param expiresAt the expiry times that are compared, if any */
function warnOfLaterHolds(
  scope: ValueScope,
  isWatched: boolean | undefined,
  expiresAt: readonly number[] | undefined,
): Warning[] {
  if (scope === "engine" || (scope !== "constant" && isWatched !== false)) return [];
  if (scope === "unique") return [NOT_WATCHED];
  if (expiresAt !== undefined && !expiresAt.includes(NO_TTL)) {
    const text =
      "The value is not a unique token, so the holder ID cannot tell holds apart. Only a comparison with a preview can, and a renewal may also count as a change.";
    return [{ kind: "constant_value", text }];
  }
  const cause = expiresAt === undefined ? "its expiry is not compared" : "the key has no TTL";
  const text =
    isWatched && expiresAt !== undefined
      ? "The value is not a unique token and the key has no TTL, so only a running console can tell this hold from a later one, by the hold ID of this preview."
      : `The console cannot tell holders apart: the value is not a unique token and ${cause}. If the lock has a new holder, this action affects that holder.`;
  return [{ kind: "holders_indistinguishable", text }];
}

/** What to verify before any action whose advice names nothing. The console never knows that a holder has stopped. */
function chooseCheck(
  client: HolderClient | null | undefined,
  connection: HolderConnection | undefined,
  { purpose }: LockDetail,
): string {
  if (purpose === "unique") return CHECK_QUEUE;
  // Such a lock outlives the process that acquired it, which may be a console or a command.
  if (purpose === "expire") return workStopped("whoever uses this lock");
  if (client?.status === "disconnected") return processExited(describeClient(client));
  if (connection?.status === "closed") return processExited("the holder's process");
  return workStopped(client ? describeClient(client) : "the holder");
}

/** One node as it was read for this action. */
export interface NodeRead {
  readonly master: Master;
  readonly reading: NodeReading;
  /** With the key's value, which must not leave lib/api/actions. */
  readonly key: KeyReading | null;
  readonly identity: Identity | null;
  /** Why it did not answer; null when it did. */
  readonly fault: Fault["kind"] | null;
}

/** One node of a seen lock. */
export interface SeenNode extends NodeRead {
  /** The node holds the lock that the operator saw. */
  readonly isSeen: boolean;
  /** The listed node that it replicates, or of which it is a second address. */
  readonly original: string | undefined;
  /** How to release the lock there. On a node that holds another one or did not answer: as on the others. */
  readonly recipe: ReleaseRecipe;
}

/** The lock that the operator saw, as all nodes have it now. */
export interface SeenLock {
  readonly resource: string;
  readonly fingerprint: string;
  /** The process that holds it, if known. */
  readonly client: HolderClient | null;
  readonly nodes: readonly SeenNode[];
  /** The nodes that decide who holds the lock: all, or one server without its replicas. */
  readonly counted: readonly SeenNode[];
  /** The key's value; null where the lock is more than one value, so that it cannot be swapped. */
  readonly swappable: Buffer | null;
  /** Its client locks on one server, not on a majority. */
  readonly isOneServer: boolean;
  /** The expiry times that a change must compare; undefined if it compares only the value. */
  readonly expiresAt: readonly number[] | undefined;
  /** Verifies the hold again on a node whose key has changed since. @returns the new `expiresAt`; null if it may be another hold */
  reverify(master: Master): Promise<SeenLock["expiresAt"] | null>;
  /** A confirmed lock whose token no other holder can have. */
  readonly hasUniqueToken: boolean;
  /** For the response, see `seenLockAnswer`. */
  readonly cautions: {
    readonly warnings: Warning[];
    readonly check: string | null;
    readonly expiry?: string;
    readonly holdId?: string;
    readonly mayRepeat?: true;
    readonly family?: string;
    readonly connection?: HolderConnection;
    readonly mayBeConnected?: true;
  };
}

const remainingMs = z.number().nonnegative();

const nodeResultSchema = z.strictObject({
  node: z.string(),
  /** With `dryRun` what would happen. unreachable: the key may still be there. */
  result: z.enum(["deleted", "revoked", "changed", "gone", "unreachable"]),
  /** When the key on this node expires, milliseconds; null = never or not known. */
  remainingMs: remainingMs.nullable(),
  reason: z.string().nullable(),
  /** With `unreachable`: the node was reached, but refuses the change, for example because of an ACL. See `reason`. */
  isRefused: z.literal(true).optional(),
});
/** What an action did, or would do, on one node. */
export type NodeResult = z.infer<typeof nodeResultSchema>;

/** Fields of the answer of every action on a seen lock. */
export const seenLockAnswer = {
  dryRun: z.boolean(),
  /** How long the old holder may still rely on the lock, at most; null = no end known. */
  oldHolderMayActForMs: remainingMs.nullable(),
  freeFromMs: remainingMs.nullable(),
  nodes: z.array(nodeResultSchema),
  warnings: z.array(warningSchema).optional(),
  /** What to verify first: `advice.check` of the lock before the action, or else whether its holder has stopped. */
  check: z.string().nullable().optional(),
  /** Identifies the holder of a lock without a unique token. Send it with the action that follows a dry run. */
  expiry: z.string().optional(),
  /** Identifies the hold that a dry run saw. Send it with the action. */
  holdId: z.string().optional(),
  /** A later hold may have the same value. */
  mayRepeat: z.literal(true).optional(),
  /** The lock's family. Only in a dry run. */
  family: z.string().optional(),
  /** The holder's connection before the action, if a trace has shown it. */
  connection: holderConnectionSchema.optional(),
  /** *Identify holders* is on, and the holder may be running: only a closed connection with a missed renewal counts against that. An action on all matches counts such holds apart. */
  mayBeConnected: z.literal(true).optional(),
};

/**
 * Reads a resource on all nodes and finds the lock that the operator saw.
 *
 * @param allowsNumber accepts a number that a rule calls a lock, and no layout a counter
 * @throws AppError lock_changed when no node holds it any more, quorum_unreachable when too few answered to know,
 *   layout_refused when this client's locks must not be touched from outside, status_changed
 */
export async function readSeenLock(
  context: ActionContext,
  chosen: ChosenLock,
  allowsNumber = false,
): Promise<SeenLock> {
  const { resource, fingerprint } = chosen;
  const [first, detail] = await Promise.all([
    readNodes(context, resource).then((nodes) => ({ nodes, at: performance.now() })),
    context.cluster.inventory.lookup.detail(resource, undefined, undefined, context.caller.person),
  ]);
  // Asking clients for their status can take seconds, and a renewal in that time would extend the holder's validity.
  const read = performance.now() - first.at > READING_AGE_MS_MAX ? await readNodes(context, resource) : first.nodes;
  // The operator may have seen the fingerprint of a node that does not reply now. The others may have another one for the same lock.
  const group = context.cluster.inventory.keys.lastKnownGroup(resource, fingerprint);
  const match =
    read.find(({ reading }) => reading.kind === "token" && reading.fingerprint === fingerprint) ??
    (group === null ? undefined : read.find(({ identity }) => identity?.recognition.group === group));
  if (match === undefined || match.key === null) throw notHeld(resource, read);

  const { key, identity } = match;
  const isNumber = allowsNumber && identity?.recognition.id === NUMBER_LAYOUT_ID && detail.rule?.kind === "locks";
  const recipe = recipeOf(key, isNumber ? null : identity);
  const { originals, singleServer } = readTopology(context.cluster.masters);
  const nodes = read.map((node): SeenNode => {
    const isSeen = isSameLock(node, match);
    return {
      ...node,
      isSeen,
      original: originals.get(node.master.id),
      recipe: isSeen && node.key !== null ? recipeOf(node.key, isNumber ? null : node.identity) : recipe,
    };
  });
  const counted = nodes.filter(({ master }) => singleServer === null || master.id === singleServer);
  const isSwappable = key.value !== null && (identity === null || identity.isRevocable);
  // In a split, the chosen token may not be that of the listed holder.
  const holder =
    detail.holder?.fingerprint === fingerprint
      ? detail.holder
      : await context.cluster.inventory.lookup.findHolder(resource, fingerprint);
  const scope = context.cluster.inventory.values.find(toLockValue(key, identity, fingerprint), holder?.client != null);
  const masters = nodes.filter(({ isSeen }) => isSeen).map(({ master }) => master);
  const value = { scope, masters, quorum: quorumOf(nodes.length) };
  const { expiresAt, holdId, isWatched } = await verifyHold(context, chosen, value);
  const doubt = isNumber ? MAY_BE_COUNTER : findDoubt(detail, isDocument(key.value, identity?.recognition ?? null));
  const caution =
    doubt ??
    (detail.confirmedBy === "cycles" ? MAY_BE_VERSION : null) ??
    (detail.confirmedBy === "trace" && detail.renewals === 0 ? MAY_DEDUPLICATE : null);
  const warnings: Warning[] = caution === null ? [] : [{ kind: "may_not_be_lock", text: caution }];
  warnings.push(...warnOfLaterHolds(scope, isWatched, expiresAt));
  if (identity?.recognition.ignoresToken) warnings.push(UNCHECKED_RELEASE);
  const connection = (detail.holder?.fingerprint === fingerprint && detail.holder.connection) || undefined;
  // The process that took a unique lock has only queued the job.
  if (connection && connection.status !== "closed" && detail.purpose !== "unique")
    warnings.push(CONNECTION_WARNINGS[connection.status]);
  // Last, and with the newest assessment too, since a slow node can delay each step above.
  if (chosen.statuses !== undefined || chosen.skipConnected)
    for (const lock of [detail, ...context.cluster.inventory.findListed([resource])])
      checkStatus(context, lock, chosen);
  return {
    resource,
    fingerprint,
    client: holder?.client ?? null,
    nodes,
    counted,
    expiresAt,
    async reverify(master) {
      // Without a preview, no watch could tell a renewal from a later hold.
      if (chosen.holdId === undefined) return null;
      return verifyHold(context, chosen, { ...value, masters: [master] }).then(
        (verified) => verified.expiresAt,
        (error) => (AppError.is(error) ? null : Promise.reject(error)),
      );
    },
    hasUniqueToken: scope !== "constant" && doubt === null,
    cautions: {
      warnings,
      check: detail.advice.check ?? chooseCheck(holder?.client, connection, detail),
      expiry: scope === "constant" ? formatExpiry(expiresAt) : undefined,
      holdId,
      mayRepeat: (scope !== "engine" && scope !== "unique") || undefined,
      family: chosen.dryRun ? detail.family : undefined,
      connection,
      mayBeConnected: needsOptIn(context, holder?.client, connection && detail.holderState) || undefined,
    },
    swappable: isSwappable ? Buffer.from(key.value ?? "", "latin1") : null,
    isOneServer: identity?.recognition.locksOn === "one_server",
  };
}

/**
 * Whether an action on all matches leaves a hold out by default. The engine's clients report themselves. With
 * *Identify holders* off, a timed trace must not change what an action selects.
 */
function needsOptIn(
  { cluster }: ActionContext,
  client: HolderClient | null | undefined,
  state: LockState["holderState"],
): boolean {
  const isIdentifying = cluster.config.identifyHolders === true || cluster.demonstration?.isRunning === true;
  return client == null && !hasSignsOfExit(state) && isIdentifying;
}

/** @throws AppError status_changed; lock_changed if the status is that of another holder */
function checkStatus(
  context: ActionContext,
  lock: Pick<LockState, "status" | "certainty" | "holder" | "holderState">,
  { fingerprint, statuses, skipConnected, includeClosed }: ChosenLock,
): void {
  if (lock.holder?.fingerprint !== fingerprint)
    throw new AppError("lock_changed", "This token no longer holds the lock. Nothing was changed.");
  const isExempt = includeClosed === true && lock.holder.connection?.status === "closed";
  if (skipConnected && !isExempt && needsOptIn(context, lock.holder.client, lock.holderState))
    throw new AppError(
      "status_changed",
      "Its holder may still be connected, and such holds are not included. Nothing was changed.",
    );
  const status = getSelectionStatus(lock);
  if (statuses === undefined || statuses.includes(status)) return;
  const message = `Its status is now "${LOCK_STATUS_LABELS[status]}", which is not included. Nothing was changed.`;
  throw new AppError("status_changed", message);
}

function toLockValue({ value }: KeyReading, identity: Identity | null, fingerprint: string): LockValue {
  const recognition = identity?.recognition ?? null;
  return {
    fingerprint,
    recognition,
    valueKind: classifyValue(value, recognition?.id),
    clientTag: parseToken(value ?? ""),
    owner: identity?.owner ?? value ?? "",
  };
}

export function readNodes(context: ActionContext, resource: string): Promise<NodeRead[]> {
  return Promise.all(context.cluster.masters.map((master) => readNode(context, master, resource)));
}

export async function readNode(
  { cluster: { layouts } }: ActionContext,
  master: Master,
  resource: string,
): Promise<NodeRead> {
  const answer = await master.read([resource]);
  const nothing = { master, key: null, identity: null, fault: null };
  if (answer.kind !== "readings") {
    const reason = "reason" in answer ? answer.reason : "timeout";
    return { ...nothing, reading: { kind: "unknown", reason }, fault: answer.kind };
  }
  const key = answer.readings[0];
  if (key === undefined || key.type === "none") return { ...nothing, reading: { kind: "free" } };
  if (key.type === "unknown") return { ...nothing, reading: { kind: "unknown", reason: KEY_DENIED }, fault: "error" };
  const { type, remainingMs } = key;
  const sighting = asSighting(key, Date.now() + (master.status().clockOffsetMs ?? 0));
  const identity = layouts.identify(sighting);
  const owner = identity?.owner ?? sighting.value;
  const reading: NodeReading =
    owner === null
      ? { kind: "foreign", type, remainingMs }
      : { kind: "token", fingerprint: fingerprintOfBytes(owner), remainingMs };
  return { master, key, identity, reading, fault: null };
}

/** A lock has one owner on all nodes, or one group where its client writes another owner on each. */
function isSameLock({ reading, identity }: NodeRead, match: NodeRead): boolean {
  if (reading.kind !== "token" || match.reading.kind !== "token") return false;
  const group = identity?.recognition.group;
  const isSameGroup = group !== undefined && group === match.identity?.recognition.group;
  return isSameGroup || reading.fingerprint === match.reading.fingerprint;
}

/** @throws AppError layout_refused */
function recipeOf(key: KeyReading, identity: Identity | null): ReleaseRecipe {
  if (isHelperKey(key.resource, key.type)) throw new AppError("layout_refused", HELPER_REASON);
  const release = identity?.release() ?? compareAndDelete(key.resource, key.value ?? "");
  if (release.kind === "refused") throw new AppError("layout_refused", release.reason);
  return release.recipe;
}

export function notHeld(resource: string, nodes: readonly NodeRead[]): AppError {
  const answered = nodes.filter(({ reading }) => reading.kind !== "unknown").length;
  const votes = nodes.map(({ master, reading: { kind, ...facts }, fault }) => {
    return { node: master.id, vote: fault ?? kind, ...facts };
  });
  if (answered < quorumOf(nodes.length)) {
    const message =
      nodes.length === 1
        ? `The server could not be read, so it is unknown whether ${readableKey(resource)} is still held.`
        : `Only ${answered} of ${nodes.length} nodes could be read, so it is unknown whether ${readableKey(resource)} is still held.`;
    const refusals = describeRefusals(
      nodes.flatMap(({ master, reading, fault }) =>
        fault === "error" && reading.kind === "unknown"
          ? { node: master.id, reason: reading.reason, isRefused: true }
          : [],
      ),
    );
    return new AppError("quorum_unreachable", [message, ...refusals].join(" "), { details: { votes } });
  }
  const message = "No node holds this token anymore. Nothing was changed.";
  return new AppError("lock_changed", message, { details: { votes } });
}

/**
 * How long the old holder may still rely on the lock, at most: the q-th largest remaining time, or the largest where its client locks on one
 * server. A node without a reply counts with its last known time, or as without end. If too few nodes have the lock now, their earlier remaining
 * times count too.
 *
 * @returns milliseconds; null = no end known
 */
export function oldHolderMayActForMs({ cluster: { inventory } }: ActionContext, lock: SeenLock): number | null {
  const seen = lock.counted.filter(({ isSeen }) => isSeen);
  const quorum = lock.isOneServer ? 1 : quorumOf(lock.counted.length);
  const promisedMs = seen.length < quorum ? inventory.keys.promisedForMs(lock.resource, lock.fingerprint) : 0;
  // If the lock's past is not known, a node without it may have just been flushed, and may have had it for as long as the others.
  const elsewhereMs = promisedMs === null ? Math.max(...seen.map(remainingOf)) : 0;
  const times = (lock.isOneServer ? seen : lock.counted).map((node) => {
    if (node.isSeen) return remainingOf(node);
    if (node.reading.kind !== "unknown") return elsewhereMs;
    return inventory.keys.lastKnownRemaining(node.master.id, lock.resource) ?? Number.POSITIVE_INFINITY;
  });
  const mayActMs = Math.max(boundValidityMs(times, quorum), promisedMs ?? 0);
  return Number.isFinite(mayActMs) ? Math.round(mayActMs) : null;
}

/** Whether the holder may still have its key on a node. Where the expiry is compared, `changed` can also mean a renewal. */
export function mayRemain({ expiresAt, counted: nodes }: SeenLock, { node, result }: NodeResult): boolean {
  if (!nodes.some(({ master }) => master.id === node)) return false;
  if (result !== "changed" || expiresAt === undefined) return result === "unreachable";
  return nodes.some(({ master, isSeen, fault }) => master.id === node && (isSeen || fault !== null));
}

function remainingOf({ reading }: SeenNode): number {
  return reading.kind === "token" ? (reading.remainingMs ?? Number.POSITIVE_INFINITY) : 0;
}

/** When other clients can acquire the lock after these results, milliseconds; null = never by itself, or not known. */
export function freeFromMs({ counted: nodes }: SeenLock, results: readonly NodeResult[]): number | null {
  const { freeFromMs: free } = verdictOf(
    nodes.map(({ master, reading }): NodeReading => {
      const result = results.find(({ node }) => node === master.id);
      if (result?.result === "deleted" || result?.result === "gone") return { kind: "free" };
      if (result?.result === "unreachable") return { kind: "unknown", reason: result.reason ?? "no response" };
      // The key stays as long as before: the node was not chosen, the token was swapped, or it is another client's.
      return reading;
    }),
  );
  return free === null ? null : Math.round(free);
}

/** How one action changes one node. */
interface Change {
  /** Result of a node on which it was done. */
  readonly done: "deleted" | "revoked";
  readonly apply: (node: SeenNode, expiresAt: SeenLock["expiresAt"]) => Promise<ChangeAnswer>;
  /** Only report what would happen. */
  readonly isDryRun: boolean;
}

/** Changes a lock on nodes in parallel, also on those without a reply: each change compares first, so it only affects the lock that was seen. */
export async function changeNodes(
  { cluster: { inventory } }: ActionContext,
  lock: SeenLock,
  nodes: readonly SeenNode[],
  change: Change,
): Promise<NodeResult[]> {
  const { resource } = lock;
  const { done, isDryRun } = change;
  const isCovered = ({ original }: SeenNode): boolean => nodes.some(({ master }) => master.id === original);
  const results = await Promise.all(
    nodes.map(async (node) => {
      const expected = expectedResult(node, done);
      const hasWork = expected.result === done || expected.result === "unreachable";
      let result = expected;
      if (hasWork && !isCovered(node)) {
        // Not even a writable replica is changed: its primary would keep the lock.
        result = refuseOnReplica(node) ?? (isDryRun ? expected : await changeNode(lock, node, change));
      }
      // A revoke keeps the TTL.
      if (result.result === "revoked") return { ...result, remainingMs: expected.remainingMs };
      if (result.result !== "unreachable") return result;
      const remainingMs = inventory.keys.lastKnownRemaining(node.master.id, resource);
      return { ...result, remainingMs: remainingMs === null ? null : Math.round(remainingMs) };
    }),
  );
  return results.map((result, index) => {
    const node = nodes[index];
    const original = results.find((other) => other.node === node?.original);
    if (node === undefined || original === undefined || !node.isSeen) return result;
    const { replica } = node.master.status();
    if (replica?.isLinked === false)
      return {
        ...result,
        result: "unreachable",
        reason: `replica of ${original.node}, not connected to it`,
        isRefused: true,
      };
    const reason = replica ? `by replication from ${original.node}` : `the same server as ${original.node}`;
    return { ...original, node: result.node, reason };
  });
}

async function changeNode(lock: SeenLock, node: SeenNode, { done, apply }: Change): Promise<NodeResult> {
  let answer = await apply(node, lock.expiresAt);
  // A renewal between the reading and the change also fails the comparison of the expiry.
  const mayBeRenewed = node.isSeen && lock.expiresAt !== undefined;
  for (let attempt = 1; attempt < ATTEMPTS_MAX && mayBeRenewed && answer.kind === "changed"; attempt += 1) {
    const expiresAt = await lock.reverify(node.master);
    if (expiresAt === null) break;
    answer = await apply(node, expiresAt);
  }
  if (answer.kind !== "error" || !answer.reason.includes("READONLY")) return resultOf(node, done, answer);
  // It was demoted since the last probe.
  await node.master.probe();
  return refuseOnReplica(node) ?? resultOf(node, done, answer);
}

function refuseOnReplica({ master }: SeenNode): NodeResult | null {
  const { replica, state } = master.status();
  if (!replica || state === "down") return null;
  const reason = `a replica, read-only for the console: to change locks, connect to its primary${replica.primary === null ? "" : `, ${replica.primary}`}`;
  return { node: master.id, result: "unreachable", remainingMs: null, reason, isRefused: true };
}

function expectedResult({ master, reading, isSeen, fault }: SeenNode, done: Change["done"]): NodeResult {
  const remainingMs = "remainingMs" in reading && reading.remainingMs !== null ? Math.round(reading.remainingMs) : null;
  const common = { node: master.id, remainingMs, reason: null };
  if (isSeen) return { ...common, result: done };
  switch (reading.kind) {
    case "free":
      return { ...common, result: "gone" };
    case "unknown":
      return {
        ...common,
        result: "unreachable",
        reason: reading.reason,
        ...(fault === "error" && { isRefused: true }),
      };
    case "token":
      return { ...common, result: "changed", reason: `held by ${reading.fingerprint}` };
    case "foreign":
      return { ...common, result: "changed", reason: `holds a key of type ${reading.type}` };
    default:
      return reading satisfies never;
  }
}

function resultOf({ master }: SeenNode, done: Change["done"], answer: ChangeAnswer): NodeResult {
  const common = { node: master.id, remainingMs: null, reason: null };
  switch (answer.kind) {
    case "done":
      return { ...common, result: done };
    case "changed":
    case "gone":
      return { ...common, result: answer.kind };
    case "timeout":
      return { ...common, result: "unreachable", reason: "timeout" };
    case "unreachable":
    case "quarantined":
      return { ...common, result: "unreachable", reason: answer.reason };
    case "error":
      return { ...common, result: "unreachable", reason: answer.reason, isRefused: true };
    default:
      return answer satisfies never;
  }
}

/** The expiry tells a key that outlives the action from a renewed one. Left out unless this is a confirmed lock with a unique token. */
export function auditToken(lock: SeenLock, now: number): { readonly tokenExpiresAt?: number | null } {
  if (!lock.hasUniqueToken) return {};
  const expiresAt = Math.round(now + findLongestTtlMs(lock));
  return { tokenExpiresAt: Number.isFinite(expiresAt) ? expiresAt : null };
}

/** Infinite if a key has no TTL. */
export function findLongestTtlMs({ nodes }: SeenLock): number {
  return Math.max(...nodes.map(({ isSeen, key }) => (isSeen ? (key?.remainingMs ?? Number.POSITIVE_INFINITY) : 0)));
}
