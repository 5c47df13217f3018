import {
  type DoubleHolder,
  describeNewPrimaries,
  type HistoryEvent,
  type HistoryKind,
  isPossibleOverlap,
  type Rerun,
  type ServerEvent,
} from "@/lib/contract";
import type { Store } from "@/lib/database";
import { actionEvents } from "./actions";
import type { gapsIn, nodeFailuresIn, Outage } from "./outages";
import type { HistoryReadOptions } from "./read-history";
import type { StuckLockGroup } from "./stuck";

/** Events that are listed one by one, besides actions. */
const EVENTS_MAX = 500;

const SEARCH_WORDS: Readonly<Record<ServerEvent["kind"], string>> = {
  restart: "restarts restarted",
  failover: "failovers",
  flush: "flushes flushed flushdb flushall",
  eviction: "evictions evicted",
};

/** An event other than an action, with the resources and words that a search matches it by. */
interface SearchableEvent {
  readonly event: HistoryEvent;
  readonly resources: readonly string[];
  readonly words: string;
}

/** What `readHistory` has already read about the range. */
interface EventSources {
  readonly stepMs: number;
  readonly failures: ReturnType<typeof nodeFailuresIn>;
  readonly stuck: readonly StuckLockGroup[];
  readonly outages: readonly Outage[];
  readonly gaps: ReturnType<typeof gapsIn>;
  readonly doubleHolders: readonly DoubleHolder[];
  readonly serverEvents: readonly ServerEvent[];
  readonly reruns: readonly Rerun[];
  /** The kinds of which only the newest events were read. */
  readonly limitedKinds: ReadonlySet<HistoryKind>;
}

/** What happened in a range and fits the filter, newest first. `isCut`: some other than actions may be missing. */
export async function eventsIn(
  store: Store,
  asked: HistoryReadOptions,
  known: EventSources,
): Promise<{ readonly events: HistoryEvent[]; readonly isCut: boolean }> {
  const { tz: _, kind, showText = (text) => text, ...filter } = asked;
  const isAnyAction = filter.actor !== undefined || filter.action !== undefined || filter.correlation !== undefined;
  const isOnlyActions = isAnyAction || kind === "action";
  const others = isOnlyActions ? [] : otherEvents(known);
  const fits = fitsWords(filter.q ?? "");
  const chosen = others
    .filter(({ event, resources, words }) => {
      const isAbout = filter.resource === undefined || resources.includes(filter.resource);
      return isAbout && (kind === undefined || event.kind === kind) && fits(filter.q ? showText(words) : words);
    })
    .map(({ event }) => event)
    .toSorted(newestFirst);
  const actions = kind === undefined || kind === "action" ? await actionEvents(store, filter, known.stepMs) : [];
  const events = [...actions, ...chosen.slice(0, EVENTS_MAX), ...toOverflowEvents(chosen.slice(EVENTS_MAX))];
  const isLimited = !isOnlyActions && (kind === undefined ? known.limitedKinds.size > 0 : known.limitedKinds.has(kind));
  return { events: events.toSorted(newestFirst), isCut: isLimited || chosen.length > EVENTS_MAX };
}

function otherEvents(known: EventSources): readonly SearchableEvent[] {
  const { failures, stuck, outages, gaps, doubleHolders, serverEvents, reruns } = known;
  return [
    ...outages.map((outage) => ({
      event: outage,
      resources: [],
      words: `outage no quorum ${outage.nodes.map((node) => `node ${node}`).join(" ")}`,
    })),
    ...gaps.map((gap) => ({ event: gap, resources: [], words: "no console gap no data not observed" })),
    ...failures.map((failure) => ({
      event: failure,
      resources: [],
      words: `node ${failure.node} ${failure.state}`,
    })),
    ...doubleHolders.map((incident) => ({
      event: { at: incident.at, kind: "double_holder" as const, incident },
      resources: [incident.lock.resource],
      words: `double holder two holders ${isPossibleOverlap(incident) ? "possible overlap" : "confirmed overlap"} ${incident.lock.resource} ${incident.first.label} ${incident.second.label} ${incident.cause.text}`,
    })),
    ...reruns.map((event) => ({
      event,
      resources: [event.lock.resource],
      words: `reruns stalled job ran twice ${event.lock.resource}`,
    })),
    ...serverEvents.map((event) => {
      const resources = event.holds.map(({ resource }) => resource);
      const losses = event.holds.map(({ resource, fate = "lost" }) => `locks ${fate} ${resource}`).join(" ");
      const place = `nodes ${event.nodes.join(" ")} ${describeNewPrimaries(event) ?? ""}`;
      return { event, resources, words: `${SEARCH_WORDS[event.kind]} ${place} ${losses}` };
    }),
    ...stuck.map(({ event, resources }) => ({
      event,
      resources,
      words: `${event.kind} ${resources.join(" ")} ${event.evidence.join(" ")}`,
    })),
  ];
}

/** Whether a text has each of the words. */
function fitsWords(q: string): (text: string) => boolean {
  const words = q.toLowerCase().split(/\s+/);
  return (text) => {
    const folded = text.toLowerCase();
    return words.every((word) => folded.includes(word));
  };
}

/**
 * One `more` event that stands for the events beyond the list's limit; none if there are none.
 *
 * @param events newest first
 */
function toOverflowEvents(events: readonly HistoryEvent[]): readonly HistoryEvent[] {
  const [latest, oldest] = [events[0], events.at(-1)];
  if (latest === undefined || oldest === undefined) return [];
  return [{ kind: "more", at: oldest.at, until: latest.at, count: events.length }];
}

function newestFirst(a: HistoryEvent, b: HistoryEvent): number {
  return b.at - a.at;
}
