// Decides from a server's `CLIENT LIST` whether a holder's connection is still open, and if not, why it closed. Times
// are monotonic milliseconds.

import { append, type CloseCause, hostOf, type RecordedConnection } from "@/lib/contract";
import type { ClientList, ListedClient } from "@/lib/masters";
import type { ClientSnapshot } from "../../observe/traces/server-trace";

/** The server counts ages and idle times in whole seconds. */
const SECOND_MS = 1000;
/** A connection is in use if it has sent a command within this time. No common pool closes one that was idle for less. */
const IN_USE_MS = 8000;
/**
 * Replaces `IN_USE_MS` for a host's last connection. A client with a single connection keeps it, and pools wait longer
 * before they close all of theirs.
 */
const LAST_IN_USE_MS = 30_000;
/** A new connection from the same host counts as a reconnect only within this time of the close. */
const RECONNECT_MS_MAX = 60_000;

/** What traces have shown about the holder of a lock (its *owner*), which may use several connections. */
export interface Owner {
  /** Whether the holders of its family keep their connections until they release. */
  readonly keepsConnections: "yes" | "no" | "unknown";
  /** Its connections, each with a time at which it was the owner's. */
  listConnections(): readonly (readonly [address: string, at: number])[];
  /** When the connection with this address, whoever owns it, last sent a command other than `PING`. */
  findUsedAt(address: string): number;
}

/** A connection, and the time at which the holder used it. */
type UsedConnection = Pick<RecordedConnection, "address" | "id" | "usedAt">;

/**
 * Finds a connection in the client list. Ports are reused, so without an ID, a listed connection that was opened after
 * `usedAt` does not match.
 */
function findClient(
  { address, id, usedAt }: UsedConnection,
  { clients, sentAt }: Pick<ClientSnapshot, "clients" | "sentAt">,
): ListedClient | undefined {
  const client = clients.find(address);
  const isSame = id === null ? (client?.ageMs ?? 0) + SECOND_MS >= sentAt - usedAt : client?.id === id;
  return isSame ? client : undefined;
}

/**
 * Updates a hold's connection from a new client list. It counts as open while any connection of its owner is, and then
 * takes that connection's address.
 *
 * @returns the same object if nothing has changed
 */
export function followConnection(
  connection: RecordedConnection,
  snapshot: ClientSnapshot,
  owner: Owner,
): RecordedConnection {
  const { node, server, status, usedAt, closedAt } = connection;
  if (snapshot.sentAt <= (closedAt ?? usedAt)) return connection;
  const client = closedAt === null ? findClient(connection, snapshot) : undefined;
  if (client !== undefined) {
    const { id, name, library } = client;
    return status === "open" && name === connection.name
      ? connection
      : { ...connection, id, name, library, status: "open" };
  }
  const others = owner
    .listConnections()
    .flatMap(([address, at]) => (address === connection.address ? [] : { address, id: null, usedAt: at }));
  for (const other of others.toSorted((a, b) => b.usedAt - a.usedAt)) {
    const found = findClient(other, snapshot);
    if (found === undefined) continue;
    const { id, name, library } = found;
    return { node, server, address: other.address, id, name, library, usedAt, status: "open", closedAt: null };
  }
  if (closedAt !== null) return addReconnect(connection, closedAt, snapshot);
  // A connection that the owner opened after this list can only be in the next one.
  if (others.some((other) => other.usedAt >= snapshot.sentAt)) return connection;
  // The connection was never listed. Behind a proxy, `CLIENT LIST` may show other addresses than `MONITOR`, so its
  // absence counts only once the two are known to agree.
  if (connection.id === null && !snapshot.hasTracedAddresses) return connection;
  return close(connection, others, snapshot, owner);
}

/**
 * Marks a connection as closed, and decides the cause. The question is whether anything but a crash of the holder
 * explains the close. The first cause that applies is taken, and only `unexpected` raises an issue.
 *
 * 1. `console`: the console's own connection was replaced too (`reconnectedAt`), so the network or the server may be at
 *    fault.
 * 2. `unobserved`: it was last known to be open at least `IN_USE_MS` ago, so a pool may have closed it as idle since.
 * 3. `timeout`: it may have been idle long enough for the server to close it.
 * 4. `idle`: it was not in use, so a pool may have closed it.
 * 5. `usual`: locks of this family can outlast their connections.
 * 6. `unlearned`: too few holds were traced to know whether they can. It is skipped if several connections of the owner
 *    or the host closed together while one was in use.
 * 7. `unexpected`: none of these.
 *
 * `replaced` overrides each cause but `unobserved`: a new connection has the same host and name. The holder may have
 * reconnected, so the status is `unknown` instead of `closed`.
 *
 * @param others the owner's other connections, of which none is open
 */
