import {
  atLeast,
  capitalize,
  countAffected,
  countOf,
  type DoubleHolder,
  describeNewPrimaries,
  formatDuration,
  isExpectedOverlap,
  isPossibleOverlap,
  readableKey,
  type ServerEvent,
  summarizeFates,
} from "@/lib/contract";
import type { Deletion } from "@/lib/database";
import type { FreedLocks, ReleaseRequests } from "./actions";
import { describeDeletion } from "./deleted";
import type { nodeFailuresIn, Outage } from "./outages";
import type { StuckLockGroup } from "./stuck";
import type { Range } from "./timelines";

/** Entries of one kind that are named; the others are counted. */
const NAMED_MAX = 3;
const NAME_LENGTH_MAX = 100;
const DAY_MS = 24 * 60 * 60 * 1000;
/** A shorter period is written with its duration, since both ends may be in the same minute. */
const SHORT_MS = 10 * 60 * 1000;

const OVERLAP_NOTE = " (also expected if the force-expired holder was dead)";

const SERVER_EVENT_NOUNS: Readonly<Record<ServerEvent["kind"], readonly [one: string, several: string]>> = {
  restart: ["Restart", "restarts"],
  failover: ["Failover", "failovers"],
  flush: ["Flush", "flushes"],
  eviction: ["Evictions", "periods of evictions"],
};

interface SummaryFacts {
  readonly outages: readonly Outage[];
  readonly nodeFailures: Readonly<ReturnType<typeof nodeFailuresIn>>;
  readonly stuck: readonly StuckLockGroup[];
  readonly releaseRequests: readonly ReleaseRequests[];
  readonly freed: readonly FreedLocks[];
  readonly doubleHolders: readonly DoubleHolder[];
  readonly serverEvents: readonly ServerEvent[];
  readonly deleted?: readonly Deletion[];
  readonly gaps: readonly { readonly at: number; readonly until: number | null }[];
}

/** A sentence for each period whose records are gone. */
export function describeDeletions(range: Range, deleted: readonly Deletion[], timeZone: string): string[] {
  const words = new TimeFormatter(range, timeZone);
  return deleted.map((each) => describeDeletion(each, words.period({ at: each.from, until: each.until })));
}

/** What happened, as sentences for a ticket. @param timeZone of all times, such as `Europe/Berlin` */
export function summaryOf(range: Range, happened: SummaryFacts, timeZone: string): string {
  const words = new TimeFormatter(range, timeZone);
  const { outages, freed, doubleHolders, serverEvents, gaps, deleted = [] } = happened;
  const losses = serverEvents.filter((event) => countAffected(event) > 0);
  const possible = doubleHolders.filter((incident) => isPossibleOverlap(incident) && !isExpectedOverlap(incident));
  // A gap that covers the whole range means that nothing was measured.
  const isMeasured = !gaps.some(({ at, until }) => at === range.from && until === null);
  const said = [
    ...outageSentences(outages, words, range),
    ...holderSentences(
      doubleHolders.filter((incident) => !isPossibleOverlap(incident)),
      "confirmed overlap",
      words,
    ),
    ...holderSentences(possible, "possible overlap", words),
    ...serverSentences(losses, words),
    ...nodeSentences(happened.nodeFailures, words, range),
    // With a single server, the outage sentence already reports the node's downtime.
    ...(outages.some(({ n }) => n === 1) ? [] : earlierNodeSentences(happened.nodeFailures)),
    ...stuckSentences(happened.stuck),
    ...requestSentences(happened.releaseRequests),
    ...freedSentences(freed),
    ...holderSentences(doubleHolders.filter(isExpectedOverlap), "possible overlap", words, OVERLAP_NOTE),
    ...serverSentences(
      serverEvents.filter((event) => countAffected(event) === 0),
      words,
    ),
    ...describeDeletions(range, deleted, timeZone),
    ...gapSentences(gaps, words),
  ];
  const isCalm = outages.length + freed.length + doubleHolders.length + losses.length === 0;
  const calm = "No outages, force-expires or revokes.";
  const meanwhile = `In the recorded periods: ${calm.charAt(0).toLowerCase()}${calm.slice(1)}`;
  // The claim that nothing happened needs complete records. Deleted holds do not affect it.
  const isKept = deleted.every(({ what }) => what === "holds");
  return [
    words.heading(),
    ...(isCalm && isMeasured && isKept ? [gaps.length === 0 ? calm : meanwhile] : []),
    ...said,
  ].join(" ");
}

