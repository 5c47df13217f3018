// Names the console's connections to one node, and remembers their addresses and errors, so that they are not taken for the application's.

import type { Socket } from "node:net";
import { type ClientFactory, GREETING_EVENT, SERVER_ERROR_EVENT, type Send } from "@/lib/engine/redis/node-api";
import { CONNECTION_NAME } from "@/lib/trace/effect";
import { ALL_ERRORS } from "./rising-counters";

const ERROR_CODES_MAX = 100;

export class OwnConnections {
  /** How many errors they have caused, by the name of the counter in INFO. Several nodes can share one map. */
  errors = new Map<string, number>();
  /** The open sockets, by their address as the server prints it if no proxy or NAT is in between. */
  readonly #byAddress = new Map<string, Socket>();
  #closedBytes = 0;
  /**
   * Whether the server accepts `HELLO … SETNAME`; null until the first reply. Some proxies close the connection on an
   * unknown command, so it is not tried again if the first attempt fails.
   */
  #supportsNames: boolean | null = null;

  /** @returns a factory whose connections count as the console's */
  adopt(createClient: ClientFactory): ClientFactory {
    return (options) =>
      createClient(options)
        .on(GREETING_EVENT, (send: Send, socket: Socket) => {
          this.#remember(socket);
          void this.#name(send);
        })
        .on(SERVER_ERROR_EVENT, (code: string) => {
          this.#countError(ALL_ERRORS);
          this.#countError(`errorstat_${code}`);
        });
  }

  has(address: string): boolean {
    return this.#byAddress.has(address);
  }

  /** Total bytes that these connections have sent, including those that are closed. */
  get sentBytes(): number {
    return [...this.#byAddress.values()].reduce((sum, socket) => sum + socket.bytesWritten, this.#closedBytes);
  }

  #countError(counter: string): void {
    if (this.errors.size < ERROR_CODES_MAX || this.errors.has(counter))
      this.errors.set(counter, (this.errors.get(counter) ?? 0) + 1);
  }

  #remember(socket: Socket): void {
    const { localAddress, localPort } = socket;
    if (localAddress === undefined || socket.destroyed) return;
    const address = `${localAddress.includes(":") ? `[${localAddress}]` : localAddress}:${localPort}`;
    this.#byAddress.set(address, socket);
    socket.once("close", () => {
      this.#closedBytes += socket.bytesWritten;
      if (this.#byAddress.get(address) === socket) this.#byAddress.delete(address);
    });
  }

  /** Names a connection with HELLO, which the documented ACLs allow, unlike CLIENT SETNAME. */
  async #name(send: Send): Promise<void> {
    if (this.#supportsNames === false) return;
    const reply = await send("hello", 2, "SETNAME", CONNECTION_NAME);
    this.#supportsNames ||= reply.kind === "answer";
  }
}
