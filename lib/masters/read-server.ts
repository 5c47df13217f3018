// A node's connections reconnect separately, so after its name or proxy has moved, they can reach different servers.
// The node's keys are those on the server of its reading connection. Only that server may be watched or changed.

import { type Connection, type InfoWatch, readRunId, type Send, withinLimit } from "@/lib/engine/redis/node-api";

/** Identifies the server behind a connection. */
export interface ServerId {
  /** Null if the server does not tell it. */
  readonly runId: string | null;
  /** Only for the reading connection: its `epoch`, which identifies the server where no run ID does. */
  readonly epoch?: number | undefined;
}

export interface Route<Sender> {
  readonly serverId: ServerId;
  readonly sender: Sender;
}

interface NodeConnections {
  readonly locks: Connection;
  readonly reads: Connection;
  readonly limits: { readonly readMs: number };
  /** Such a proxy closes a connection that sends INFO. */
  isBehindProxy(): boolean;
}

export const OTHER_SERVER = "new connections reach another server than the one that the console reads";

export function isSameServer(one: ServerId, other: ServerId): boolean {
  if (one.runId !== null && other.runId !== null) return one.runId === other.runId;
  return one.epoch !== undefined && one.epoch === other.epoch;
}

export async function requestRunId(send: Send): Promise<string | null> {
  const reply = await send("INFO", "server");
  return reply.kind === "answer" ? readRunId(String(reply.value)) : null;
}

/** Learns which server each of a node's two connections reaches, from the replies to INFO that they get anyway. */
export class ReadServer implements InfoWatch {
  readonly #next: InfoWatch;
  #node: NodeConnections | null = null;
  #ofLocks: ServerId = { runId: null };
  #ofReads: ServerId | null = null;

  constructor(next: InfoWatch) {
    this.#next = next;
  }

  /** The node creates its connections after this object. */
  attach(node: NodeConnections): void {
    this.#node = node;
  }

  beginReading(isHandshake: boolean): (info: string) => void {
    const passOn = this.#next.beginReading(isHandshake);
    const epoch = this.#node?.reads.epoch;
    if (isHandshake) this.#ofLocks = { runId: null };
    return (info) => {
      if (isHandshake) this.#ofLocks = { runId: readRunId(info) };
      else this.#ofReads = { runId: readRunId(info), epoch };
      passOn(info);
    };
  }

  /** Whether the last reading connection told a run ID. */
  get hasRunId(): boolean {
    return (this.#ofReads ?? this.#ofLocks).runId !== null;
  }

  /** The server that the reading connection reaches, or reached last; null if it has never been open. */
  async identify(): Promise<ServerId | null> {
    const node = this.#node;
    if (!node?.reads.isOpen || this.#ofReads?.epoch === node.reads.epoch) return this.#ofReads;
    const { epoch, send } = node.reads;
    const runId = node.isBehindProxy() ? null : await withinLimit(requestRunId(send), node.limits.readMs);
    if (this.#ofReads?.epoch === epoch) return this.#ofReads;
    const serverId = { runId: typeof runId === "string" ? runId : null, epoch };
    if (node.reads.epoch === epoch) this.#ofReads = serverId;
    return serverId;
  }

  /**
   * The connections that can send a change. That of the votes is first, so that a change follows the requests made
   * before it. While it is down there is none: a server that holds back writes would run the change much later.
   */
  listRoutes(): Route<Connection>[] {
    if (this.#node === null || this.#node.locks.isDown) return [];
    const { locks, reads } = this.#node;
    const routes = [{ serverId: this.#ofLocks, sender: locks }];
    if (!reads.isDown && this.#ofReads?.epoch === reads.epoch) routes.push({ serverId: this.#ofReads, sender: reads });
    return routes;
  }

  /** Why no route reaches the server. */
  describeMissingRoute(): string {
    const { locks, reads } = this.#node ?? {};
    return [locks, reads].find((connection) => connection?.isDown)?.reason ?? OTHER_SERVER;
  }

  /**
   * Returns a check of whether a new connection for a watch is on the server that is being read. Without run IDs, that
   * is assumed until the reading connection is replaced.
   *
   * @param runId as that connection has read it
   */
  createCheck(runId: string | null): () => Promise<boolean> {
    let epoch: number | undefined;
    return async () => {
      if (!this.#node?.reads.isOpen) return true;
      const server = await this.identify();
      epoch ??= server?.epoch;
      return server === null || isSameServer({ runId, epoch }, server);
    };
  }
}
