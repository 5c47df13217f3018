// The connection over which a hold was acquired or renewed. Its state is a fact, but it never proves that the holder has stopped.

import * as z from "zod";
import { formatDuration } from "../../helpers/duration";
import { countOf } from "../../helpers/words";
import { count, epochMs } from "../numbers";

export const holderConnectionSchema = z
  .strictObject({
    address: z.string().nullable().describe("The holder's `host:port`, as the server sees it; null for viewers."),
    name: z.string().nullable().describe("Name from CLIENT SETNAME; null if unset, and for viewers."),
    library: z.string().nullable().describe("Library from CLIENT SETINFO; null if unset, and for viewers."),
    status: z
      .enum(["open", "closed", "unknown"])
      .describe("Last observed state of the connection. `closed` does not prove that the holder has stopped."),
    closedAt: epochMs
      .nullable()
      .describe("When the connection was found closed (Unix time in ms); null unless it is closed."),
    note: z.string().optional().describe("What may explain the status, as a phrase that can follow it."),
  })
  .meta({ title: "HolderConnection" });
export type HolderConnection = z.infer<typeof holderConnectionSchema>;

/** Who took a key that is only a possible lock. */
export interface PossibleHolder {
  readonly resource: string;
  readonly fingerprint: string;
  /** Epoch milliseconds; null without a TTL, and for a key that is being renewed. */
  readonly expiresAt: number | null;
  readonly connection: HolderConnection;
}

export const CONNECTION_LABELS: Readonly<Record<HolderConnection["status"], string>> = {
  open: "Connection open",
  closed: "Disconnected",
  unknown: "Connection state unknown",
};

/** The state of *Identify holders* on one node. */
export const identificationSchema = z.strictObject({
  state: z
    .enum(["off", "starting", "on", "paused", "refused"])
    .describe("Whether MONITOR is identifying holders on the node."),
  since: epochMs.nullable().describe("When the pause or refusal began (Unix time in ms); otherwise null."),
  reason: z.string().nullable().describe("Why identification is paused or refused; otherwise null."),
});
export type Identification = z.infer<typeof identificationSchema>;

/** What can still be found out about a holder that is not known. */
export const unknownHolderSchema = z.strictObject({
  text: z.string(),
  offers: z
    .array(z.enum(["trace", "identify"]))
    .describe(
      "Ways to find the holder. `trace`: a trace until the next renewal. `identify`: turning on *Identify holders*.",
    ),
});

/** The attempts on the current hold that a trace saw fail. */
export const refusalsSchema = z.strictObject({
  count: count.describe("Number of failed attempts. It is a lower bound, since a trace can pause or start late."),
  hosts: z.array(z.string()).describe("Hosts of the clients that keep retrying; empty for viewers."),
});

/** Why a connection may have closed. Only `unexpected` raises an issue. */
export type CloseCause =
  "unexpected" | "replaced" | "idle" | "timeout" | "server" | "console" | "unobserved" | "unlearned" | "usual";

/** A connection of a hold's owner to one node: an open one, or else the last. Its times are those of its `HoldRecord`. This is a stored format. */
export interface RecordedConnection extends Pick<HolderConnection, "name" | "library" | "status" | "closedAt"> {
  readonly node: string;
  /** The server's address and run ID. Client IDs are valid only within one run. */
  readonly server: string;
  readonly address: string;
  /** Null until CLIENT LIST has shown it. */
  readonly id: string | null;
  /** When its owner acquired the lock, or else first renewed it over this connection. */
  readonly usedAt: number;
  readonly cause?: CloseCause;
  /** At its close: for how long it had been idle at most, and how many connections from its host that are older than the close remained. */
  readonly idleMs?: number;
  readonly othersFromHost?: number;
  /** The time from its close until a new connection from its host was found. */
  readonly reconnectedAfterMs?: number;
}

export function hostOf(address: string): string {
  return address.replace(/:\d+$/, "").replace(/^\[(.*)\]$/, "$1");
}

/** The same for all locks of one connection. It lacks the address, which a viewer could guess from a hash. */
export function identifyConnection({ server, id, address }: RecordedConnection): string {
  return `${server} ${id ?? `port ${address.split(":").at(-1)}`}`;
}

/** The one that speaks for a hold on several masters: an open one, or else the last to close. */
export function selectConnection(connections: readonly RecordedConnection[]): RecordedConnection | undefined {
  if (connections.length <= 1) return connections[0];
  const closed = connections.filter(({ status, cause }) => status === "closed" && cause !== "server");
  return (
    connections.find(({ status }) => status === "open") ??
    closed.sort((a, b) => (b.closedAt ?? 0) - (a.closedAt ?? 0))[0] ??
    connections.find(({ status }) => status === "unknown") ??
    connections[0]
  );
}

/** @param epochOffsetMs added to its times */
export function toApiConnection(
  connection: RecordedConnection | null | undefined,
  showsAddress: boolean,
  epochOffsetMs = 0,
): HolderConnection | null {
  if (!connection) return null;
  const { address, name, library, status, closedAt } = connection;
  return {
    ...(showsAddress ? { address, name, library } : { address: null, name: null, library: null }),
    status,
    closedAt: status === "closed" && closedAt !== null ? Math.round(closedAt + epochOffsetMs) : null,
    note: explainStatus(connection),
  };
}

const CLOSE_NOTES: Readonly<Record<CloseCause, (connection: RecordedConnection) => string>> = {
  unexpected: ({ othersFromHost = 0 }) =>
    othersFromHost === 0
      ? "no older connection from its host was still open"
      : `${countOf(othersFromHost, "older connection")} from its host stayed open`,
  replaced: () => "a new connection with the same name and host replaced it, so the holder may have reconnected",
  idle: ({ idleMs = 0 }) => `after about ${formatDuration(idleMs)} idle; pools close idle connections too`,
  timeout: ({ idleMs = 0 }) => `after about ${formatDuration(idleMs)} idle, which reaches the server's timeout`,
  server: () => "the server restarted, which closes every connection",
  console: () => "the console's own connection closed too, so the network or the server may be the cause",
  unobserved: () => "possibly earlier, while the console was not watching; pools close idle connections too",
  unlearned: () => "too few holds were traced to tell whether such holders keep their connections",
  usual: () => "such locks can outlast the connection that took them",
};

/** A host can have many processes, so this does not show that the holder is back. */
export function describeReconnect({ reconnectedAfterMs }: RecordedConnection): string | null {
  if (reconnectedAfterMs === undefined) return null;
  const seconds = Math.round(reconnectedAfterMs / 1000);
  return `its host reconnected ${seconds === 0 ? "at once" : `${formatDuration(1000 * seconds)} later`}`;
}

function explainStatus(connection: RecordedConnection): string | undefined {
  const { status, cause, closedAt } = connection;
  if (cause === "replaced" || (status === "closed" && cause !== undefined))
    return [CLOSE_NOTES[cause](connection), describeReconnect(connection) ?? []].flat().join("; ");
  return status === "unknown" && closedAt !== null ? "it closed, but the lock was renewed afterwards" : undefined;
}
