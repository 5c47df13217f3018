import {
  dependsOnTime,
  encodePermissions,
  includesFree,
  type Reader,
  type StreamEvents,
  type StreamTopic,
} from "@/lib/contract";
import { repeat, sleep } from "@/lib/engine/core";
import type { PageFeed, PageView } from "@/lib/locks";
import type { ClusterRuntime } from "../cluster";
import type { EventWriter, OutgoingEvent } from "./writer";

/** Shortest time between two differences of a page: it leaves the browser time to draw. */
const PAGE_MS = 100;
/** How often a topic is read, and a page whose filter depends on the time. */
const REFRESH_MS = 1000;

interface Viewer extends Pick<ClusterRuntime, "clock" | "inventory"> {
  readonly reader: Reader;
  readonly writer: EventWriter;
}

/** Sends a response whenever it has changed, until the stream ends. @param query what it depends on besides the permissions */
export async function followTopic(
  { inventory, reader, writer }: Viewer,
  topic: StreamTopic,
  query: string,
  read: () => Promise<StreamEvents[StreamTopic]>,
): Promise<void> {
  const readEvent = (): Promise<OutgoingEvent & { readonly content?: string }> =>
    inventory.scheduler
      .waitForTurn("background")
      .then(read)
      .then(
        (data) => ({ name: topic, data, content: JSON.stringify({ ...data, readAt: 0 }) }),
        () => ({ name: "outdated", data: { topic } }),
      );
  let sent: string | undefined;
  for (let everyMs: number | undefined; !writer.hasEnded(); everyMs = REFRESH_MS) {
    const event = await inventory.shared.run(["topic", topic, query, encodePermissions(reader)], readEvent, everyMs);
    // Each event replaces the one before, so a slow viewer can miss some.
    if (writer.isBehind) continue;
    if (sent === undefined || event.content !== sent) writer.send(event);
    sent = event.content;
  }
}

/** The difference between two states of a page. Viewers share the states, so only a copy is ever advanced. */
interface PageStep {
  readonly from: PageFeed;
  readonly to: PageFeed;
  readonly data: StreamEvents["locks"] | null;
}

/** Sends a snapshot of a view, and then its differences until the stream ends. @param createSnapshot called once for all who join together */
export async function followPage<Snapshot>(
  { clock, inventory, reader, writer }: Viewer,
  view: Omit<PageView, "reader">,
  createSnapshot: (page: ReturnType<PageFeed["first"]>) => Snapshot,
  sendSnapshot: (snapshot: Snapshot) => void,
): Promise<void> {
  /** Null once the stream has ended. If a viewer leaves before its turn, another one does the work. */
  const share = async <Result>(name: string, work: () => Result, everyMs?: number): Promise<Result | null> => {
    let result: Result | null = null;
    while (result === null && !writer.hasEnded()) {
      if (writer.isBehind) await sleep(clock, PAGE_MS);
      else
        result = await inventory.shared.run(
          [name, view, encodePermissions(reader)],
          () => writer.schedule(work),
          everyMs,
        );
    }
    return result;
  };
  let changed = Promise.withResolvers<void>();
  const wake = (): void => changed.resolve();
  writer.onEnd(wake);
  writer.onEnd(inventory.subscribe(wake));
  if (dependsOnTime(view) || includesFree(view)) writer.onEnd(repeat(clock, REFRESH_MS, wake));

  const start = await share("page snapshot", () => {
    const feed = inventory.follow({ ...view, reader });
    return { feed, snapshot: createSnapshot(feed.first()) };
  });
  if (start === null) return;
  await writer.schedule(() => sendSnapshot(start.snapshot));
  let { feed } = start;
  const apply = (step: PageStep): PageStep => {
    // A viewer that is new or was behind needs one difference of its own.
    const data = step.from === feed ? step.data : feed.copy().next();
    if (data !== null) writer.send({ name: "locks", data });
    feed = step.to;
    changed = Promise.withResolvers();
    return step;
  };
  const advance = (): PageStep => {
    const to = feed.copy();
    return apply({ from: feed, to, data: to.next() });
  };
  while (!writer.hasEnded()) {
    await changed.promise;
    const step = await share("page difference", advance, PAGE_MS);
    if (step !== null && step.to !== feed) apply(step);
  }
}
