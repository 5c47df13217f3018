import { useEffect, useReducer, useRef } from "react";
import useSWR, { useSWRConfig } from "swr";
import {
  type ListFilter,
  type LockList,
  type LockState,
  listQuery,
  type PageNow,
  type Preset,
  type Scan,
  type StreamEvents,
} from "@/lib/contract";
import { keys } from "../requests/keys";
import { readFirstLocks, readPage } from "../requests/read-pages";
import { useSettled } from "../search/use-search-text";
import { connectionStore, useConnection } from "../stream/connection";
import { askedBy, type ListPlace, type ListWindow, streamQuery, useShownPlace } from "../stream/stream-query";
import { type Timed, timed } from "../time/ticker";
import { type Loadable, loadable } from "./use-data";

/** The server sends a row again only if it changed, and assumes that the page still has the rows of this many windows. */
const REMEMBERED_WINDOWS = 2;
const REMOVED_MAX = 500;
/** SWR would otherwise serialize every lock after each event to compare two pages. */
const BY_IDENTITY = { compare: Object.is };

/** The loaded part of a list. The server has filtered, sorted and counted it. */
export interface LockPage extends Omit<PageNow, "offset" | "ids"> {
  /** The requested rows. */
  readonly place: ListPlace;
  /** Ids of single locks in the stream. */
  readonly watched: readonly string[];
  /** The rows from `place.offset` on, in order. */
  readonly rows: readonly Timed<LockState>[];
  /** By id: the rows, the watched locks, and some earlier rows. */
  readonly known: ReadonlyMap<string, Timed<LockState>>;
  /** Ids of the latest locks that the stream has reported as gone. */
  readonly removed?: ReadonlySet<string>;
  readonly scan: Scan;
}

/**
 * The page after a snapshot of the stream.
 *
 * @param url of the stream
 * @param nowMs monotonic milliseconds when it arrived
 */
export function pageOfSnapshot(
  { locks, page, readAt, scan }: StreamEvents["snapshot"],
  url: string,
  nowMs: number = performance.now(),
): LockPage | undefined {
  return page && pageOf(knownOf(locks, readAt, nowMs), page, scan, askedBy(url));
}

/** The page after a `locks` event. A snapshot comes before the first one. */
export function mergeDifference(
  before: LockPage | undefined,
  { changed, removed, page, readAt, scan }: StreamEvents["locks"],
  url: string,
  nowMs: number = performance.now(),
): LockPage | undefined {
  if (before === undefined || page === undefined) return before;
  const known = new Map(before.known);
  for (const id of removed) known.delete(id);
  for (const lock of changed) {
    // A polled response may be newer than the event.
    if ((known.get(lock.id)?.readAt ?? 0) <= lock.readAt) known.set(lock.id, timed(lock, readAt - lock.readAt, nowMs));
  }
  const asked = askedBy(url);
  forgetOldest(known, [...page.ids, ...asked.watched], REMEMBERED_WINDOWS * asked.place.limit + asked.watched.length);
  const gone = [...(before.removed ?? []), ...removed].filter((id) => !known.has(id));
  return { ...pageOf(known, page, scan, asked), removed: new Set(gone.slice(-REMOVED_MAX)) };
}

/** The page after a response of `GET /locks`. @param nowMs null if it came with the page */
export function pageOfList(
  { locks, readAt, scan, nextCursor: _, ...counted }: LockList,
  place: ListPlace,
  nowMs: number | null = performance.now(),
): LockPage {
  const known = knownOf(locks, readAt, nowMs);
  return { ...counted, scan, place, watched: [], known, rows: [...known.values()] };
}

function pageOf(
  known: LockPage["known"],
  { offset: _, ids, ...counted }: PageNow,
  scan: Scan,
  asked: Pick<LockPage, "place" | "watched">,
): LockPage {
  return { ...counted, ...asked, scan, known, rows: ids.flatMap((id) => known.get(id) ?? []) };
}

function knownOf(locks: readonly LockState[], readAt: number, nowMs: number | null) {
  return new Map(locks.map((lock) => [lock.id, timed(lock, readAt - lock.readAt, nowMs)]));
}

