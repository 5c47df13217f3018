import { type Connection, withinLimit } from "@/lib/engine/redis/node-api";
import type { CallReader, CommandRow, KeyTraceSummary, KeyUser, LockCommands } from "@/lib/trace/effect";
import { CONNECTION_NAME, type DatabaseCommands, OtherDatabases, type OtherTraffic, Traffic } from "@/lib/trace/effect";
import type { KeyReading, Master } from "../master";
import { isRefusal } from "../refusal";
import { ClientList } from "./client-list";
import type { MonitorEnd, MonitorFailure, MonitorLimits } from "./monitor";
import { checkMonitorBuffer, NOT_SUBSCRIBED } from "./monitor-buffer";
import { withConnection } from "./own-connection";
import { type CallListener, readCalls } from "./read-calls";
import type { ServerAccess } from "./traced-server";

export interface TraceRequest extends MonitorLimits {
  /** The key to trace, as just read on this node. Without it, the trace covers every key that clients try to take. */
  readonly reading?: KeyReading;
  /** Whether the answer has the first bytes of that key's values. */
  readonly keepsValues?: boolean | undefined;
  /** Whether to trace a server that is short of memory, where the trace could evict locks. */
  readonly acceptsMemoryRisk?: boolean | undefined;
  /** Returns an additional listener for the calls on a server, if there is one. */
  listen?(serverId: string): CallListener | undefined;
  /** MONITOR starts when this resolves, so that several nodes can start together. */
  whenReady?(): Promise<void>;
  /** Called just before MONITOR starts for one key, with a function that lists its commands so far. */
  onStart?(readProgress: () => TraceProgress): void;
}

export interface TraceProgress extends Pick<TracedKey, "commands" | "omittedCommands" | "valueAtStart"> {
  /** Null until the server has confirmed MONITOR. */
  readonly seen: NodeCommands | null;
}

/** What the trace of one key saw on this node, for the join of all nodes. Times are those of `performance.now()`. */
export interface NodeCommands extends ReturnType<Traffic["describeOtherLocks"]> {
  readonly period: { readonly from: number; readonly until: number; readonly isComplete: boolean };
  /** `offsetMs` converts the times of the commands, with an error of at most `errorMs`. */
  readonly streams: readonly (Omit<DatabaseCommands, "origin"> & { readonly offsetMs: number })[];
  readonly errorMs: number;
  findName(address: string): string | null;
}

export interface TracedKey extends KeyTraceSummary {
  readonly resource: string;
  /** The field of a hash that clients try to set. */
  readonly field: string | null;
  /** The key as read after the trace; null if it could not be read. Its value is secret. */
  readonly reading: KeyReading | null;
  readonly clients: readonly (KeyUser & { readonly name: string | null })[];
  readonly commands: readonly (CommandRow & { readonly name: string | null })[];
  readonly seen: NodeCommands;
}

export type TraceAnswer =
  | {
      readonly kind: "traced";
      readonly keys: readonly TracedKey[];
      readonly otherTraffic: OtherTraffic | null;
      readonly endedBy: MonitorEnd;
      readonly durationMs: number;
      /** From the start of MONITOR to this answer. */
      readonly elapsedMs: number;
      readonly notes: readonly string[];
      /** Why a stalled console could have filled a server's memory. */
      readonly risks: readonly string[];
      /** A server's MONITOR does not show script calls, so refused attempts may be missing. */
      readonly missesScripts: boolean;
    }
  | { readonly kind: "short_of_memory"; readonly reason: string }
  | MonitorFailure;

/**
 * The margin for deciding whether a reading came before a command. Replies on two connections can overtake each other.
 */
const ORDER_ERROR_MS = 20;
/** A server that runs prints the console's own probes more often than this. */
const SILENT_MS = 3000;

/**
 * Finds the connections that use a key, or that try to take any. It runs MONITOR on each server until one of the
 * request's limits is reached, and sorts the commands by key (`Traffic`). It then reads those keys, and adds the
 * connections' names from CLIENT LIST. It fails only if no server could be traced; a missing shard gets a note.
 *
 * @param servers one, or the shards of a Redis Cluster
 */
