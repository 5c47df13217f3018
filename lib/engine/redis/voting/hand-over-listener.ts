import type { HandOver } from "@/lib/engine/core";
import type { Subscriber } from "../connection/subscriber";
import type { ServerTime } from "../guard/server-time";
import { HANDED_CHANNEL } from "../scripts/keys";
import { performance } from "../timers";

type OnHandOver = (round: number | null) => void;

interface Channel {
  readonly waiters: Map<string, OnHandOver>;
  unsubscribe(): void;
}

/**
 * Notifies the waiters of this process when a key was handed to them on one node.
 *
 * Messages published while the connection is closed are lost. When it is open again every waiter is called with null, and tries to acquire.
 */
export class HandOverListener implements HandOver {
  readonly #subscriber: Subscriber;
  readonly #time: ServerTime;
  readonly #channels = new Map<string, Channel>();
  #isClosed = false;

  constructor(subscriber: Subscriber, time: ServerTime) {
    this.#subscriber = subscriber;
    this.#time = time;
  }

  now(): number | null {
    return this.#time.latest(performance.now());
  }

  listen(waiter: string, onHandOver: OnHandOver): () => void {
    if (this.#isClosed) return () => {};
    const name = `${HANDED_CHANNEL}:${waiter.split("-", 1)[0]}`;
    const { waiters, unsubscribe } = this.#channels.get(name) ?? this.#subscribe(name);
    waiters.set(waiter, onHandOver);
    this.#subscriber.checkIfQuiet();
    return () => {
      if (!waiters.delete(waiter) || waiters.size > 0) return;
      this.#channels.delete(name);
      unsubscribe();
    };
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    for (const { unsubscribe } of this.#channels.values()) unsubscribe();
    await this.#subscriber.closeIfUnused();
  }

  #subscribe(name: string): Channel {
    const waiters = new Map<string, OnHandOver>();
    const unsubscribe = this.#subscriber.subscribe(name, (message) => {
      if (message === null) for (const onHandOver of [...waiters.values()]) onHandOver(null);
      else {
        const [waiter = "", round] = message.split(" ");
        waiters.get(waiter)?.(Number(round));
      }
    });
    const channel = { waiters, unsubscribe };
    this.#channels.set(name, channel);
    return channel;
  }
}