function outageSentences(outages: readonly Outage[], words: TimeFormatter, { to }: Range): readonly string[] {
  const state = outages.every(({ n }) => n === 1) ? "node unavailable" : "no quorum";
  if (outages.length <= NAMED_MAX) {
    return outages.toReversed().map((outage) => {
      const end = outage.isEndKnown ? "" : " or longer";
      return outage.until === null
        ? `${capitalize(state)} since ${words.time(outage.at)}.`
        : `${words.period(outage)} ${state}${end}.`;
    });
  }
  const lengthOf = ({ at, until }: Outage) => (until ?? to) - at;
  const longest = outages.reduce((a, b) => (lengthOf(b) > lengthOf(a) ? b : a));
  const all = formatDuration(outages.reduce((sum, outage) => sum + lengthOf(outage), 0));
  return [
    `${outages.length} outages (${state}), total ${atLeast(
      all,
      outages.some(({ isEndKnown }) => !isEndKnown),
    )}, longest ${words.period(longest)}.`,
  ];
}

/** One sentence for each kind. @param events newest first */
function serverSentences(events: readonly ServerEvent[], words: TimeFormatter): readonly string[] {
  return [...Map.groupBy(events, ({ kind }) => kind)].map(([kind, own]) => {
    const [[one, several], [last]] = [SERVER_EVENT_NOUNS[kind], own];
    const nodes = [...new Set(own.flatMap((event) => event.nodes))];
    const primaries = own.length === 1 ? last.primaries : undefined;
    const where =
      describeNewPrimaries({ nodes, primaries }) ?? `on ${nodes.length === 1 ? "node" : "nodes"} ${listNames(nodes)}`;
    const when = `at ${words.time(kind === "eviction" ? last.until : last.at)}`;
    const isOnce = own.length === 1 && kind !== "eviction";
    // One event covers the nodes that restarted together.
    const count = kind === "restart" ? own.flatMap((event) => event.nodes).length : own.length;
    const what = `${own.length === 1 ? one : `${count} ${several}`} ${where} ${isOnce ? when : `(last ${when})`}`;
    return own.some((event) => countAffected(event) > 0) ? `${what}: ${summarizeFates(own)}.` : `${what}.`;
  });
}

/** Nodes that had not recovered at the end of the range. */
function nodeSentences(failures: SummaryFacts["nodeFailures"], words: TimeFormatter, { to }: Range): readonly string[] {
  const open = failures.filter(({ until, state }) => until === null && state !== "degraded");
  if (open.length === 0) return [];
  const names = open.map(
    ({ node, state }) => `${node} (${state === "unreachable" ? "no reply" : state.replaceAll("_", " ")})`,
  );
  return [`${countOf(open.length, "node")} still unavailable at ${words.time(to)}: ${listNames(names)}.`];
}

/** The other nodes that were unavailable, with their total downtime, the longest first. */
function earlierNodeSentences(failures: SummaryFacts["nodeFailures"]): readonly string[] {
  const unavailable = failures.filter(({ state }) => state !== "degraded");
  const nodes = [...new Set(unavailable.map(({ node }) => node))].flatMap((node) => {
    const own = unavailable.filter((failure) => failure.node === node);
    if (own.some(({ until }) => until === null)) return [];
    const totalMs = own.reduce((sum, { at, until }) => sum + (until ?? at) - at, 0);
    const end = own.every(({ isEndKnown }) => isEndKnown) ? "" : " or longer";
    return [{ totalMs, name: `${node} (${formatDuration(totalMs)}${end})` }];
  });
  if (nodes.length === 0) return [];
  const names = nodes.toSorted((a, b) => b.totalMs - a.totalMs).map(({ name }) => name);
  return [`${countOf(nodes.length, "node")} unavailable earlier: ${listNames(names)}.`];
}

function stuckSentences(problems: readonly StuckLockGroup[]): readonly string[] {
  const stuck = problems.filter(({ event }) => event.kind === "stuck");
  const ttls = problems.filter(({ event }) => event.kind === "ttl");
  return [
    ...describeLocks(
      stuck.flatMap(({ resources }) => resources),
      (total) => countOf(total, "stuck lock"),
    ),
    ...describeLocks(
      stuck.flatMap(({ unresolved }) => unresolved),
      () => "Still stuck at the last sample",
    ),
    ...describeLocks(
      ttls.flatMap(({ resources }) => resources),
      (total) => `${countOf(total, "lock")} with no TTL or an unusual TTL`,
    ),
  ];
}

/** A sentence that counts and names each lock once; none without locks. */
function describeLocks(resources: readonly string[], label: (total: number) => string): readonly string[] {
  const distinct = [...new Set(resources)];
  return distinct.length === 0 ? [] : [`${label(distinct.length)}: ${listLocks(distinct)}.`];
}

function listLocks(resources: readonly string[]): string {
  return listNames(resources.map(shortenName));
}

function requestSentences(byActor: readonly ReleaseRequests[]): readonly string[] {
  if (byActor.length === 0) return [];
  const total = (field: "requests" | "released"): number => byActor.reduce((sum, row) => sum + row[field], 0);
  const actors = listNames(byActor.map(({ actor }) => actor));
  return [`${countOf(total("requests"), "release request")} by ${actors} (${total("released")} confirmed released).`];
}