/** @param recent ids that are removed last */
function forgetOldest(known: Map<string, Timed<LockState>>, recent: readonly string[], max: number): void {
  for (const id of recent) {
    const lock = known.get(id);
    // A Map keeps the order of insertion.
    if (lock !== undefined && known.delete(id)) known.set(id, lock);
  }
  for (const id of known.keys()) {
    if (known.size <= max) return;
    known.delete(id);
  }
}

/** Number of locks in each preset, without regard to the filter. */
export function presetCounts({
  counts,
  confirmed,
  possible,
  noExpiry,
  problems,
  leftovers = 0,
  freeWithIssues = 0,
}: LockPage): Readonly<Record<Preset, number>> {
  const all = Object.values(counts).reduce((sum, count) => sum + count, 0);
  return {
    all,
    confirmed,
    possible,
    problems: problems + freeWithIssues,
    "no-expiry": noExpiry,
    leftover: leftovers,
  };
}

/** The last data of the stream, of any list; undefined before the first. */
export function useLockPage(): LockPage | undefined {
  return useSWR<LockPage>(keys.locks, null, BY_IDENTITY).data;
}

/**
 * The rows of a list on screen. The server filters and sorts them.
 *
 * @param shown rows on screen and around it
 * @returns `isPending`: the rows are still those of the previous filter
 */
export function useLocks(filter: ListFilter, shown: ListWindow): Loadable<LockPage> & { readonly isPending: boolean } {
  const list = listQuery(filter);
  useShownPlace({ list, ...shown });
  const { data, error, mutate } = useSWR<LockPage>(keys.locks, readShownPage, {
    ...BY_IDENTITY,
    revalidateIfStale: false,
  });
  const { staleBecause } = useConnection();
  const isOther = data !== undefined && data.place.list !== list;
  const wanted = isOther ? list : null;
  useEffect(() => {
    // Before the stream is open, only a request can load the rows of another filter.
    if (wanted !== null && connectionStore.get().state === "connecting") void mutate();
  }, [wanted, mutate]);
  // After navigation, the stream still has the list of the previous page, but the new page came with its first rows.
  const first = useSWRConfig().fallback[keys.locks] as LockPage | undefined;
  const last = useRef(first?.place.list === list ? first : undefined);
  if (data !== undefined && !isOther) last.current = data;
  return { ...loadable({ data: last.current, error }, staleBecause), isPending: isOther };
}

/** A busy list changes ten times a second, which nobody can read. */
const REDRAW_MS = 500;

/** The page, with at most one update in `REDRAW_MS`. Other rows, such as those of a new filter, are passed on at once. */
export function useCalmPage(page: LockPage | undefined): LockPage | undefined {
  const [, redraw] = useReducer((count: number) => count + 1, 0);
  const shown = useRef({ page, at: Number.NEGATIVE_INFINITY });
  const { page: before, at } = shown.current;
  const isOther = JSON.stringify(before?.place) !== JSON.stringify(page?.place);
  if (page !== before && (isOther || performance.now() - at >= REDRAW_MS))
    shown.current = { page, at: performance.now() };
  useEffect(() => {
    if (page === shown.current.page) return;
    const timer = setTimeout(redraw, shown.current.at + REDRAW_MS + 1 - performance.now());
    return () => clearTimeout(timer);
  });
  return shown.current.page;
}

/** Requests the rows that the stream would send. @throws ApiError */
export async function readShownPage(): Promise<LockPage> {
  const { place } = streamQuery;
  const page = pageOfList(await readPage(place.list, { offset: place.offset, limit: place.limit }), place);
  connectionStore.noteAnswer();
  return page;
}

const NAMED_MAX = 50;

/** Locks with these words in their name, by name; without words, confirmed locks, issues first. Earlier results stay until the new ones arrive. */
export function useLocksNamed(typed: string): readonly LockState[] {
  const words = useSettled(typed);
  const filter =
    words === ""
      ? ({ preset: "confirmed", sort: "attention" } as const)
      : ({ preset: "all", sort: "resource" } as const);
  const read = async () => (await readFirstLocks({ q: words, ...filter }, NAMED_MAX)).locks;
  return useSWR(["locks named", words], read, { keepPreviousData: true }).data ?? [];
}
