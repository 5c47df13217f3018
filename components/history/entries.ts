import { countAffected, type HistoryEvent } from "@/lib/contract";

/** Events with one cause, newest first. An outage comes before the events of its nodes. */
export type Entry = readonly [HistoryEvent, ...HistoryEvent[]];

/** The locks that one event took went within this time of one another. Evictions are a period. */
const WITHIN_MS: Readonly<Record<string, number>> = {
  restarted: 15_000,
  failover: 15_000,
  flushed: 15_000,
  clock: 15_000,
  evicted: 5 * 60_000,
};
/** The locks of one stalled worker expire within one TTL. */
const STALL_MS = 30_000;

interface Origin {
  readonly key: string;
  readonly at: number;
  readonly withinMs: number;
}

function findOrigin(event: HistoryEvent): Origin | null {
  if (event.kind === "rerun") return { key: `rerun ${event.family}`, at: event.expiredAt, withinMs: STALL_MS };
  if (event.kind !== "double_holder") return null;
  const { cause, first, lock, at } = event.incident;
  const withinMs = WITHIN_MS[cause.kind];
  // Earlier versions stored an incident for each hold that followed the first.
  if (withinMs === undefined) return { key: `${first.fingerprint} ${lock.id}`, at: first.heldFrom, withinMs: 0 };
  return { key: cause.kind, at: first.heldUntil ?? at, withinMs };
}

/** The last nodes of an outage return shortly after the quorum. */
const RECOVERY_MS = 15_000;

/** A restart that lost locks keeps its own row, as does a node that is still down after the outage. */
function isPartOf(event: HistoryEvent, outage: Extract<HistoryEvent, { readonly kind: "outage" }>): boolean {
  if (event.kind !== "node" && (event.kind !== "restart" || countAffected(event) > 0)) return false;
  const nodes = event.kind === "node" ? [event.node] : event.nodes;
  if (!nodes.every((node) => outage.nodes.includes(node))) return false;
  if (event.until === null) return outage.until === null;
  return event.until >= outage.at && (outage.until === null || event.at <= outage.until + RECOVERY_MS);
}

/** The timeline and the export have shorter gaps too. */
const LISTED_GAP_MS_MIN = 1000;

function isListed(event: HistoryEvent): boolean {
  return event.kind !== "gap" || event.until === null || event.until - event.at >= LISTED_GAP_MS_MIN;
}

/** Joins the events of one outage, one server event's overlaps, and one stall's reruns. @param events newest first */
export function groupEvents(events: readonly HistoryEvent[]): Entry[] {
  const entries: { readonly events: [HistoryEvent, ...HistoryEvent[]]; readonly origins: Origin[] }[] = [];
  const outages = events.filter((event) => event.kind === "outage");
  const byOutage = Map.groupBy(events, (event) => outages.find((outage) => isPartOf(event, outage)) ?? event);
  for (const event of events.filter((each) => byOutage.has(each) && isListed(each))) {
    const parts = byOutage.get(event)?.filter((each) => each !== event) ?? [];
    const origin = findOrigin(event);
    const isNear = ({ key, at }: Origin): boolean => key === origin?.key && Math.abs(at - origin.at) <= origin.withinMs;
    const entry = origin === null ? undefined : entries.findLast(({ origins }) => origins.some(isNear));
    if (entry === undefined) entries.push({ events: [event, ...parts], origins: origin === null ? [] : [origin] });
    else if (origin !== null) {
      entry.events.push(event);
      entry.origins.push(origin);
    }
  }
  return entries.map((entry) => entry.events);
}

export function keyOf(event: HistoryEvent): string {
  const { kind, at } = event;
  if (event.kind === "double_holder") return event.incident.id;
  if ("id" in event) return `${kind} ${at} ${event.id}`;
  const own = { node: "node", stuck: "name", ttl: "name" }[kind as string];
  return `${kind} ${at} ${own === undefined ? "" : event[own as keyof HistoryEvent]}`;
}
