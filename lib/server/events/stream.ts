import { type ActionContext, alertsNow, readFamilies, readIssues } from "@/lib/api/actions";
import {
  AppError,
  auditEntryFor,
  countDrops,
  type EventsQuery,
  endpoint,
  eventsQuerySchema,
  familiesQuerySchema,
  labViewerQuerySchema,
  type StreamEvents,
  type StreamTopic,
} from "@/lib/contract";
import { clientOf } from "../http/client";
import type { HttpContext } from "../http/session";
import { followPage, followTopic } from "./feeds";
import type { StreamEvent } from "./hub";
import { createReaderFilter, createSessionMask } from "./reader-filter";
import { slowFigures } from "./slow-figures";
import { type EventWriter, type OutgoingEvent, serverSentEvents } from "./writer";

/** Most locks of a filter without a limit. */
const FILTERED_MAX = 500;
/** A stream ends when more events are waiting for its snapshot. */
const BACKLOG_MAX = 10_000;
/** No connection is accepted while a snapshot is built. Without a pause, each client of a burst would get its own. */
const SNAPSHOT_PAUSE_MS = 500;

/**
 * A snapshot first, then differences; of every lock, or, with a filter or a `limit` in the query, of what one page shows.
 *
 * A client that reconnects gets a snapshot again, so the server need not remember what each client has received. After it come the actions
 * and incidents since its `Last-Event-ID`, which are in no snapshot.
 */
const events = endpoint("GET /events", {
  summary:
    "Follow locks, nodes, actions and incidents as server-sent events; `limit` restricts the stream to one page of locks, and `with` adds issues, families, the review of possible locks or alerts",
  query: eventsQuerySchema,
  answer: null,
  async run({ query }, context: HttpContext) {
    const { clock, events, inventory, status } = context.cluster;
    const { with: topics = [], families, figures, ...asked } = query;
    const view = { ...asked, watch: asked.watch.map((name) => inventory.names.unmask(name)) };
    const readers = createTopicReaders(families, context);
    return streamFor(context, async (direct) => {
      const writer = figures === "slow" ? slowFigures(direct, clock) : direct;
      const limit = query.limit ?? (isFiltered(query) ? FILTERED_MAX : undefined);
      const reader = context.caller.person;
      const viewer = { clock, inventory, reader, writer };
      const filter = createReaderFilter(reader, inventory.names.createKeyFilter(reader));
      const maySeeActedOn = inventory.names.createAuditFilter(reader);
      const send = (event: StreamEvent): void => {
        const visible =
          event.name === "action"
            ? { ...event, data: auditEntryFor(reader, event.data, maySeeActedOn) }
            : filter(event);
        if (visible !== null) writer.send(visible);
      };
      // What happens before the snapshot is sent follows it.
      let backlog: StreamEvent[] | null = [...events.since(lastIdOf(context.request.headers))];
      const unsubscribe = events.subscribe((event) => {
        if (event.name === "locks" && limit !== undefined) return;
        if (backlog === null) send(event);
        else if (backlog.push(event) > BACKLOG_MAX) {
          countDrops("event_streams");
          writer.end();
        }
      });
      writer.onEnd(unsubscribe);
      const sendSnapshot = (snapshot: StreamEvent): void => {
        send(snapshot);
        for (const event of backlog ?? []) {
          const isOutdated = event.id < snapshot.id && (event.name === "locks" || event.name === "cluster");
          if (!isOutdated) send(event);
        }
        backlog = null;
        for (const topic of new Set(topics))
          followTopic(viewer, topic, topic === "families" ? families : "", readers[topic]).catch(writer.end);
      };
      const createSnapshot = (locks: Omit<StreamEvents["snapshot"], "cluster">, id = events.newId()): StreamEvent => ({
        id,
        name: "snapshot",
        data: { cluster: status(), ...locks },
      });
      if (limit !== undefined) return followPage(viewer, { ...view, limit }, createSnapshot, sendSnapshot);
      const snapshot = await inventory.shared.run(
        ["snapshot"],
        async () => {
          // Lower than the IDs of all events during the snapshot: a client that loses the stream in between misses none.
          const id = events.newId();
          return createSnapshot(await inventory.snapshot(), id);
        },
        SNAPSHOT_PAUSE_MS,
      );
      await writer.schedule(() => sendSnapshot(snapshot));
    });
  },
});

/** They return what the loop has published, without a request to any node. @throws AppError invalid_request */
function createTopicReaders(
  families: string,
  context: ActionContext,
): { readonly [Topic in StreamTopic]: () => Promise<StreamEvents[Topic]> } {
  const query = familiesQuerySchema.safeParse(Object.fromEntries(new URLSearchParams(families)));
  if (!query.success) throw new AppError("invalid_request", "families must be a valid query of GET /families.");
  return {
    causes: () => readIssues(context, false),
    families: () => readFamilies(query.data, context, false),
    review: () => context.cluster.inventory.review(context.caller.person, false),
    alerts: () => alertsNow(context),
  };
}

/** The current or last run, then what is added. A page counts as a viewer of the lab while it reads this stream. */
const labEvents = endpoint("GET /lab/events", {
  summary: "Server-sent events: a run's past events, then new ones",
  query: labViewerQuerySchema,
  answer: null,
  async run({ query }, context: HttpContext) {
    return streamFor(context, async (writer) => {
      // Every viewer is told of every other that joins or leaves. Sending only the latest audience avoids a quadratic number of writes.
      let audience: OutgoingEvent | null = null;
      const sendAudience = (): void => {
        if (audience !== null) writer.send(audience);
        audience = null;
      };
      const send = (event: OutgoingEvent): void => {
        if (event.name === "audience") {
          if (audience === null) void writer.schedule(sendAudience);
          audience = event;
        } else {
          sendAudience();
          writer.send(event);
        }
      };
      await writer.schedule(() => writer.onEnd(context.console.lab.watch(query.viewer ?? null, send, writer.schedule)));
    });
  },
});

/** The endpoints that answer with server-sent events. */
export const STREAMS = { streamEvents: events, streamLabEvents: labEvents };

/** A stream that ends with the connection, the console, or the login of its request. */
function streamFor(
  {
    console: { access, clocks, requests, streamQuota },
    cluster: { events, removal },
    caller: { person },
    request,
  }: HttpContext,
  begin: (writer: EventWriter) => Promise<void>,
): Response {
  const client =
    person.name === null ? clientOf(request).address : `${person.isToken ? "token" : "user"} ${person.name}`;
  const source = {
    ...clocks,
    slot: streamQuota.acquire(client),
    leaving: [request.signal, requests.ended, removal.signal],
    newId: () => events.newId(),
    show: createSessionMask(person),
  };
  return serverSentEvents(source, (writer) => {
    writer.onEnd(access.follow(request.headers, person, writer.end));
    return begin(writer);
  });
}

function isFiltered({ q, include, exclude, family, verdict, certainty, layout, node }: EventsQuery): boolean {
  return q !== "" || (include ?? exclude ?? family ?? verdict ?? certainty ?? layout ?? node) !== undefined;
}

/** The last event that a client received before it lost the stream; without one it missed nothing. */
function lastIdOf(headers: Headers): number {
  const id = headers.get("last-event-id") ?? "";
  return /^\d+$/.test(id) ? Number(id) : Number.POSITIVE_INFINITY;
}
