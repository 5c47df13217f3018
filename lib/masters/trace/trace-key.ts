import type { Socket } from "node:net";
import { type ClientFactory, Connection, keyArgument } from "@/lib/engine/redis/node-api";
import type { Bytes } from "@/lib/masters/layouts";
import type { KeyReading, Master } from "../master";
import { KeyTraffic, type KeyUser, mayBeToken } from "./key-traffic";
import { type MonitorEnd, type MonitorLimits, monitor } from "./monitor";

export interface TraceRequest extends MonitorLimits {
  /** The key, as just read on this node. */
  readonly reading: KeyReading;
}

export type TraceAnswer =
  | {
      readonly kind: "traced";
      readonly clients: (KeyUser & { readonly name: string | null })[];
      readonly endedBy: MonitorEnd;
      readonly durationMs: number;
      readonly notes: string[];
    }
  | { readonly kind: "refused"; readonly reason: string };

const NAME_LENGTH_MAX = 200;

/** Finds the connections that use a key. No key, value or token is in the result. */
export async function traceKey(
  master: Master,
  createClient: ClientFactory,
  request: TraceRequest,
): Promise<TraceAnswer> {
  const { resource } = request.reading;
  const initialTokens = listTokens(request.reading);
  const key = Buffer.from(keyArgument(resource)).toString("latin1");
  const traffic = new KeyTraffic(key, master.database, initialTokens ?? []);
  const result = await withConnection(master, createClient, async (connection, socket) =>
    socket === null
      ? ({ kind: "refused", reason: connection.reason } as const)
      : monitor(socket, request, (line) => traffic.add(line)),
  );
  if (result.kind === "refused") return result;

  const notes: string[] = [];
  const answer = await master.read([resource]);
  const reading = answer.kind === "readings" ? answer.readings[0] : undefined;
  const tokens = reading === undefined ? initialTokens : listTokens(reading);
  if (reading === undefined) notes.push("The key could not be read again. Roles refer to the start of the trace.");
  else if (tokens === null) notes.push("The key did not exist on this node when the trace ended.");
  else if (tokens.join() !== initialTokens?.join())
    notes.push("The holder changed during the trace. A waiter may have held the lock in between.");
  const users = traffic.list(tokens);
  if (tokens !== null && !users.some(({ role }) => role === "holder")) {
    notes.push("No renewal was recognized. The holder may still be running: it may renew less often, or never.");
  }
  if (users.filter(({ role }) => role === "holder").length > 1) {
    notes.push("Several connections look like the holder: a connection pool, a shared lock, or a constant token.");
  }
  if (traffic.isTruncated) notes.push(`Only the first ${users.length} connections are listed.`);

  const needsNames = users.length > 0 && !request.signal.aborted;
  const names = needsNames ? await withConnection(master, createClient, readClientNames) : undefined;
  if (names === null)
    notes.push("Client names are missing: CLIENT LIST failed. It needs the ACL permission +client|list.");
  const clients = users.map((user) => ({ ...user, name: names?.get(user.address) ?? null }));
  return { kind: "traced", clients, endedBy: result.endedBy, durationMs: result.durationMs, notes };
}

/** Null without a key. */
function listTokens({ type, value, elements }: KeyReading): Bytes[] | null {
  if (type === "none") return null;
  return (value === null ? (elements?.words ?? []) : [value]).filter(mayBeToken).sort();
}

/** Uses a separate connection, because a proxy may close it for an unsupported command. The socket is null if it did not open. */
async function withConnection<Result>(
  master: Master,
  createClient: ClientFactory,
  run: (connection: Connection, socket: Socket | null) => Promise<Result>,
): Promise<Result> {
  let socket: Socket | null = null;
  const connection = new Connection({
    createClient,
    isLazy: true,
    silentAfterMs: () => master.limits.readMs,
    onConnect(send, opened) {
      socket = opened;
      return send("ping");
    },
    onChange: () => {},
  });
  try {
    return await run(connection, (await connection.whenOpen()) ? socket : null);
  } finally {
    await connection.close();
  }
}

async function readClientNames(connection: Connection): Promise<Map<string, string> | null> {
  const reply = await connection.send("client", "LIST");
  if (reply.kind !== "answer") return null;
  const matches = String(reply.value).matchAll(/ addr=(\S+) .*? name=(\S+)/g);
  return new Map(Array.from(matches, ([, address = "", name = ""]) => [address, name.slice(0, NAME_LENGTH_MAX)]));
}
