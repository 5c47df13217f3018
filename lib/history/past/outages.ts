// Derives outages, gaps and node failures from the timelines of a time range. Each entry of a timeline lasts until the
// next. `quorum` says how many of the `n` nodes could vote; `voting` is null while no console was running.

import type { History, HistoryEvent } from "@/lib/contract";
import type { Store } from "@/lib/database";
import { quorumOf } from "@/lib/engine/core";
import { type Range, readTimelines } from "./timelines";

/** A part of a range, epoch milliseconds. */
interface Period {
  readonly at: number;
  /** Null when it lasts until the end of the range. */
  readonly until: number | null;
}

/** A time in which too few nodes could vote. */
export type Outage = Extract<HistoryEvent, { readonly kind: "outage" }>;

const VOTING = ["admitted", "degraded"];

/** The outages and node failures of a range, each with its real start and end. Where the range cuts one, more is read. */
export async function readFailures(store: Store, lanes: Range & Pick<History, "quorum" | "nodes">, now: number) {
  let [read, outages, failures] = [lanes, outagesIn(lanes), nodeFailuresIn(lanes)];
  const isCut = ({ at, until }: Period): boolean => at === read.from || (until === null && read.to < now);
  // A wider range can be coarser, so it gives only the ends that were cut.
  const extend = <Event extends Period & { readonly isEndKnown: boolean }>(
    event: Event,
    wide: readonly Event[],
  ): Event => {
    const findAt = (time: number) =>
      wide.find(({ at, until }) => at <= time && time < (until ?? Number.POSITIVE_INFINITY));
    const { at } = (event.at === read.from && findAt(read.from)) || event;
    const { until, isEndKnown } = (event.until === null && findAt(read.to)) || event;
    return { ...event, at, until, isEndKnown };
  };
  for (let marginMs = 60_000; [...outages, ...failures].some(isCut); marginMs *= 16) {
    const range = { from: lanes.from - marginMs, to: Math.max(lanes.to, Math.min(now, lanes.to + marginMs)) };
    const wider = { ...range, ...(await readTimelines(store, range, now)) };
    const [wideOutages, wideFailures] = [outagesIn(wider), nodeFailuresIn(wider)];
    outages = outages.map((each) => extend(each, wideOutages));
    failures = failures.map((each) =>
      extend(
        each,
        wideFailures.filter(({ node, state }) => node === each.node && state === each.state),
      ),
    );
    read = wider;
  }
  return { outages, failures };
}

export function outagesIn({ quorum, nodes }: Pick<History, "quorum" | "nodes">): readonly Outage[] {
  const isOut = ({ voting, n }: History["quorum"][number]) => voting !== null && voting < quorumOf(n);
  return periodsOf(quorum, isOut).map(({ at, until, entries, next }) => {
    const isAway = (states: History["nodes"][number]["states"]) =>
      periodsOf(states, ({ state }) => state !== "unknown" && !VOTING.includes(state)).some(
        (away) => away.at < (until ?? Number.POSITIVE_INFINITY) && (away.until ?? Number.POSITIVE_INFINITY) > at,
      );
    return {
      ...{ kind: "outage", at, until, isEndKnown: next?.voting !== null, n: entries[0]?.n ?? 0 },
      voting: Math.min(...entries.map(({ voting }) => voting ?? 0)),
      nodes: nodes.filter(({ states }) => isAway(states)).map(({ node }) => node),
    };
  });
}

/** Periods without measurements. The part of a range that is still to come is not one. */
export function gapsIn({ quorum }: Pick<History, "quorum">, now: number) {
  const hasBegun = (quorum[0]?.at ?? 0) <= now;
  return periodsOf(quorum, ({ voting }) => voting === null)
    .filter(({ at }) => at <= now || !hasBegun)
    .map(({ at, until }) => ({ kind: "gap" as const, at, until }));
}

/** Times in which a node could not vote, or only slowly. */
export function nodeFailuresIn({ nodes }: Pick<History, "nodes">) {
  return nodes.flatMap(({ node, states }) =>
    states.flatMap(({ at, state }, index) => {
      const next = states[index + 1];
      if (state === "admitted" || state === "unknown") return [];
      const isEndKnown = next?.state !== "unknown";
      return [{ kind: "node" as const, node, state, at, until: next?.at ?? null, isEndKnown }];
    }),
  );
}

/** The periods in which consecutive entries satisfy `fits`. Each entry lasts until the next one. */
function periodsOf<Entry extends { readonly at: number }>(entries: readonly Entry[], fits: (entry: Entry) => boolean) {
  const periods: (Period & { until: number | null; readonly entries: Entry[]; next?: Entry })[] = [];
  let open: (typeof periods)[number] | null = null;
  for (const entry of entries) {
    if (!fits(entry)) {
      if (open !== null) Object.assign(open, { until: entry.at, next: entry });
      open = null;
    } else if (open === null) {
      open = { at: entry.at, until: null, entries: [entry] };
      periods.push(open);
    } else open.entries.push(entry);
  }
  return periods;
}
