import { connect, type NetConnectOpts, type OnReadOpts, type Socket } from "node:net";
import { AbstractConnector, type RedisOptions } from "ioredis";
import { SAFE_OPTIONS } from "./client-options";

/** Shared by all sockets: each read is copied before the next one. */
const received = Buffer.allocUnsafeSlow(65_536);

/** Other runtimes imitate `node:net`, and are not tested with `onread`. */
const IS_NODE = !("deno" in process.versions || "bun" in process.versions);

/**
 * Opens a socket without TLS for ioredis. It reads into one buffer: by default Node allocates 64 KB for each reply and passes it through a stream,
 * which is the largest cost of a single lock outside the kernel.
 */
export function socketConnector(
  options: Pick<RedisOptions, "host" | "port" | "path" | "family">,
): RedisOptions["Connector"] {
  return class extends AbstractConnector {
    constructor() {
      super(SAFE_OPTIONS.disconnectTimeout);
    }

    override async connect(): Promise<Socket> {
      const onread: OnReadOpts = {
        buffer: received,
        callback(length) {
          // A copy, because replies and unfinished frames keep parts of it.
          const bytes = Buffer.allocUnsafe(length);
          received.copy(bytes, 0, 0, length);
          socket.emit("data", bytes);
          return true;
        },
      };
      const socket = connect({ ...options, ...(IS_NODE && { onread }) } as NetConnectOpts);
      this.stream = socket.once("error", (error) => {
        this.firstError = error;
      });
      return socket;
    }
  };
}

/** The connector of a client with these options: its own, or the one that ioredis chooses for TLS and Sentinel, or else `socketConnector`. */
export function chooseConnector({
  Connector,
  tls,
  sentinels,
  host,
  port,
  path,
  family = 0,
}: RedisOptions): RedisOptions["Connector"] {
  return Connector || tls || sentinels ? Connector : socketConnector(path ? { path } : { host, port, family });
}
