import {
  AppError,
  type ClientDetail,
  type ClientList,
  type ClientStatus,
  type ClientSummary,
  lockIdsOf,
} from "@/lib/contract";
import type { LockRow } from "../diagnose/rows/row";
import type { Client } from "../observe/clients/client";
import type { ClientRegistry } from "../observe/clients/registry";
import { findOddClients } from "../observe/clients/server-lists";

const HELD_MAX = 1000;
const WORST_FIRST: readonly ClientStatus[] = ["disconnected", "unresponsive", "unknown", "responsive"];

/** Clients that hold or wait come first, by status. A client that has closed and left no lock is omitted. */
export function listClients(registry: ClientRegistry, rows: Iterable<LockRow>, readAt: number): ClientList {
  const holds = Map.groupBy(rows, (row) => registry.findClient(row.fingerprint, row.states)?.id);
  const odd = findOddClients(registry.records.clients.values());
  const clients = [...registry.records.clients.values()]
    .filter((client) => !client.isClosed || holds.has(client.info.id))
    .map((client) => summarize(client, holds.get(client.info.id) ?? [], registry, odd))
    .sort((a, b) => rank(a) - rank(b) || a.name.localeCompare(b.name) || a.id.localeCompare(b.id));
  return { readAt, clients, notes: registry.listNotes() };
}

/** @throws AppError not_found */
export function describeClient(
  registry: ClientRegistry,
  rows: Iterable<LockRow>,
  readAt: number,
  id: string,
): ClientDetail {
  const client = registry.records.clients.get(id);
  if (client === undefined) throw new AppError("not_found", "No client has this ID. Its record may have expired.");
  const own = [...rows].filter(({ fingerprint, states }) => registry.findClient(fingerprint, states)?.id === id);
  const held = own.slice(0, HELD_MAX).flatMap(({ resource, fingerprint, states }) => {
    const holding = registry.findHolder(fingerprint, states)?.holding;
    return holding && fingerprint !== null ? { ...lockIdsOf(resource), resource, fingerprint, ...holding } : [];
  });
  const awaited = client.waits.flatMap(({ resources, label, waitingMs }) =>
    resources.map((resource) => ({ ...lockIdsOf(resource), resource, label, waitingMs })),
  );
  const odd = findOddClients(registry.records.clients.values());
  return { ...summarize(client, own, registry, odd), readAt, held, awaited, notes: registry.listNotes() };
}

function summarize(
  client: Client,
  held: readonly LockRow[],
  registry: ClientRegistry,
  odd: ReadonlySet<Client>,
): ClientSummary {
  const { view, info, statusReason, waits, omittedWaits, serverLists } = client;
  const blocked = held.flatMap(({ resource, severity }) => (severity === null ? [] : registry.listWaiters(resource)));
  const waitCount = waits.reduce((sum, { resources }) => sum + resources.length, omittedWaits);
  return {
    ...view,
    statusReason,
    startedAt: info.startedAt,
    version: String(info.version),
    holds: held.length,
    leftToExpire: held.filter(({ purpose, noExpiry }) => purpose === "expire" && !noExpiry).length,
    blocks: [...new Set(blocked.map(({ name }) => name))].sort(),
    waits: waitCount,
    nodeCounts: serverLists.length === 0 ? undefined : serverLists.map(({ count }) => count),
    hasOtherNodes: odd.has(client) || undefined,
  };
}

/** Sort key: clients that hold or wait come first, worst status first. Idle clients follow, best status first. */
function rank({ status, holds, waits }: ClientSummary): number {
  const place = WORST_FIRST.indexOf(status);
  return holds + waits > 0 ? place : 2 * WORST_FIRST.length - place;
}
