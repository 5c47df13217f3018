import type { ClientStatus, ClientSummary } from "@/lib/contract";

/** In sort order. */
export const STATUSES = ["disconnected", "unresponsive", "unknown", "responsive"] as const satisfies ClientStatus[];
export const COLUMNS = ["activity", "name", "host", "status", "holds", "waits"] as const;
export type Column = (typeof COLUMNS)[number];

type Comparator = (a: ClientSummary, b: ClientSummary) => number;

const { compare } = new Intl.Collator("en", { numeric: true });

/** Silent holders first, silent clients without locks last. Responsive clients keep their places while their locks come and go. */
function rankActivity({ status, holds }: ClientSummary): number {
  if (status === "responsive") return 1;
  return holds > 0 ? 0 : 2;
}

const COMPARATORS: Readonly<Record<Column, Comparator>> = {
  activity: (a, b) => rankActivity(a) - rankActivity(b),
  name: (a, b) => compare(a.name, b.name),
  host: (a, b) => compare(a.host, b.host) || a.pid - b.pid,
  status: (a, b) => STATUSES.indexOf(a.status) - STATUSES.indexOf(b.status),
  holds: (a, b) => a.holds - b.holds,
  waits: (a, b) => a.waits - b.waits,
};

export function sortClients(clients: readonly ClientSummary[], column: Column, isDescending: boolean): ClientSummary[] {
  const sign = isDescending ? -1 : 1;
  return clients.toSorted((a, b) => sign * COMPARATORS[column](a, b) || compare(a.name, b.name) || compare(a.id, b.id));
}

/** Clients for which each word is part of the name or host, or the beginning of the PID or ID. */
export function searchClients(clients: readonly ClientSummary[], query: string): ClientSummary[] {
  const words = query.toLowerCase().split(/\s+/);
  return clients.filter(({ name, host, pid, id }) => {
    const text = `${name} ${host}`.toLowerCase();
    return words.every((word) => text.includes(word) || String(pid).startsWith(word) || id.startsWith(word));
  });
}
