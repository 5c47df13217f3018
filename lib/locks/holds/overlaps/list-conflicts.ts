// Finds pairs of clients whose lists of masters differ so much that each can get a quorum for the same lock at the same
// time. With the lists A, B, C and C, D, E, one client can lock A and B while the other locks D and E. Times are
// monotonic milliseconds.

import { append, type ClientIdentity, createHold, type HoldRecord } from "@/lib/contract";
import type { Client, Hold } from "../../observe/clients/client";
import { allowsTwoQuorums, countSharedAtMost } from "../../observe/clients/server-lists";
import type { Holds } from "../holds";
import { isDispossessed } from "../state";
import { findReportedOverlap, type Overlap } from "./overlaps";

/** The age up to which a client's report counts as current. Clients report once a second. */
const FRESH_REPORT_MS = 3000;
/** The most distinct lists of masters that are compared, since the work grows with the number of pairs. */
const LISTS_MAX = 100;
const FAMILIES_MAX = 1000;
/** Holders of one lock that are compared. */
const HOLDERS_MAX = 10;

/** Two clients of one family whose quorums need not intersect. */
export interface ListConflict {
  /** The one lock of the family on which the conflict is reported. */
  readonly resource: string;
  readonly clients: readonly [ClientIdentity, ClientIdentity];
  /** The lengths of their lists, and how many servers are on both at most. */
  readonly counts: readonly [number, number];
  readonly shared: number;
}

/**
 * The current conflicts between lists of masters, and the overlaps that they cause. Both are derived from the clients'
 * latest reports and the recorded holds.
 */
export class ListConflicts {
  readonly #holds: Holds;
  /** Both maps are keyed by resource. */
  #conflicts = new Map<string, ListConflict>();
  #overlaps = new Map<string, Overlap>();

  constructor(holds: Holds) {
    this.#holds = holds;
  }

  findConflict(resource: string): ListConflict | null {
    return this.#conflicts.get(resource) ?? null;
  }

  /** Set while two clients report the lock as theirs. */
  findOverlap(resource: string): Overlap | null {
    return this.#overlaps.get(resource) ?? null;
  }

  has(resource: string): boolean {
    return this.#conflicts.has(resource) || this.#overlaps.has(resource);
  }

