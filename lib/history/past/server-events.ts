import {
  codedIdOf,
  compareEventHolds,
  type EventHold,
  joinGaps,
  joinPrimaries,
  type KeyFilter,
  SERVER_EVENT_KINDS,
  type ServerEvent,
} from "@/lib/contract";
import type { Store } from "@/lib/database";
import { groupReports, type Report } from "./group-reports";
import type { Range } from "./timelines";

/** The most reports read for each kind of event, so that frequent flushes do not hide a restart. */
const REPORTS_MAX = 500;
/** Two consoles notice one event within this time. */
const SAME_EVENT_MS = 15_000;

/** Restarts, failovers, flushes and evictions that touch a range, newest first. Hidden locks are counted, but not named. */
export async function readServerEvents(
  { database, ownRows }: Store,
  { from, to }: Range,
  maySee: KeyFilter,
  onLimit?: (kind: ServerEvent["kind"]) => void,
): Promise<ServerEvent[]> {
  const events: ServerEvent[] = [];
  for (const kind of SERVER_EVENT_KINDS) {
    const rows = await database
      .selectFrom("server_events")
      .select(["console", "event"])
      .where(ownRows())
      .where("kind", "=", kind)
      .where("until", ">=", from)
      .where("at", "<=", to)
      .orderBy("until", "desc")
      .limit(REPORTS_MAX)
      .execute();
    if (rows.length === REPORTS_MAX) onLimit?.(kind);
    const reports = rows.map(({ console, event }) => ({ console, event: JSON.parse(event) as ServerEvent }));
    // One period of evictions can outlast a console's restart, so its reports from one console may be joined.
    events.push(...groupReports(reports, { isAlike, isDistinct: () => kind !== "eviction" }).map(mergeReports));
  }
  return events
    .map((event) => ({ ...event, holds: event.holds.filter(({ resource }) => maySee(resource)) }))
    .sort((a, b) => b.at - a.at);
}

function isAlike(a: ServerEvent, b: ServerEvent): boolean {
  return Math.max(a.at - b.until, b.at - a.until) <= SAME_EVENT_MS && a.nodes.some((node) => b.nodes.includes(node));
}

function mergeReports(reports: readonly Report<ServerEvent>[]): ServerEvent {
  const events = reports.map(({ event }) => event);
  // Consoles may have seen a hold differently, and the worst fate counts.
  const all = events.flatMap((event) => event.holds).sort(compareEventHolds);
  const holds = [...Map.groupBy(all, ({ fingerprint, id }) => `${fingerprint} ${id}`).values()].map(([worst]) => worst);
  const count = (fate: EventHold["fate"] & string): number =>
    Math.max(holds.filter((hold) => hold.fate === fate).length, ...events.map(({ fates }) => fates?.[fate] ?? 0));
  const lostByConsole = [...Map.groupBy(reports, ({ console }) => console).values()].map((own) =>
    own.reduce((sum, { event }) => sum + event.lost, 0),
  );
  return {
    ...events.reduce((a, b) => (b.at < a.at ? b : a)),
    until: Math.max(...events.map(({ until }) => until)),
    gap: joinGaps(events.map(({ gap }) => gap)),
    primaries: joinPrimaries(events.map(({ primaries }) => primaries)),
    nodes: [...new Set(events.flatMap(({ nodes }) => nodes))].sort(),
    lost: Math.max(holds.filter(({ fate = "lost" }) => fate === "lost").length, ...lostByConsole),
    fates: events.some(({ fates }) => fates)
      ? { lost: count("lost"), gone: count("gone"), back: count("back"), kept: count("kept") }
      : undefined,
    holds: holds.map((hold) => ({ ...hold, pathId: codedIdOf(hold.resource) })),
  };
}
