import type { ClientStatus, ClientSummary } from "@/lib/contract";

/** In sort order. */
export const STATUSES = ["disconnected", "unresponsive", "unknown", "responsive"] as const satisfies ClientStatus[];
export const COLUMNS = ["activity", "name", "host", "status", "holds", "waits"] as const;
export type Column = (typeof COLUMNS)[number];

type Comparator = (a: ClientSummary, b: ClientSummary) => number;

const { compare } = new Intl.Collator("en", { numeric: true });

/** Locks that the client is expected to release. */
export function countUnreleased({ holds, leftToExpire = 0 }: ClientSummary): number {
  return holds - leftToExpire;
}

/** What a normal exit looks like. */
export function hasLeftNothing({ status, holds }: ClientSummary): boolean {
  return status === "disconnected" && holds === 0;
}

/**
 * Silent or blocking holders and clients with other nodes first, other silent clients last. The rest keep their
 * places while locks come and go.
 */
function rankActivity(client: ClientSummary): number {
  if (client.status === "responsive") return client.blocks?.length || client.hasOtherNodes ? 0 : 1;
  return countUnreleased(client) > 0 ? 0 : 2;
}

export function sumOf(clients: readonly ClientSummary[], count: (client: ClientSummary) => number): number {
  return clients.reduce((sum, client) => sum + count(client), 0);
}

const COMPARATORS: Readonly<Record<Column, Comparator>> = {
  activity: (a, b) => rankActivity(a) - rankActivity(b),
  name: (a, b) => compare(a.name, b.name),
  host: (a, b) => compare(a.host, b.host) || a.pid - b.pid,
  status: (a, b) => STATUSES.indexOf(a.status) - STATUSES.indexOf(b.status),
  holds: (a, b) => a.holds - b.holds,
  waits: (a, b) => a.waits - b.waits,
};

/** The processes that share a client name. */
export interface Service {
  readonly name: string;
  readonly clients: readonly ClientSummary[];
}

/** Services are sorted by their totals where a column has one, and otherwise by their first process. */
export function listServices(clients: readonly ClientSummary[], column: Column, isDescending: boolean): Service[] {
  const sign = isDescending ? -1 : 1;
  const sorted = clients.toSorted(
    (a, b) =>
      sign * COMPARATORS[column](a, b) || compare(a.name, b.name) || COMPARATORS.host(a, b) || compare(a.id, b.id),
  );
  const services = [...Map.groupBy(sorted, ({ name }) => name)].map(([name, own]) => ({ name, clients: own }));
  if (column !== "holds" && column !== "waits") return services;
  const totalOf = (service: Service): number => sumOf(service.clients, (client) => client[column]);
  return services.sort((a, b) => sign * (totalOf(a) - totalOf(b)));
}

/** Clients for which each word is part of the name or host, or the beginning of the PID or ID. */
export function searchClients(clients: readonly ClientSummary[], query: string): ClientSummary[] {
  const words = query.toLowerCase().split(/\s+/);
  return clients.filter(({ name, host, pid, id }) => {
    const text = `${name} ${host}`.toLowerCase();
    return words.every((word) => text.includes(word) || String(pid).startsWith(word) || id.startsWith(word));
  });
}
