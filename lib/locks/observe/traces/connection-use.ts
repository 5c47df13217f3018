// What the traces of one server have shown about its connections. Times are monotonic milliseconds.

import { setBounded } from "@/lib/contract";
import { type Call, copyText } from "@/lib/trace/effect";
import { RecentMap } from "../../common/recent-map";

const CONNECTIONS_MAX = 20_000;
const CLIENTS_MAX = 2000;
const CONNECTIONS_PER_CLIENT_MAX = 128;
/** How long the last use of a connection is remembered. No decision looks further back. */
const USE_KEPT_MS = 60_000;

export class ConnectionUse {
  readonly #uses = new Map<string, { at: number }>();
  readonly #byClient = new RecentMap<Map<string, number>>(CLIENTS_MAX);

  /**
   * Records a command as a use of its connection. `PING` does not count, since pools ping the idle connections that
   * they then close.
   */
  noteCall({ name, address }: Call, at: number): void {
    if (name === "ping") return;
    const known = this.#uses.get(address);
    if (known !== undefined) known.at = at;
    else if (this.#uses.size < CONNECTIONS_MAX) this.#uses.set(copyText(address), { at });
  }

  /** Records that a connection sent a Redisson token with this client ID, which identifies its process. */
  noteClient(clientId: string, address: string, at: number): void {
    const connections = this.#byClient.get(clientId) ?? new Map<string, number>();
    setBounded(connections, address, at, CONNECTIONS_PER_CLIENT_MAX);
    this.#byClient.set(clientId, connections);
  }

  /** When a connection last sent a command other than `PING`; negative infinity if it has not lately. */
  findUsedAt(address: string): number {
    return this.#uses.get(address)?.at ?? Number.NEGATIVE_INFINITY;
  }

  /** The connections of a process, with the time at which each last sent its ID. */
  listOfClient(clientId: string): [address: string, at: number][] {
    return [...(this.#byClient.get(clientId) ?? [])];
  }

  forgetOld(now: number): void {
    for (const [address, { at }] of this.#uses) if (now - at > USE_KEPT_MS) this.#uses.delete(address);
  }
}
