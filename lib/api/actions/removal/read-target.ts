// Step 1 of a removal: finds the requested token on the nodes, and how its library would release it.

import { AppError, type HolderClient, type LockDetail } from "@/lib/contract";
import { parseToken } from "@/lib/engine/redis";
import { readTopology } from "@/lib/locks";
import type { KeyReading, Master } from "@/lib/masters";
import {
  compareAndDelete,
  type Identity,
  isHelperKey,
  isUniqueToken,
  NUMBER_LAYOUT_ID,
  type ReleaseRecipe,
} from "@/lib/masters/layouts";
import type { ActionContext } from "../context";
import { createNoOldKeyError, createNotHeldError, isNumeric, type NodeRead, readNodes } from "./read-nodes";
import type { RemovalRequest } from "./request";

const READING_AGE_MS_MAX = 100;
/** From this round trip on, a node is worth asking for a key's expiry together with the key. */
const DISTANT_MS = 50;

const HELPER_REASON = "This is a lock library's helper key, not a lock. Deleting it may break that library's locks.";

export interface TargetNode extends NodeRead {
  /** The node holds the lock that the operator saw. */
  readonly hasTarget: boolean;
  /** The listed node that it replicates, or of which it is a second address. */
  readonly original: string | undefined;
  /** How to release the lock there. On a node that holds another one or did not answer: as on the others. */
  readonly recipe: ReleaseRecipe;
}

/** The lock that the operator saw, as all nodes have it now. */
export interface Target {
  readonly resource: string;
  readonly fingerprint: string;
  /** The process that holds it, if known. */
  readonly client: HolderClient | null;
  readonly nodes: readonly TargetNode[];
  /** The nodes that decide who holds the lock: all, or one server without its replicas. */
  readonly counted: readonly TargetNode[];
  /** The key's value; null where the lock is more than one value, so that it cannot be swapped. */
  readonly swappable: Buffer | null;
  /** Its client locks on one server, not on a majority. */
  readonly isOneServer: boolean;
  readonly identity: Identity | null;
  /** The value is the token of a known client of this engine, which no later hold can have. */
  readonly isEngineToken: boolean;
  /** The value names a holder, unlike a constant such as `1`. */
  readonly isToken: boolean;
  /** The value is a number that was seen to change while the key stayed. */
  readonly isCounter: boolean;
  /** The value is a number, and only a rule calls it a lock. */
  readonly isNumber: boolean;
  /** The console's assessment of the resource. In a split, its holder may have another token. */
  readonly detail: LockDetail;
  /** The expiry times that were requested together with the keys; empty if none were. */
  readonly earlyExpiries: EarlyExpiries;
}

/** By node, as `Master.readExpiry` returns them. */
type EarlyExpiries = ReadonlyMap<Master, Promise<number | null> | undefined>;
/** The same without the nodes that did not tell. */
export type Expiries = ReadonlyMap<Master, number>;

/** One reading of all nodes. */
interface Readings {
  readonly nodes: readonly NodeRead[];
  readonly earlyExpiries: EarlyExpiries;
  /** When the last node replied, in monotonic milliseconds. */
  readonly at: number;
}

/**
 * Reads a resource on all nodes and finds the lock that the operator saw.
 *
 * @throws AppError lock_changed when no node holds it any more, quorum_unreachable when too few answered to know,
 *   layout_refused when this client's locks must not be touched from outside
 */
