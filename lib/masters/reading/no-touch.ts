import type { Connection } from "@/lib/engine/redis/node-api";

/**
 * Turns on `CLIENT NO-TOUCH` for a connection. Without it, reading a value counts as a use of the key, so a server that evicts by LRU or LFU
 * can no longer tell which keys the application needs.
 */
export class NoTouch {
  readonly #connection: Connection;
  readonly #version: () => string | null;
  /** The connection epochs in which the command was last sent and last accepted. */
  #requestedIn: number | null = null;
  #acceptedIn: number | null = null;

  constructor(connection: Connection, version: () => string | null) {
    this.#connection = connection;
    this.#version = version;
  }

  /** Whether NO-TOUCH is on. The value is final once a command sent after `request` has been answered. */
  get isOn(): boolean {
    return this.#acceptedIn === this.#connection.epoch;
  }

  /** Call before each read. It sends the command once per connection, and only where it exists: some proxies disconnect on an unknown one. */
  request(): void {
    const { epoch, isOpen } = this.#connection;
    if (!isOpen || this.#requestedIn === epoch || !hasNoTouch(this.#version())) return;
    this.#requestedIn = epoch;
    void this.#connection.send("CLIENT", "NO-TOUCH", "ON").then(({ kind }) => {
      if (kind === "answer") this.#acceptedIn = epoch;
    });
  }
}

/** Redis 7.2 and later, and every Valkey. */
function hasNoTouch(version: string | null): boolean {
  const [major = 0, minor = 0] = version?.match(/\d+/g)?.map(Number) ?? [];
  return major > 7 || (major === 7 && minor >= 2);
}