/** Truncates a lock's name, so that a long one does not hide the other facts. The events have it in full. */
function shortenName(resource: string): string {
  const characters = [...readableKey(resource)];
  return characters.slice(0, NAME_LENGTH_MAX).join("") + (characters.length > NAME_LENGTH_MAX ? "…" : "");
}

function listNames(names: readonly string[]): string {
  const more = names.length > NAMED_MAX ? ` and ${(names.length - NAMED_MAX).toLocaleString("en-US")} more` : "";
  return `${names.slice(0, NAMED_MAX).join(", ")}${more}`;
}

function freedSentences(freed: readonly FreedLocks[]): readonly string[] {
  const named = freed.slice(0, NAMED_MAX).map(({ verb, actor, reason, resources }) => {
    const why = reason === null ? "" : `, reason: ${reason}`;
    return `${countOf(resources.length, "lock")} ${verb} by ${actor} (${listLocks(resources)})${why}.`;
  });
  const others = (["force-expired", "revoked", "cleared of old keys"] as const).flatMap((verb) => {
    const resources = freed.slice(NAMED_MAX).flatMap((each) => (each.verb === verb ? each.resources : []));
    return describeLocks(resources, (total) => `${countOf(total, "lock")} ${verb} in other actions`);
  });
  const partial = describeLocks(
    freed.flatMap(({ partial }) => partial),
    () => "Last action only partially applied",
  );
  return [...named, ...others, ...partial];
}

function holderSentences(
  incidents: readonly DoubleHolder[],
  noun: string,
  words: TimeFormatter,
  note = "",
): readonly string[] {
  if (incidents.length === 0) return [];
  const names = [...Map.groupBy(incidents, ({ lock }) => lock.resource)].map(([resource, own]) => {
    const last = words.time(Math.max(...own.map(({ at }) => at)));
    return `${shortenName(resource)} ${own.length === 1 ? `at ${last}` : `(last at ${last})`}`;
  });
  const number = incidents.length === 1 ? `one ${noun}` : countOf(incidents.length, noun);
  // Only a few `outlasted_ttl` incidents are kept per minute, so the count is a lower bound.
  const isSample = incidents.some(({ cause }) => cause.kind === "outlasted_ttl");
  return [`${isSample ? `At least ${number}` : capitalize(number)}: ${listNames(names)}${note}.`];
}

function gapSentences(gaps: SummaryFacts["gaps"], words: TimeFormatter): readonly string[] {
  if (gaps.length === 0) return [];
  if (gaps.length > NAMED_MAX) return [`No data for ${gaps.length} periods.`];
  const periods = gaps.map((gap) => words.period(gap)).join(", ");
  return [`No data for ${periods}.`];
}

/** Formats times and periods in one time zone, with the date where the time alone is ambiguous. */
class TimeFormatter {
  readonly #range: Range;
  readonly #day: Intl.DateTimeFormat;
  readonly #time: Intl.DateTimeFormat;
  readonly #zone: Intl.DateTimeFormat;

  constructor(range: Range, timeZone: string) {
    this.#range = range;
    this.#day = new Intl.DateTimeFormat("en-GB", { timeZone, day: "numeric", month: "short" });
    this.#time = new Intl.DateTimeFormat("en-GB", { timeZone, hour: "2-digit", minute: "2-digit", hourCycle: "h23" });
    this.#zone = new Intl.DateTimeFormat("en-GB", { timeZone, timeZoneName: "short" });
  }

  /** The whole range, with its year and time zone. */
  heading(): string {
    const { from, to } = this.#range;
    const year = new Intl.DateTimeFormat("en-GB", { timeZone: this.#zone.resolvedOptions().timeZone, year: "numeric" });
    const zone = this.#zone.formatToParts(to).find(({ type }) => type === "timeZoneName")?.value ?? "";
    const [first, last] = [this.#day.format(from), this.#day.format(to)];
    const end = first === last ? this.#time.format(to) : `${last} ${this.#time.format(to)}`;
    return `${first} ${year.format(from)}, ${this.#time.format(from)} to ${end} ${zone}.`;
  }

  time(at: number): string {
    const { from, to } = this.#range;
    return to - from > DAY_MS ? this.#dayAndTime(at) : this.#time.format(at);
  }

  #dayAndTime(at: number): string {
    return `${this.#day.format(at)} ${this.#time.format(at)}`;
  }

  /** For example `02:53 to 04:12`, with both dates over midnight. */
  period({ at, until }: { readonly at: number; readonly until: number | null }): string {
    const end = until ?? this.#range.to;
    const length = end - at < SHORT_MS ? ` (${formatDuration(end - at)})` : "";
    if (this.#day.format(at) !== this.#day.format(end))
      return `${this.#dayAndTime(at)} to ${this.#dayAndTime(end)}${length}`;
    const isSameMinute = length !== "" && this.time(at) === this.time(end);
    return `${this.time(at)}${isSameMinute ? "" : ` to ${this.time(end)}`}${length}`;
  }
}
