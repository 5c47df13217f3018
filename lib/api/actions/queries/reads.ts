import { setTimeout as sleep } from "node:timers/promises";
import * as z from "zod";
import {
  addPathId,
  auditEntryFor,
  auditListSchema,
  auditQuerySchema,
  clientDetailSchema,
  clientListSchema,
  clusterFor,
  clusterListSchema,
  clusterSchema,
  discoverySchema,
  EVERY_KEY,
  endpoint,
  explainOverlaps,
  explainSuccession,
  type Hold,
  historyMomentSchema,
  historyQuerySchema,
  historySchema,
  holdListSchema,
  holdsQuerySchema,
  type IncidentList,
  incidentListSchema,
  incidentsQuerySchema,
  type KeyFilter,
  type LockDetail,
  lockDetailSchema,
  lockListSchema,
  locksQuerySchema,
  maskIds,
  maySeeEveryKey,
  maySeeKey,
  mayUse,
  momentQuerySchema,
  type PatternStats,
  reviewSchema,
  statsQuerySchema,
  statsSchema,
} from "@/lib/contract";
import { isDatabaseFailure } from "@/lib/database";
import {
  readHistory,
  readHolds,
  readHoldsOf,
  readIncidents,
  readIncidentsOf,
  readMoment,
  readReruns,
  readStats,
} from "@/lib/history";
import { maskFamilyHolder, maskSessionsFor } from "@/lib/locks";
import { type ActionContext, type ConsoleContext, keyFilterOf, share } from "../context";
import { lockParamsSchema } from "../input";
import { findUndo } from "../removal/undo";
import { readExactKey } from "./exact-key";

// Endpoints that only read.

/** A lock's state is live data, and must not wait for a slow database. */
const STORED_WAIT_MS = 250;
const TIMELINE_HOLDS_MAX = 25;
const HOUR_MS = 60 * 60 * 1000;

export const listClusters = endpoint("GET /clusters", {
  summary: "List clusters",
  isOfConsole: true,
  answer: clusterListSchema,
  run: async (_, { console, caller }: ConsoleContext) => ({
    clusters: console.summaries().filter(({ id }) => mayUse(caller.person, id)),
  }),
});

export const readCluster = endpoint("GET /cluster", {
  summary: "Get node and quorum health",
  answer: clusterSchema,
  run: async (_, { cluster, caller }: ActionContext) => clusterFor(caller.person, cluster.status()),
});

export const listLocks = endpoint("GET /locks", {
  summary: "List locks found on any node",
  query: locksQuerySchema,
  answer: lockListSchema,
  async run({ query }, context: ActionContext) {
    const list = await context.cluster.inventory.list(query, context.caller.person);
    const exactKey = query.cursor === undefined && !query.offset ? await readExactKey(query.q, context) : undefined;
    return { ...list, ...(exactKey && { exactKey }) };
  },
});

export const readLock = endpoint("GET /locks/{id}", {
  summary: "Get the per-node state of a lock, even if it is free",
  params: lockParamsSchema,
  answer: lockDetailSchema,
  run: ({ params: { resource } }, context: ActionContext) =>
    share(context, ["lock", resource], () => readDetail(resource, context)),
});

async function readDetail(resource: string, context: ActionContext): Promise<LockDetail> {
  const { cluster, caller } = context;
  const { inventory, store, wallClock } = cluster;
  const stored = readHoldsOf(store, resource, { from: 0, to: Math.round(wallClock()), limit: TIMELINE_HOLDS_MAX });
  const inTime = Promise.race([stored.catch(() => []), sleep(STORED_WAIT_MS, [], { ref: false })]);
  const detail = await inventory.lookup.detail(resource, caller.person, inTime, caller.person, caller.person);
  const pendingAlert = await cluster.alerts.applySilences(detail.pendingAlert, [resource]);
  return { ...detail, pendingAlert, undo: findUndo(context, resource) };
}

