import { type ReactNode, useEffect } from "react";
import { mutate, SWRConfig } from "swr";
import type { AuditList, Cluster, IncidentList, NamedEvent, StreamEventName, StreamEvents } from "@/lib/contract";
import { STREAM_TOPICS } from "@/lib/contract";
import { readLock } from "../actions/actions";
import { type LockPage, mergeDifference, pageOfList, pageOfSnapshot, readShownPage } from "../queries/use-locks";
import { keys } from "../requests/keys";
import { readPage } from "../requests/read-pages";
import { refetch } from "../requests/refetch";
import { call } from "../requests/request";
import { timed } from "../time/ticker";
import { connectionStore } from "./connection";
import { LiveStream } from "./live-stream";
import { askedBy, streamQuery } from "./stream-query";
import { requestStreamSlot } from "./stream-slots";

const EVENT_NAMES = [
  "snapshot",
  "locks",
  "cluster",
  "action",
  "incident",
  ...STREAM_TOPICS,
  "outdated",
  "ping",
] as const satisfies readonly StreamEventName[];

const REVIEW_MS = 1000;
/** Shortest time between two new streams while the user types or scrolls. */
const RETARGET_MS = 150;

/** The stream updates the cache, so requests on focus and reconnect are not needed. */
const SWR_OPTIONS = { revalidateOnFocus: false, revalidateOnReconnect: false, errorRetryInterval: 3000 } as const;

type Props = {
  /** Nothing is requested, since the person has not logged in. */
  readonly isOff: boolean;
  readonly children: ReactNode;
};

/** Updates the data of all hooks below it from one event stream, or by polling if the stream does not work. */
export function LiveProvider({ isOff, children }: Props) {
  useEffect(() => (isOff ? undefined : feed()), [isOff]);
  return <SWRConfig value={SWR_OPTIONS}>{children}</SWRConfig>;
}

function feed(): () => void {
  const stream = new LiveStream<StreamEvents>({
    url: streamQuery.url,
    names: EVENT_NAMES,
    onEvent: applyEvent,
    onState: (state) => connectionStore.enter(state),
    poll,
  });
  const stopFollowing = followQuery(stream);
  const releaseSlot = requestStreamSlot((slot) => {
    if (slot === "granted") stream.start();
    else if (slot === "denied") stream.pollInstead();
    else stream.rest();
  });
  const review = setInterval(() => connectionStore.review(), REVIEW_MS);
  return () => {
    releaseSlot();
    clearInterval(review);
    stopFollowing();
    stream.rest();
  };
}

/** Opens another stream when the page needs other rows, at most every `RETARGET_MS`. */
function followQuery(stream: LiveStream<StreamEvents>): () => void {
  let timer: ReturnType<typeof setTimeout> | undefined;
  let changedAt = Number.NEGATIVE_INFINITY;
  let list = streamQuery.place.list;
  const change = () => {
    timer = undefined;
    changedAt = performance.now();
    const before = list;
    list = streamQuery.place.list;
    // While the same list is scrolled, the stream opened before may still deliver its rows.
    stream.retarget(streamQuery.url, { isPatient: list === before });
  };
  const unsubscribe = streamQuery.subscribe(() => {
    timer ??= setTimeout(change, Math.max(0, changedAt + RETARGET_MS - performance.now()));
  });
  return () => {
    unsubscribe();
    clearTimeout(timer);
  };
}

/** Writes an event of the stream at `url` to the cache. Exported for tests. */
export function applyEvent<Name extends StreamEventName>(name: Name, payload: StreamEvents[Name], url: string): void {
  connectionStore.noteAnswer();
  const event = { name, data: payload } as NamedEvent<StreamEvents>;
  switch (event.name) {
    case "snapshot":
      put(keys.cluster, timed(event.data.cluster));
      put(keys.locks, pageOfSnapshot(event.data, url));
      // Events that happened without a stream were missed.
      for (const path of [keys.incidents, keys.audit, ...askedBy(url).watched.map(keys.lock)]) void refetch(path);
      return;
    case "locks":
      void mutate<LockPage>(keys.locks, (page) => mergeDifference(page, event.data, url), { revalidate: false });
      for (const id of askedBy(url).watched)
        if (event.data.removed.includes(id) || event.data.changed.some((lock) => lock.id === id))
          void refetch(keys.lock(id));
      return;
    case "cluster":
      void mutate<Cluster>(
        keys.cluster,
        (before) => {
          // A lock's answer says what the servers mean for it, and that changes without a change of its key.
          if (encodeServers(before) !== encodeServers(event.data))
            for (const id of askedBy(url).watched) void refetch(keys.lock(id));
          return timed(event.data);
        },
        { revalidate: false },
      );
      return;
    case "action":
      void mutate<AuditList>(
        keys.audit,
        (list) => list && { ...list, entries: [event.data, ...list.entries.filter(isOther(event.data))] },
        { revalidate: false },
      );
      return;
    case "incident":
      void mutate<IncidentList>(
        keys.incidents,
        (list) => list && { ...list, incidents: [event.data, ...list.incidents.filter(isOther(event.data))] },
        { revalidate: false },
      );
      return;
    case "causes":
    case "families":
      put(keys[event.name], timed(event.data));
      return;
    case "review":
    case "alerts":
      put(keys[event.name], event.data);
      return;
    case "outdated":
      void refetch(keys[event.data.topic]);
      return;
    case "ping":
      return;
    default:
      event satisfies never;
  }
}

async function poll(): Promise<void> {
  const read = streamQuery.place.limit === 0 ? readWatchedLocks : readShownPage;
  const [cluster, page] = await Promise.all([call("GET /cluster", {}), read()]);
  connectionStore.noteAnswer();
  put(keys.cluster, timed(cluster));
  put(keys.locks, page);
  for (const path of [keys.incidents, keys.audit]) void refetch(path);
}

/** Requests what the stream would send to a page without a list. */
async function readWatchedLocks(): Promise<LockPage> {
  const { place, watched } = streamQuery;
  const [counted, ...locks] = await Promise.all([readPage("", { limit: 1 }), ...watched.map(readLock)]);
  const listed = locks.filter(({ verdict }) => verdict !== "free");
  return { ...pageOfList({ ...counted, locks: listed }, place), rows: [], watched };
}

function isOther({ id }: { readonly id: string }): (each: { readonly id: string }) => boolean {
  return (each) => each.id !== id;
}

function put(key: string, value: unknown): void {
  void mutate(key, value, { revalidate: false });
}

/** The state of the servers behind the nodes, without the figures that change all the time. */
function encodeServers(cluster: Cluster | undefined): string {
  const groups = cluster?.nodes.flatMap(({ servers = [] }) => servers) ?? [];
  return JSON.stringify(groups, ["servers", "address", "role", "sync", "findings", "kind", "severity"]);
}