function close(
  connection: RecordedConnection,
  others: readonly UsedConnection[],
  snapshot: ClientSnapshot,
  owner: Owner,
): RecordedConnection {
  const { usedAt, address } = connection;
  const { clients, sentAt, receivedAt, previous, reconnectedAt, timeoutMs } = snapshot;
  // A connection's entry in the previous list, if that list was requested after the holder used the connection.
  const findBefore = (use: UsedConnection): ListedClient | undefined =>
    previous && previous.sentAt > use.usedAt ? findClient(use, previous) : undefined;
  // This connection, and the owner's others that closed since the previous list: they were in it, or were used later.
  const together = [connection, ...others.filter((use) => findBefore(use) || use.usedAt >= (previous?.sentAt ?? 0))];
  // The last time at which one of them was known to be open: that of the previous list if it is there, else of its use.
  const openAt = Math.max(...together.map((use) => (findBefore(use) && previous?.sentAt) ?? use.usedAt));
  // The idle time in the previous list plus the time since `openAt`, rounded up to whole seconds.
  const idleMs = SECOND_MS * Math.ceil(((findBefore(connection)?.idleMs ?? 0) + receivedAt - openAt) / SECOND_MS);
  const closed = (cause: CloseCause, details: Partial<RecordedConnection> = {}): RecordedConnection => {
    if (cause !== "unobserved" && isReplaced(connection, snapshot))
      return { ...connection, status: "unknown", closedAt: receivedAt, idleMs, cause: "replaced" };
    const result = { ...connection, status: "closed", closedAt: receivedAt, idleMs, cause, ...details } as const;
    return addReconnect(result, openAt, snapshot);
  };
  if (reconnectedAt > openAt) return closed("console");
  if (receivedAt - openAt >= IN_USE_MS) return closed("unobserved");
  if (timeoutMs > 0 && idleMs >= timeoutMs) return closed("timeout");

  // When an address last sent a command other than `PING`. It takes the later of two sources, since each can miss one:
  // the trace may have been paused, and the previous list shows only the last command, which may be a `PING`.
  const findUsedAt = (used: string): number => {
    const listed = previous?.clients.find(used);
    const listedAt = previous && listed && !listed.wasPinged ? previous.sentAt - listed.idleMs : 0;
    return Math.max(owner.findUsedAt(used), listedAt || Number.NEGATIVE_INFINITY);
  };
  const isInUse = (at: number): boolean => receivedAt - at <= IN_USE_MS + SECOND_MS;
  // The last command on any of the closed connections. `usedAt` is only the use that is recorded with this hold.
  const ownerUsedAt = Math.max(usedAt, ...together.map((use) => findUsedAt(use.address)));
  const host = hostOf(address);
  // The number of the host's connections that survived: they are open now, and old enough to have been open at
  // `openAt`.
  const othersFromHost = listByOrigin(clients, host).filter(({ ageMs }) => ageMs >= sentAt - openAt).length;
  // If none survived, the host's connections that closed. They are known only if `openAt` is the previous list's time.
  const ofHost = othersFromHost === 0 && previous?.sentAt === openAt ? listByOrigin(previous.clients, host) : [];
  // Several connections closed together while one was in use: all those of the owner, or all those of its host.
  const isWholeOwner = together.length > 1 && isInUse(ownerUsedAt);
  const isWholeHost = ofHost.length > 1 && ofHost.some((each) => isInUse(findUsedAt(each.address)));
  // The owner sent a command recently. If no connection of its host survived, the longer limit applies.
  const wasInUse = isInUse(ownerUsedAt) || (othersFromHost === 0 && openAt - ownerUsedAt <= LAST_IN_USE_MS);
  if (!wasInUse && !isWholeHost) return closed("idle", { idleMs: Math.max(idleMs, receivedAt - ownerUsedAt) });
  if (owner.keepsConnections === "no") return closed("usual");
  if (owner.keepsConnections === "unknown" && !isWholeOwner && !isWholeHost) return closed("unlearned");
  return closed("unexpected", { othersFromHost });
}

/**
 * Sets `reconnectedAfterMs` on a closed connection if its host has opened a new one.
 *
 * @param since the earliest time at which the connection may have closed
 */
function addReconnect(connection: RecordedConnection, since: number, snapshot: ClientSnapshot): RecordedConnection {
  const { status, address, closedAt, reconnectedAfterMs } = connection;
  const { clients, sentAt } = snapshot;
  if (status !== "closed" || reconnectedAfterMs !== undefined || sentAt - since > RECONNECT_MS_MAX) return connection;
  const isNew = (each: Listed): boolean =>
    each.ageMs <= sentAt - since + SECOND_MS && snapshot.previous?.clients.find(each.address) === undefined;
  if (snapshot.previous === null || !listByOrigin(clients, hostOf(address)).some(isNew)) return connection;
  return { ...connection, reconnectedAfterMs: Math.max(0, Math.round(sentAt - (closedAt ?? sentAt))) };
}

/** Whether this was the only connection with its name on its host, and another one now has that name. */
function isReplaced({ address, name }: RecordedConnection, { clients, previous }: ClientSnapshot): boolean {
  if (name === null || previous === null) return false;
  const origin = `${hostOf(address)} ${name}`;
  return listByOrigin(previous.clients, origin).length === 1 && listByOrigin(clients, origin).length === 1;
}

interface Listed {
  readonly address: string;
  readonly ageMs: number;
}

/**
 * The connections of each client list, by the `origin` of `listByOrigin`. A deployment closes the connections of
 * thousands of locks at once, so each list is indexed once.
 */
const indexes = new WeakMap<ClientList, Map<string, Listed[]>>();

/** @param origin a host, optionally followed by a space and a connection name */
function listByOrigin(clients: ClientList, origin: string): readonly Listed[] {
  const index = indexes.getOrInsertComputed(clients, () => new Map());
  if (index.size === 0)
    for (const address of clients.listAddresses()) {
      const { ageMs = 0, name } = clients.find(address) ?? {};
      append(index, hostOf(address), { address, ageMs });
      if (name) append(index, `${hostOf(address)} ${name}`, { address, ageMs });
    }
  return index.get(origin) ?? [];
}
