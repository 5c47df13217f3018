import { type ClientFactory, Connection, type MasterStatus } from "@/lib/engine/redis/node-api";

const CHECK_EVERY_MS = 2000;

/**
 * Follows a failover behind one address. A provider points its DNS name at the new primary, while open sockets stay with the demoted one.
 * A separate connection checks where the address leads, so an address that really is a replica keeps its connections and is not scanned again.
 */
export class FailoverWatch {
  readonly #connect: ClientFactory;
  readonly #clients = new Set<ReturnType<ClientFactory>>();
  #timer: NodeJS.Timeout | undefined;
  #check: Connection | null = null;

  constructor(connect: ClientFactory) {
    this.#connect = connect;
  }

  /** Creates a client whose socket is closed after a failover, so that it reconnects to the new primary. */
  readonly createClient: ClientFactory = (options) => {
    const client = this.#connect(options);
    this.#clients.add(client);
    client.once("end", () => this.#clients.delete(client));
    return client;
  };

  start(readStatus: () => MasterStatus): void {
    this.#timer = setInterval(() => {
      const { replica, state } = readStatus();
      if (replica && state !== "down" && this.#check === null) void this.#reconnectIfMoved();
    }, CHECK_EVERY_MS).unref();
  }

  close(): void {
    clearInterval(this.#timer);
    void this.#check?.close();
  }

  async #reconnectIfMoved(): Promise<void> {
    const check = new Connection({
      createClient: this.#connect,
      isLazy: true,
      silentAfterMs: () => CHECK_EVERY_MS,
      onChange: () => {},
      onConnect: async (send) => {
        const reply = await send("INFO", "replication");
        if (reply.kind === "answer" && /^role:master/m.test(String(reply.value))) {
          for (const client of this.#clients) client.stream?.destroy();
        }
        return reply;
      },
    });
    this.#check = check;
    await check.whenOpen();
    await check.close();
    this.#check = null;
  }
}