  listResources(): string[] {
    return [...this.#conflicts.keys(), ...this.#overlaps.keys()];
  }

  /** Call it after each poll of the clients. @returns the locks to assess again */
  update(all: Iterable<Client>, isLock: (resource: string) => boolean, now: number): string[] {
    const before = this.listResources();
    const clients = selectSuspects([...all].filter(({ absentSince }) => absentSince === null));
    this.#conflicts = this.#findConflicts(clients, isLock);
    this.#overlaps = this.#findOverlaps(clients, isLock, now);
    return [...before, ...this.listResources()];
  }

  #findConflicts(clients: readonly Client[], isLock: (resource: string) => boolean): Map<string, ListConflict> {
    const conflicts = new Map<string, ListConflict>();
    if (clients.length === 0) return conflicts;
    const listsById = new Map(clients.map((client) => [client.info.id, { client, key: encodeLists(client) }]));
    const families = new Map<string, { readonly resource: string; readonly users: Map<string, Client> }>();
    const noteUse = (resource: string, clientId = ""): void => {
      const user = listsById.get(clientId);
      if (user === undefined || !isLock(resource)) return;
      const name = this.#holds.families.find(resource);
      if (!families.has(name) && families.size < FAMILIES_MAX) families.set(name, { resource, users: new Map() });
      families.get(name)?.users.set(user.key, user.client);
    };
    // Few short holds are ever reported, so a conflict lasts as long as its clients do.
    for (const conflict of this.#conflicts.values())
      for (const { id } of conflict.clients) noteUse(conflict.resource, id);
    // The conflict is reported on a lock of the client with the shortest list, so it also explains that lock's missing
    // keys.
    const countServers = ({ serverLists }: Client): number => serverLists[0]?.count ?? 0;
    for (const { info, holds, waits } of clients.toSorted((a, b) => countServers(a) - countServers(b)))
      for (const { resources } of [...holds.values(), ...waits]) for (const name of resources) noteUse(name, info.id);
    for (const { info, latestLocks } of clients) for (const name of latestLocks.keys()) noteUse(name, info.id);
    for (const { resource, client } of this.#holds.table.listConfirmed()) noteUse(resource, client?.id);
    for (const { resource, users } of families.values()) {
      // A process can have several lists, and which one a family uses is unknown. So every pair of lists must conflict.
      const [one, other] = listPairs([...users.values()]).find((pair) => compareLists(...pair).every(Boolean)) ?? [];
      const [list, otherList] = [one?.serverLists[0], other?.serverLists[0]];
      if (!(one && other && list && otherList)) continue;
      conflicts.set(resource, {
        resource,
        clients: [identify(one), identify(other)],
        counts: [list.count, otherList.count],
        shared: countSharedAtMost(list, otherList),
      });
    }
    return conflicts;
  }

  #findOverlaps(clients: readonly Client[], isLock: (resource: string) => boolean, now: number): Map<string, Overlap> {
    const holders = new Map<string, { readonly client: Client; readonly hold: Hold }[]>();
    for (const client of clients)
      for (const hold of client.holds.values())
        if (now - hold.reportedAt < FRESH_REPORT_MS)
          for (const resource of hold.resources) append(holders, resource, { client, hold });
    const overlaps = new Map<string, Overlap>();
    for (const [resource, all] of holders) {
      if (all.length < 2 || !isLock(resource)) continue;
      // A holder whose keys were taken has an incident with that cause.
      const taken = this.#holds.list(resource).filter(isDispossessed);
      const intact = all
        .filter(({ hold }) => !taken.some(({ fingerprint }) => fingerprint === hold.fingerprint))
        .sort((a, b) => a.hold.startedAt - b.hold.startedAt);
      const [overlap] = listPairs(intact.slice(0, HOLDERS_MAX))
        .filter(([one, other]) => compareLists(one.client, other.client).some(Boolean))
        .flatMap(([one, other]) => findReportedOverlap(toRecord(resource, one), toRecord(resource, other)) ?? []);
      if (overlap !== undefined) overlaps.set(resource, overlap);
    }
    return overlaps;
  }
}

/** The clients with a list that conflicts with any other list; normally none. */
function selectSuspects(clients: readonly Client[]): Client[] {
  const withLists = clients.filter(({ serverLists }) => serverLists.length > 0);
  const groups = [...Map.groupBy(withLists, encodeLists).values()].slice(0, LISTS_MAX);
  return groups.filter(([one]) => groups.some(([other]) => compareLists(one, other).some(Boolean))).flat();
}

function encodeLists({ serverLists }: Client): string {
  return serverLists.map(({ count, ids }) => `${count} ${ids}`).join(";");
}

/** For each pair of their lists, whether it allows two quorums. */
function compareLists(one: Client, other: Client): boolean[] {
  return one.serverLists.flatMap((list) => other.serverLists.map((each) => allowsTwoQuorums(list, each)));
}

function listPairs<Item>(items: readonly Item[]): [Item, Item][] {
  return items.flatMap((one, index) => items.slice(index + 1).map((other): [Item, Item] => [one, other]));
}

function identify({ view: { id, name, host, pid } }: Client): ClientIdentity {
  return { id, name, host, pid };
}

/** A hold as only its client shows it: the console's nodes may have too few of its keys, or none. */
function toRecord(resource: string, { client, hold }: { readonly client: Client; readonly hold: Hold }): HoldRecord {
  return {
    ...createHold(resource, hold.fingerprint, hold.startedAt),
    kind: "hold",
    client: identify(client),
    isStartExact: true,
    firstSeenAt: hold.firstReportedAt,
    expiresAt: hold.reportedAt + hold.validMs,
    provenFrom: hold.startedAt,
    provenUntil: hold.askedAt,
  };
}
