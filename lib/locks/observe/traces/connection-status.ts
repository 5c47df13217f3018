// What a server's list of clients says about the connection of a hold. Times are monotonic milliseconds.

import { append, type CloseCause, hostOf, type RecordedConnection } from "@/lib/contract";
import type { ClientList, ListedClient } from "@/lib/masters";

/** The server counts ages and idle times in whole seconds. */
const SECOND_MS = 1000;
/** No common pool closes a connection that was idle for less. */
const SHORT_IDLE_MS = 8000;

export interface ClientSnapshot {
  readonly clients: ClientList;
  readonly sentAt: number;
  readonly receivedAt: number;
  /** The list is known to have the addresses that MONITOR prints. Behind a provider's proxy they may differ. */
  readonly hasTracedAddresses: boolean;
  /** When the console's own connection to the server was last found replaced. */
  readonly reconnectedAt: number;
  readonly timeoutMs: number;
  /** The list before this one. */
  readonly previous: Pick<ClientSnapshot, "clients" | "sentAt"> | null;
}

export interface Habits {
  readonly keepsConnections: "yes" | "no" | "unknown";
  readonly survivedIdleMs: number;
}

/** Ports are reused, so a connection that is younger than the command is another one. */
export function findClient(
  { address, id, usedAt }: RecordedConnection,
  { clients, sentAt }: Pick<ClientSnapshot, "clients" | "sentAt">,
): ListedClient | undefined {
  const client = clients.find(address);
  const isSame = id === null ? (client?.ageMs ?? 0) + SECOND_MS >= sentAt - usedAt : client?.id === id;
  return isSame ? client : undefined;
}

/** @returns the same object if nothing has changed */
export function followConnection(
  connection: RecordedConnection,
  snapshot: ClientSnapshot,
  habits: Habits,
): RecordedConnection {
  const { status, usedAt, address } = connection;
  const { sentAt, receivedAt, previous } = snapshot;
  if (sentAt <= usedAt) return connection;
  const client = findClient(connection, snapshot);
  if (client !== undefined) {
    const { id, name, library } = client;
    return status === "open" && name === connection.name
      ? connection
      : { ...connection, id, name, library, status: "open" };
  }
  if (connection.id === null && !snapshot.hasTracedAddresses) return connection;
  const last = previous && previous.sentAt > usedAt ? findClient(connection, previous) : undefined;
  const openAt = last && previous ? previous.sentAt : usedAt;
  const idleMs = SECOND_MS * Math.ceil(((last?.idleMs ?? 0) + receivedAt - openAt) / SECOND_MS);
  const cause = findCause(idleMs, openAt, snapshot, habits);
  if (cause !== "unobserved" && isReplaced(connection, snapshot))
    return { ...connection, status: "unknown", closedAt: receivedAt, idleMs, cause: "replaced" };
  const othersFromHost =
    cause === "unexpected"
      ? listAges(snapshot.clients, hostOf(address)).filter((ageMs) => ageMs >= sentAt - openAt).length
      : undefined;
  return { ...connection, status: "closed", closedAt: receivedAt, idleMs, cause, othersFromHost };
}

/** It was the only connection with its name on its host, and another one now has that name. */
function isReplaced({ address, name }: RecordedConnection, { clients, previous }: ClientSnapshot): boolean {
  if (name === null || previous === null) return false;
  const origin = `${hostOf(address)} ${name}`;
  return listAges(previous.clients, origin).length === 1 && listAges(clients, origin).length === 1;
}

/** @param idleMs an upper bound @param openAt when it was last known to be open */
function findCause(
  idleMs: number,
  openAt: number,
  { reconnectedAt, receivedAt, timeoutMs }: ClientSnapshot,
  habits: Habits,
): CloseCause {
  if (reconnectedAt > openAt) return "console";
  if (receivedAt - openAt >= SHORT_IDLE_MS) return "unobserved";
  if (timeoutMs > 0 && idleMs >= timeoutMs) return "timeout";
  if (idleMs >= Math.max(SHORT_IDLE_MS, habits.survivedIdleMs)) return "idle";
  return ({ yes: "unexpected", no: "usual", unknown: "unlearned" } as const)[habits.keepsConnections];
}

/** A deployment closes the connections of thousands of locks at once, so each list is indexed once. */
const agesByList = new WeakMap<ClientList, Map<string, number[]>>();

/** @param origin a host, optionally followed by a space and a connection name */
function listAges(clients: ClientList, origin: string): readonly number[] {
  const ages = agesByList.get(clients) ?? new Map<string, number[]>();
  if (ages.size === 0)
    for (const address of clients.listAddresses()) {
      const { ageMs = 0, name } = clients.find(address) ?? {};
      append(ages, hostOf(address), ageMs);
      if (name) append(ages, `${hostOf(address)} ${name}`, ageMs);
    }
  agesByList.set(clients, ages);
  return ages.get(origin) ?? [];
}