export const listHolds = endpoint("GET /locks/{id}/holds", {
  summary: "List the recorded holds of a lock, newest first, even if it is free",
  params: lockParamsSchema,
  query: holdsQuerySchema,
  answer: holdListSchema,
  async run({ params: { resource }, query }, context: ActionContext) {
    const { inventory, incidents, recorder, rules, store, wallClock } = context.cluster;
    const recent = await inventory.lookup.listHolds(resource);
    if (!keyFilterOf(context)(resource)) {
      const notes = ["You do not have permission to see the holds of this key."];
      return {
        readAt: Math.round(wallClock()),
        pattern: maskIds(resource),
        holds: [],
        hasMore: false,
        gaps: [],
        sampled: false,
        notes,
      };
    }
    const now = Math.round(wallClock());
    const [stored, found] = await Promise.all([
      readHolds(
        store,
        { ...query, ...recent, resource, showsAddresses: maySeeKey(context.caller.person, resource) },
        now,
        inventory.familyOf,
      ),
      readIncidentsOf(store, incidents.list(), resource, { from: query.from ?? 0, to: query.to ?? now }),
    ]);
    const { names } = inventory;
    const holds = stored.holds.map((hold) => ({ ...hold, label: names.showStoredName(resource, hold.label) }));
    const list = { ...stored, holds };
    const isLeftToExpire = ({ client }: Hold): boolean =>
      rules.match(resource)?.intent === "expire" ||
      (client !== null && recent.holds.some((hold) => hold.isExcused && hold.client?.name === client.name));
    const overlaps = explainOverlaps(
      found.map((each) => names.showStoredIncident(each)),
      list.holds,
      isLeftToExpire,
    );
    return {
      ...list,
      holds: inventory.conclusions.annotate(resource, list.holds),
      saturation: recorder.busy.findSaturation(resource),
      overlaps,
      succession: overlaps.length === 0 ? explainSuccession(list, query.from) : undefined,
    };
  },
});

export const listStats = endpoint("GET /stats", {
  summary: "Get holds, expiries and waiting by family for a time range",
  query: statsQuerySchema,
  answer: statsSchema,
  async run({ query }, context: ActionContext) {
    const { inventory, store, recorder, wallClock } = context.cluster;
    // A database that refuses writes can still be read.
    await recorder.flush().catch(() => undefined);
    const now = Math.round(wallClock());
    const { to = now } = query;
    const from = Math.min(query.from ?? Math.max(0, to - HOUR_MS), to);
    const range = { from, to, isTrimmed: query.trim !== undefined };
    const stats = await readStats(store, range, now, query.pattern, keyFilterOf(context), inventory.familyOf);
    return { ...stats, patterns: stats.patterns.map((each) => showStoredHolders(each, context)) };
  },
});

/** Holders whose masked names are equal become one. */
function showStoredHolders(stats: PatternStats, { cluster: { inventory }, caller }: ActionContext): PatternStats {
  const byName = Map.groupBy(stats.holders, ({ name }) => inventory.names.showStoredName(stats.pattern, name));
  const holders = [...byName].flatMap(([name, own]) => {
    const sum = (field: "holds" | "heldMs"): number => own.reduce((total, each) => total + (each[field] ?? 0), 0);
    if (name === null) return [];
    return { name: maskFamilyHolder(caller.person, stats.pattern, name), holds: sum("holds"), heldMs: sum("heldMs") };
  });
  return { ...stats, holders };
}

export const listClients = endpoint("GET /clients", {
  summary: "List client processes that use the engine, with their status",
  answer: clientListSchema,
  run: async (_, { cluster: { inventory } }: ActionContext) => inventory.listClients(),
});

export const readClient = endpoint("GET /clients/{id}", {
  summary: "Get an engine client with the locks that it holds and waits for",
  params: z.object({ id: z.string().max(64).describe("Client ID, from `GET /clients`.") }),
  answer: clientDetailSchema,
  async run({ params }, context: ActionContext) {
    const client = await context.cluster.inventory.readClient(params.id);
    const maySee = keyFilterOf(context);
    return {
      ...client,
      held: client.held.filter(({ resource }) => maySee(resource)),
      awaited: client.awaited.filter(({ resource }) => maySee(resource)),
    };
  },
});

export const listIncidents = endpoint("GET /incidents", {
  summary: "List incidents, newest first: overlapping holds, quorum outages and, if requested, jobs that ran again",
  query: incidentsQuerySchema,
  answer: incidentListSchema,
  async run({ query }, context: ActionContext) {
    const list = await share(context, ["incidents", query], () => incidentList(context, query.include === "reruns"));
    const maySee = keyFilterOf(context);
    const { names } = context.cluster.inventory;
    return {
      ...list,
      incidents: list.incidents
        .filter((each) => each.kind === "outage" || maySee(each.lock.resource))
        .map((each) => (each.kind === "double_holder" ? names.showStoredIncident(each) : each)),
    };
  },
});

