// Keys of the SWR cache, and URLs of the event streams. Requests go through `call`.

const BASE = "/api/v1";

export const keys = {
  readiness: "/readyz",
  me: `${BASE}/me`,
  session: `${BASE}/session`,
  cluster: `${BASE}/cluster`,
  restartChecks: `${BASE}/cluster/can-restart`,
  /** The rows that the page shows. */
  locks: `${BASE}/locks`,
  /** @param id percent-encoded, as in `LockState` */
  lock: (id: string) => `${BASE}/locks/${id}`,
  notes: (id: string) => `${BASE}/locks/${id}/notes`,
  holds: (id: string) => `${BASE}/locks/${id}/holds`,
  trace: `${BASE}/trace`,
  stats: `${BASE}/stats`,
  clients: `${BASE}/clients`,
  causes: `${BASE}/causes`,
  families: `${BASE}/families`,
  audit: `${BASE}/audit`,
  /** @param id `correlationId` of the action */
  action: (id: string) => `${BASE}/audit?correlation=${encodeURIComponent(id)}`,
  alerts: `${BASE}/alerts`,
  incidents: `${BASE}/incidents`,
  discovery: `${BASE}/discovery`,
  review: `${BASE}/review`,
  rules: `${BASE}/rules`,
  historyStart: `${BASE}/history?from=0&to=0`,
  history: `${BASE}/history`,
  /** @param at epoch milliseconds */
  moment: (at: number) => `${BASE}/history/moment?at=${at}`,
  /** @param query without the question mark */
  eventsOf: (query: string) => `${BASE}/events?${query}`,
  lab: `${BASE}/lab`,
  labRun: (id: string) => `${BASE}/lab/runs/${id}`,
  labEvents: (viewer: string) => `${BASE}/lab/events?viewer=${viewer}`,
} as const;
