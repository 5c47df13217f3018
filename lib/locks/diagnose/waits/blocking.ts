import { type Blocker, type Blocking, type HolderClient, type LockState, lockIdsOf } from "@/lib/contract";
import type { ClientDirectory } from "../../observe/clients/directory";
import type { LockRow } from "../rows/row";
import { isStillWaiting } from "./wait-graph";

const LOCKS_MAX = 100;

interface Step {
  readonly resource: string;
  readonly client: HolderClient | null;
  readonly waitingMs: number | null;
}

/** Follows a lock's holder through the locks it waits for, to the root blockers. Null when nobody is known to wait for it or to block its holder. */
export function buildBlockingTree(
  lock: Pick<LockState, "resource" | "holder">,
  rows: ReadonlyMap<string, LockRow>,
  clients: ClientDirectory,
): Blocking | null {
  if (lock.holder === null) return null;
  const awaited = indexByWaiter(rows, clients);
  const tree: Blocking = { locks: [], truncated: false };
  const expanded = new Set<string>();
  const classify = (id: string, path: readonly string[]): Blocker["state"] => {
    if (!awaited.has(id)) return "root";
    if (path.includes(id)) return "cycle";
    return expanded.has(id) ? "repeated" : "waiting";
  };
  const visit = (step: Step, path: readonly string[]): void => {
    tree.truncated = tree.locks.length === LOCKS_MAX;
    if (tree.truncated) return;
    const { client, resource } = step;
    const state = client === null ? "root" : classify(client.id, path);
    tree.locks.push({ ...lockIdsOf(resource), ...step, depth: path.length, state });
    if (client === null || state !== "waiting") return;
    expanded.add(client.id);
    for (const next of awaited.get(client.id) ?? []) visit(next, [...path, client.id]);
  };
  visit({ resource: lock.resource, client: lock.holder.client ?? null, waitingMs: null }, []);
  return tree.locks.length > 1 || clients.listWaiters(lock.resource).length > 0 ? tree : null;
}

/** The locks of others that each client waits for. Standing by for a leader blocks nothing. */
function indexByWaiter(
  rows: ReadonlyMap<string, LockRow>,
  clients: ClientDirectory,
): ReadonlyMap<string, readonly Step[]> {
  const awaited = new Map<string, Step[]>();
  for (const resource of clients.listAwaited()) {
    const row = rows.get(resource);
    // With `freeFromMs` at 0, others can acquire the lock now.
    if (row === undefined || row.freeFromMs === 0) continue;
    const holder = clients.findHolder(row.fingerprint, row.states);
    if (holder?.holding.intent === "leader") continue;
    const client = holder?.client ?? null;
    for (const { id, waitingMs } of clients.listWaiters(resource).filter(isStillWaiting)) {
      const isListed = awaited.get(id)?.at(-1)?.resource === resource;
      if (id !== client?.id && !isListed) awaited.getOrInsert(id, []).push({ resource, client, waitingMs });
    }
  }
  return awaited;
}
