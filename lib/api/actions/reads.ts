import * as z from "zod";
import {
  auditListSchema,
  auditQuerySchema,
  clientDetailSchema,
  clientListSchema,
  clusterFor,
  clusterListSchema,
  clusterSchema,
  discoverySchema,
  endpoint,
  historyMomentSchema,
  historyQuerySchema,
  historySchema,
  holdTrendSchema,
  type IncidentList,
  incidentListSchema,
  lockDetailSchema,
  lockListSchema,
  locksQuerySchema,
  mayUse,
  momentQuerySchema,
  namePatternOf,
} from "@/lib/contract";
import { isDatabaseFailure } from "@/lib/database";
import { readHistory, readHolds, readIncidents, readMoment } from "@/lib/history";
import type { ActionContext, ConsoleContext } from "./context";
import { lockParamsSchema } from "./input";

// Endpoints that only read.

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
  run: async ({ query }, { cluster, caller }: ActionContext) => cluster.inventory.list(query, caller.person),
});

export const readLock = endpoint("GET /locks/{id}", {
  summary: "Get the per-node state of a lock, even if it is free",
  params: lockParamsSchema,
  answer: lockDetailSchema,
  run: async ({ params }, { cluster, caller }: ActionContext) =>
    cluster.inventory.detail(params.resource, caller.person),
});

export const listClients = endpoint("GET /clients", {
  summary: "List client processes that use the engine, with their status",
  answer: clientListSchema,
  run: async (_, { cluster: { inventory } }: ActionContext) => inventory.listClients(),
});

export const readClient = endpoint("GET /clients/{id}", {
  summary: "Get a client with the locks that it holds and waits for",
  params: z.object({ id: z.string().max(64) }),
  answer: clientDetailSchema,
  run: async ({ params }, { cluster: { inventory } }: ActionContext) => inventory.readClient(params.id),
});

export const readHoldTimes = endpoint("GET /locks/{id}/hold-times", {
  summary: "Get hold times of similarly named locks over the last seven days",
  params: lockParamsSchema,
  answer: holdTrendSchema,
  async run({ params }, { cluster: { store, wallClock } }: ActionContext) {
    const name = namePatternOf(params.resource);
    return name === null ? { name, times: [] } : readHolds(store, name, Math.round(wallClock()));
  },
});

export const listIncidents = endpoint("GET /incidents", {
  summary: "List detected overlaps and quorum outages, newest first",
  answer: incidentListSchema,
  run: async (_, context: ActionContext) => incidentList(context),
});

/** Also for the pages that show incidents. */
function incidentList({ cluster: { store, incidents, wallClock } }: ActionContext): Promise<IncidentList> {
  const readAt = Math.round(wallClock());
  return readIncidents(store, incidents, readAt).catch((error: unknown) => {
    if (!isDatabaseFailure(error)) throw error;
    const seen = incidents.list().toSorted((a, b) => b.at - a.at);
    return { readAt, since: incidents.since, incidents: seen, historyUnavailable: true };
  });
}

export const discover = endpoint("GET /discovery", {
  summary: "Sample each node's keys and report which look like locks; one sample at a time",
  answer: discoverySchema,
  run: async (_, { cluster: { discovery, inventory }, caller }: ActionContext) =>
    discovery.run((key) => inventory.isVisibleTo(caller.person, key)),
});

export const listActions = endpoint("GET /audit", {
  summary: "List audit log entries, newest first",
  query: auditQuerySchema,
  answer: auditListSchema,
  async run({ query }, { cluster: { audit } }: ActionContext) {
    // One more than requested, to know whether another page follows.
    const found = await audit.list({ ...query, limit: query.limit + 1 });
    const entries = found.slice(0, query.limit);
    const nextCursor = found.length > entries.length ? (entries.at(-1)?.id ?? null) : null;
    const unreadable = await audit.unreadable();
    return { entries, nextCursor, ...(unreadable === null ? {} : { unreadable }) };
  },
});

const DAY_MS = 24 * 60 * 60 * 1000;

export const listHistory = endpoint("GET /history", {
  summary: "Get quorum, node states, lock counts and events for a time range",
  query: historyQuerySchema,
  answer: historySchema,
  async run({ query }, { cluster: { store, wallClock } }: ActionContext) {
    const to = query.to ?? Math.round(wallClock());
    return readHistory(store, { ...query, from: Math.min(query.from ?? to - DAY_MS, to), to });
  },
});

export const readHistoryMoment = endpoint("GET /history/moment", {
  summary: "Get nodes and locks with issues at a point in time",
  query: momentQuerySchema,
  answer: historyMomentSchema,
  run: async ({ query }, { cluster: { store } }: ActionContext) => readMoment(store, query.at),
});