async function incidentList({ cluster }: ActionContext, hasReruns: boolean): Promise<IncidentList> {
  const { store, incidents, inventory, wallClock } = cluster;
  const readAt = Math.round(wallClock());
  try {
    const list = await readIncidents(store, incidents, readAt);
    const reruns = hasReruns ? await readReruns(store, { from: 0, to: readAt }, inventory.familyOf) : [];
    return { ...list, incidents: [...list.incidents, ...reruns].sort((a, b) => b.at - a.at) };
  } catch (error) {
    if (!isDatabaseFailure(error)) throw error;
    const seen = incidents
      .list()
      .map(addPathId)
      .sort((a, b) => b.at - a.at);
    return { readAt, since: incidents.since, incidents: seen, historyUnavailable: true };
  }
}

export const discover = endpoint("GET /discovery", {
  summary: "Sample each node's keys and report which look like locks; one sample at a time",
  answer: discoverySchema,
  run: async (_, { cluster: { discovery, inventory }, caller }: ActionContext) =>
    discovery.run(inventory.names.createKeyFilter(caller.person, "data"), inventory.familyOf),
});

export const reviewPossibleLocks = endpoint("GET /review", {
  summary: "List possible locks by family with their evidence, the likeliest first",
  answer: reviewSchema,
  run: (_, context: ActionContext) =>
    share(context, ["review"], () => context.cluster.inventory.review(context.caller.person)),
});

export const listActions = endpoint("GET /audit", {
  summary: "List audit log entries, newest first",
  query: auditQuerySchema,
  answer: auditListSchema,
  async run({ query }, context: ActionContext) {
    const { audit } = context.cluster;
    const maySee = findAuditFilter(context);
    // One more than requested, to know whether another page follows.
    const found = await audit.list({ ...query, maySee, limit: query.limit + 1 });
    const { person } = context.caller;
    const entries = found.slice(0, query.limit).map((entry) => auditEntryFor(person, entry, maySee ?? EVERY_KEY));
    const nextCursor = found.length > entries.length ? (entries.at(-1)?.id ?? null) : null;
    const unreadable = await audit.unreadable();
    return { entries, nextCursor, ...(unreadable === null ? {} : { unreadable }) };
  },
});

function findAuditFilter({ cluster, caller: { person } }: ActionContext): KeyFilter | undefined {
  return maySeeEveryKey(person) ? undefined : cluster.inventory.names.createAuditFilter(person);
}

const DAY_MS = 24 * HOUR_MS;

export const listHistory = endpoint("GET /history", {
  summary: "Get quorum, node states, lock counts and events for a time range",
  query: historyQuerySchema,
  answer: historySchema,
  async run({ query }, context: ActionContext) {
    const { inventory, store, wallClock } = context.cluster;
    return share(context, ["history", query], async () => {
      const now = Math.round(wallClock());
      const to = query.to ?? now;
      const range = { ...query, from: Math.min(query.from ?? Math.max(0, to - DAY_MS), to), to };
      const showText = (text: string): string => maskSessionsFor(context.caller.person, text);
      const asked = { ...range, maySee: findAuditFilter(context), showText };
      const history = await readHistory(store, asked, now, keyFilterOf(context), inventory.familyOf);
      const events = history.events.map((event) =>
        event.kind === "double_holder"
          ? { ...event, incident: inventory.names.showStoredIncident(event.incident) }
          : event,
      );
      return { ...history, events };
    });
  },
});

export const readHistoryMoment = endpoint("GET /history/moment", {
  summary: "Get nodes and locks with issues at a point in time",
  query: momentQuerySchema,
  answer: historyMomentSchema,
  async run({ query }, context: ActionContext) {
    const moment = await readMoment(context.cluster.store, query.at, Math.round(context.cluster.wallClock()));
    const maySee = keyFilterOf(context);
    return {
      ...moment,
      locks: moment.locks
        .filter(({ resource }) => maySee(resource))
        .map((lock) => ({ ...lock, family: context.cluster.inventory.familyOf(lock.resource) })),
      doubleHolders: moment.doubleHolders
        .filter(({ lock }) => maySee(lock.resource))
        .map((each) => context.cluster.inventory.names.showStoredIncident(each)),
    };
  },
});
