import { Connection, type ConnectionSetup, DOWN_AFTER_MS, type Send } from "./connection";

const PENDING_MAX = 1024;

/** Sends single commands on a shared socket, without health checks. Between them it does not reconnect. */
export class OnDemandConnection {
  readonly #connection: Connection;
  #pending = 0;

  constructor(setup: Pick<ConnectionSetup, "createClient" | "transport" | "database">) {
    this.#connection = new Connection({
      ...setup,
      isLazy: true,
      silentAfterMs: () => DOWN_AFTER_MS,
      onConnect: async () => ({ kind: "answer", value: null }),
      onChange: () => {},
    });
  }

  get isBusy(): boolean {
    return this.#pending > 0;
  }

  readonly send: Send = async (command, ...args) => {
    if (this.#pending >= PENDING_MAX) return { kind: "not_sent", reason: "too many pending commands" };
    this.#pending += 1;
    await this.#connection.whenOpen();
    const reply = await this.#connection.send(command, ...args);
    if (--this.#pending === 0) this.#connection.suspend();
    return reply;
  };

  close(): Promise<void> {
    return this.#connection.close();
  }
}