export async function readTarget(context: ActionContext, request: RemovalRequest): Promise<Target> {
  const { resource, fingerprint, allowsNumber = false } = request;
  const { clock } = context.cluster.inventory;
  const [first, detail] = await Promise.all([readKeys(context, request), readDetail(context, request)]);
  // Asking clients for their status can take seconds, and a renewal in that time would extend the holder's validity.
  const isOutdated = clock.now() - first.at > READING_AGE_MS_MAX;
  const { nodes: read, earlyExpiries } = isOutdated ? await readKeys(context, request) : first;
  // The operator may have seen the fingerprint of a node that does not reply now. The others may have another one for
  // the same lock.
  const group = context.cluster.inventory.keys.lastKnownGroup(resource, fingerprint);
  const match =
    read.find(({ reading }) => reading.kind === "token" && reading.fingerprint === fingerprint) ??
    (group === null ? undefined : read.find(({ identity }) => identity?.recognition.group === group));
  if (match === undefined && request.oldKeysOnly)
    throw createNoOldKeyError(read.flatMap(({ master, reading }) => (reading.kind === "unknown" ? master.id : [])));
  if (match === undefined || match.key === null)
    throw createNotHeldError(request, read, detail.notFreeSince !== undefined);

  const { key, identity } = match;
  const isNumber = allowsNumber && identity?.recognition.id === NUMBER_LAYOUT_ID && detail.rule?.kind === "locks";
  const recipe = requireReleaseRecipe(key, isNumber ? null : identity);
  const { originals, singleServer } = readTopology(context.cluster.masters);
  const nodes = read.map((node): TargetNode => {
    const hasTarget = isSameLock(node, match);
    return {
      ...node,
      hasTarget,
      original: originals.get(node.master.id),
      recipe: hasTarget && node.key !== null ? requireReleaseRecipe(node.key, isNumber ? null : node.identity) : recipe,
    };
  });
  const counted = nodes.filter(({ master }) => singleServer === null || master.id === singleServer);
  const isSwappable = key.value !== null && (identity === null || identity.isRevocable);
  // In a split, the chosen token may not be that of the listed holder.
  const holder =
    detail.holder?.fingerprint === fingerprint
      ? detail.holder
      : await context.cluster.inventory.lookup.findHolder(resource, fingerprint);
  return {
    resource,
    fingerprint,
    client: holder?.client ?? null,
    nodes,
    counted,
    swappable: isSwappable ? Buffer.from(key.value ?? "", "latin1") : null,
    isOneServer: identity?.recognition.locksOn === "one_server",
    identity,
    isEngineToken: parseToken(key.value ?? "") !== null && holder?.client != null,
    isToken: isUniqueToken(identity?.owner ?? key.value ?? "", identity?.recognition.id),
    isCounter: isNumeric(key) && detail.notFreeSince !== undefined,
    isNumber,
    detail,
    earlyExpiries,
  };
}

/** Reads when the target's keys expire. The engine's token needs that only to be told from an old key. */
export async function readExpiries(
  { oldKeysOnly }: RemovalRequest,
  target: Target,
  early?: EarlyExpiries,
): Promise<Expiries> {
  const expiries = new Map<Master, number>();
  const nodes = target.isEngineToken && !oldKeysOnly ? [] : target.nodes.filter(({ hasTarget }) => hasTarget);
  await Promise.all(
    nodes.map(async ({ master }) => {
      const time = (await early?.get(master)) ?? (await master.readExpiry?.(target.resource));
      if (time != null) expiries.set(master, time);
    }),
  );
  return expiries;
}

/** Only a preview reads the key on the other servers behind a node, so that none of them can delay a change. */
async function readDetail({ cluster, caller }: ActionContext, request: RemovalRequest): Promise<LockDetail> {
  const { lookup } = cluster.inventory;
  const detail = await lookup.detail(request.resource, undefined, undefined, caller.person, undefined, false);
  return request.dryRun && detail.servers ? { ...detail, servers: await lookup.readServers(detail, true) } : detail;
}

async function readKeys(context: ActionContext, request: RemovalRequest): Promise<Readings> {
  const { masters, inventory } = context.cluster;
  const asked = wantsEarlyExpiries(context, request) ? masters : [];
  const earlyExpiries = new Map(asked.map((master) => [master, master.readExpiry?.(request.resource)]));
  return { nodes: await readNodes(context, request.resource), earlyExpiries, at: inventory.clock.now() };
}

/**
 * Whether to request the expiry times together with the keys, which saves a round trip. Near nodes are asked later, as
 * that leaves less time for a renewal before the change.
 */
function wantsEarlyExpiries({ cluster }: ActionContext, { dryRun, holdId }: RemovalRequest): boolean {
  // A first preview compares them with a later reading.
  if (dryRun && holdId === undefined) return true;
  return cluster.masters.some((master) => (master.status().roundTripMs ?? 0) >= DISTANT_MS);
}

/** A lock has one owner on all nodes, or one group where its client writes another owner on each. */
export function isSameLock({ reading, identity }: NodeRead, match: NodeRead): boolean {
  if (reading.kind !== "token" || match.reading.kind !== "token") return false;
  const group = identity?.recognition.group;
  const isSameGroup = group !== undefined && group === match.identity?.recognition.group;
  return isSameGroup || reading.fingerprint === match.reading.fingerprint;
}

/** @throws AppError layout_refused */
function requireReleaseRecipe(key: KeyReading, identity: Identity | null): ReleaseRecipe {
  if (isHelperKey(key.resource, key.type)) throw new AppError("layout_refused", HELPER_REASON);
  const release = identity?.release() ?? compareAndDelete(key.resource, key.value ?? "");
  if (release.kind === "refused") throw new AppError("layout_refused", release.reason);
  return release.recipe;
}