export async function trace(
  master: Master,
  servers: readonly ServerAccess[],
  request: TraceRequest,
): Promise<TraceAnswer> {
  const reread = async (): Promise<KeyReading | undefined> => {
    const answer = request.reading && (await master.read([request.reading.resource]).catch(() => undefined));
    return answer?.kind === "readings" ? answer.readings[0] : undefined;
  };
  // MONITOR shows no replies, so the commands on a requested key are interpreted from its state before the first one.
  // The key is read twice for that: `early` just before MONITOR starts, and `atStart` just after. `early` can miss a
  // write before the start, so `atStart` is used if it was clearly read before the first command. `at` and `readAt` are
  // milliseconds since the start of the trace.
  let early = request.reading;
  let atStart: { readonly reading: KeyReading; readonly readAt: number } | undefined;
  const readers: CallReader[] = [];
  const lists: ClientList[] = [];
  const findName = (address: string): string | null =>
    [...lists.map((list) => list.find(address)?.name), ...readers.map((each) => each.names.get(address))].find(
      Boolean,
    ) ?? null;
  const readBefore = (at: number): KeyReading | undefined =>
    atStart && at > atStart.readAt + ORDER_ERROR_MS ? atStart.reading : early;
  const traffic = new Traffic(request.reading?.resource, {
    readBefore,
    mayBeStale: (at) => readBefore(at)?.value !== atStart?.reading.value,
    keepsValues: request.keepsValues,
    showsScripts: () => readers.some(({ showsScripts }) => showsScripts),
  });
  const addNames = (rows: readonly CommandRow[]): TracedKey["commands"] =>
    rows.map((row) => ({ ...row, name: findName(row.address) }));
  const [requested] = traffic.list();
  const limits = { received: { bytes: 0 }, ...request };
  const others = requested && new OtherDatabases(requested.resource, master.database);
  /** @param startedAt when MONITOR was sent */
  const describeSeen = (
    commands: LockCommands,
    period: NodeCommands["period"],
    startedAt: number,
    durationMs?: number,
  ): NodeCommands => {
    const [reader] = readers;
    const own = { database: null, commands, origin: reader?.origin ?? null };
    // The least delayed line gives the offset of the server's clock, within the time that it took to arrive.
    const streams = [own, ...(others?.list(durationMs) ?? [])].map(({ origin, ...stream }) => ({
      ...stream,
      offsetMs: startedAt + (origin === null || reader === undefined ? 0 : reader.toOwnTime(origin)),
    }));
    return {
      period,
      streams,
      errorMs: 1 + (master.status().roundTripMs ?? 0),
      findName,
      ...traffic.describeOtherLocks(),
    };
  };
  const listNames = (): Promise<(ClientList | "refused" | null)[]> =>
    Promise.all(servers.map((each) => withConnection(master, each.createClient, readClients).catch(() => null)));
  // A worker may exit before the trace ends.
  const earlyNames = listNames();
  const results = await Promise.all(
    servers.map(async (server, index) => {
      const { id, createClient } = server;
      const { maySubscribe = true, risk = null, shortage } = (await checkMonitorBuffer(master, createClient)) ?? {};
      if (shortage && !request.acceptsMemoryRisk) return { kind: "short_of_memory", reason: shortage } as const;
      let [startedAt, confirmedAt, hasEnded] = [0, 0, false];
      const started = (): void => {
        confirmedAt = performance.now();
        const sentAt = confirmedAt - startedAt;
        void reread().then((reading) => {
          const remainingMs = reading?.remainingMs ?? null;
          atStart = reading && {
            // The remaining TTL is converted to what it was at the start of the trace.
            reading: { ...reading, remainingMs: remainingMs && remainingMs + sentAt },
            readAt: performance.now() - startedAt,
          };
        });
      };
      const result = await readCalls(master, server, {
        ...limits,
        maySubscribe,
        listeners: [{ started, called: (call) => traffic.add(call) }, request.listen?.(id) ?? {}],
        async prepare(reader) {
          readers.push(reader);
          // Only their name shows the connections that other consoles opened before the trace.
          const clients = (await earlyNames)[index];
          if (clients instanceof ClientList) {
            lists.push(clients);
            for (const address of clients.listConsoleAddresses()) reader.names.set(address, CONNECTION_NAME);
          }
          await request.whenReady?.();
          early = (await reread()) ?? early;
          startedAt = performance.now();
          if (requested === undefined) return startedAt;
          request.onStart?.(() => {
            const { lockCommands, ...listed } = requested.trace.listSoFar();
            const [now, lastAt] = [performance.now(), startedAt + (readers[0]?.lastAt ?? 0)];
            const isComplete = !hasEnded && now - lastAt < SILENT_MS;
            const period = { from: confirmedAt, until: isComplete ? now : lastAt, isComplete };
            const seen = confirmedAt === 0 ? null : describeSeen(lockCommands, period, startedAt);
            return { ...listed, commands: addNames(listed.commands), seen };
          });
          return startedAt;
        },
        onLine: (line, receivedAt) => others?.add(line, receivedAt),
        isFull: () => traffic.isFull,
      });
      hasEnded = true;
      return { ...result, startedAt, confirmedAt, risk };
    }),
  );
  const ended = results.filter((result) => result.kind === "ended");
  const [refusal] = results.filter((result) => result.kind !== "ended");
  // With several shards, the answer gives the duration of the shortest trace, and the end of any that was cut short.
  const [shortest] = ended.sort((a, b) => a.durationMs - b.durationMs);
  if (shortest === undefined) return refusal ?? { kind: "unanswered", reason: "no shard is reachable" };

  const notes = refusal === undefined ? [] : [`A shard was not traced: ${refusal.reason}.`];
  const missesScripts = readers.some(({ hidesScriptCalls }) => hidesScriptCalls);
  if (missesScripts)
    notes.push(
      "This server's MONITOR does not show the calls of scripts, so a client that locks with a script may be refused without appearing here.",
    );
  const followed = traffic.list();
  const answer = await master.read(followed.map(({ resource }) => resource));
  // Whoever has stopped the trace should not wait for a server that hangs.
  const listLateNames = async (): ReturnType<typeof listNames> => {
    const listed = await (request.signal.aborted ? withinLimit(listNames(), master.limits.readMs) : listNames());
    return Array.isArray(listed) ? listed : [null];
  };
  const names = followed.length > 0 ? [...(await listLateNames()), ...(await earlyNames)] : [];
  if (names.includes("refused"))
    notes.push("Client names are missing: CLIENT LIST failed. It needs the ACL permission +client|list.");
  else if (names.includes(null)) notes.push("Client names may be missing: CLIENT LIST got no answer.");
  lists.unshift(...names.filter((list) => list instanceof ClientList));
  const { durationMs, startedAt, confirmedAt } = shortest;
  const { endedBy } = ended.find((result) => result.endedBy !== "duration") ?? shortest;
  // The commands' times count from when MONITOR was sent, and the duration from its confirmation.
  const endMs = confirmedAt - startedAt + durationMs;
  // A server that hangs or falls behind has sent nothing since its last line.
  const isComplete = endedBy === "duration" || endedBy === "cancelled";
  const until = isComplete ? confirmedAt + durationMs : startedAt + (readers[0]?.lastAt ?? 0);
  const period = { from: confirmedAt, until, isComplete };
  const keys = followed.map(({ resource, field, trace: keyTrace }, index): TracedKey => {
    const reading = answer.kind === "readings" ? (answer.readings[index] ?? null) : null;
    const story = keyTrace.summarize(reading, field !== null, endMs);
    const clients = story.clients.map((user) => ({ ...user, name: findName(user.address) }));
    const seen = describeSeen(story.lockCommands, period, startedAt, endMs);
    return { ...story, resource, field, reading, clients, commands: addNames(story.commands), seen };
  });
  if (keys.some(({ clients }) => clients.some(({ address }) => address.startsWith("unix:"))))
    notes.push("Connections over a Unix socket share one address, so they cannot be told apart.");
  // By default, a server limits MONITOR's output buffer only for a subscriber. So a trace that could not subscribe is a
  // risk, even if `checkMonitorBuffer` found none.
  const risks = ended.flatMap(({ risk, isSubscribed }) => risk ?? (isSubscribed ? [] : NOT_SUBSCRIBED));
  return {
    kind: "traced",
    missesScripts,
    risks,
    keys,
    otherTraffic: traffic.describeOthers(),
    endedBy,
    durationMs,
    elapsedMs: performance.now() - startedAt,
    notes,
  };
}

async function readClients(connection: Connection): Promise<ClientList | "refused" | null> {
  const reply = await connection.send("client", "LIST");
  if (isRefusal(reply)) return "refused";
  return reply.kind === "answer" ? new ClientList(String(reply.value)) : null;
}
