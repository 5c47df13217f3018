// Names the console's connections to one node, and remembers their addresses, so that they are not taken for the application's.

import type { Socket } from "node:net";
import { type ClientFactory, GREETING_EVENT, type Send } from "@/lib/engine/redis/node-api";

export const CONNECTION_NAME = "redlock-console";

export class OwnConnections {
  /** The open sockets, by their address as the server prints it if no proxy or NAT is in between. */
  readonly #byAddress = new Map<string, Socket>();
  #closedBytes = 0;
  /** Null until the first reply. Some proxies close the connection on an unknown command, so a failed first attempt is the last. */
  #supportsNames: boolean | null = null;

  /** @returns a factory whose connections count as the console's */
  adopt(createClient: ClientFactory): ClientFactory {
    return (options) =>
      createClient(options).on(GREETING_EVENT, (send: Send, socket: Socket) => {
        this.#remember(socket);
        void this.#name(send);
      });
  }

  has(address: string): boolean {
    return this.#byAddress.has(address);
  }

  /** All that these connections have sent. */
  get sentBytes(): number {
    return [...this.#byAddress.values()].reduce((sum, socket) => sum + socket.bytesWritten, this.#closedBytes);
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

  /** Unlike CLIENT SETNAME, HELLO is in the documented ACLs. */
  async #name(send: Send): Promise<void> {
    if (this.#supportsNames === false) return;
    const reply = await send("hello", 2, "SETNAME", CONNECTION_NAME);
    this.#supportsNames ||= reply.kind === "answer";
  }
}
