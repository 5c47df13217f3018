import type { LockList, LockState, StreamEvents } from "@/lib/contract";
import { sleep } from "../../tools/bench/support/bench";
import type { RunningConsole } from "../console/console";

/** As a browser does, after the `retry` of the stream. */
const RECONNECT_MS = 1000;
const REQUEST_EVERY_MS = 5000;

/** What a page shows: the event stream of a list, and the requests that a page sends beside it. */
export class StreamPage {
  readonly #console: RunningConsole;
  readonly #query: string;
  readonly #closed = new AbortController();
  readonly #done: Promise<unknown>;
  #locks = new Map<string, LockState>();
  /** Null for a list without a limit. */
  #rows: readonly string[] | null = null;
  #lastId = "";
  #isPolling = true;
  #polled: Promise<void> = Promise.resolve();
  events = 0;
  connections = 0;

  /** @param query of `GET /events`, and the same list of `GET /locks` */
  constructor(console: RunningConsole, query: string) {
    this.#console = console;
    this.#query = query;
    this.#done = Promise.all([this.#follow(), this.#request()]);
  }

  async close(): Promise<void> {
    this.#closed.abort();
    await this.#done;
  }

  /** Stops sending requests and waits for those in flight. The stream stays open. */
  async pausePolling(): Promise<void> {
    this.#isPolling = false;
    await this.#polled;
  }

  resumePolling(): void {
    this.#isPolling = true;
  }

  /** The locks that it shows, in the form of `listedLocks`. */
  shown(): string {
    const locks = this.#rows === null ? [...this.#locks.values()] : this.#rows.map((id) => this.#locks.get(id));
    return linesOf(locks).join("\n");
  }

  async #follow(): Promise<void> {
    const { signal } = this.#closed;
    while (!signal.aborted) {
      try {
        await this.#read(signal);
      } catch (error) {
        if (!signal.aborted && !(error instanceof TypeError)) throw error;
      }
      if (!signal.aborted) await sleep(RECONNECT_MS);
    }
  }

  async #read(signal: AbortSignal): Promise<void> {
    const headers = new Headers(this.#lastId === "" ? [] : [["last-event-id", this.#lastId]]);
    const response = await fetch(`${this.#console.url}/api/v1/events?${this.#query}`, { headers, signal });
    this.connections += 1;
    const decoder = new TextDecoder();
    let text = "";
    for await (const chunk of response.body ?? []) {
      text += decoder.decode(chunk, { stream: true });
      const blocks = text.split("\n\n");
      text = blocks.pop() ?? "";
      for (const block of blocks) this.#take(block);
    }
  }

  #take(block: string): void {
    const [, id = "", name, data = ""] = /^id: (\d+)\nevent: (\w+)\ndata: (.*)$/m.exec(block) ?? [];
    if (name === undefined) return;
    this.events += 1;
    this.#lastId = id;
    if (name === "snapshot") {
      const { locks, page }: StreamEvents["snapshot"] = JSON.parse(data);
      this.#locks = new Map(locks.map((lock) => [lock.id, lock]));
      this.#rows = page?.ids ?? null;
    } else if (name === "locks") {
      const { changed, removed, page }: StreamEvents["locks"] = JSON.parse(data);
      for (const lock of changed) this.#locks.set(lock.id, lock);
      for (const each of removed) this.#locks.delete(each);
      this.#rows = page?.ids ?? null;
    }
  }

  async #request(): Promise<void> {
    const { signal } = this.#closed;
    for (const path of ["me", "clusters", "causes", "incidents"]) await this.#console.get(`/api/v1/${path}`);
    while (!signal.aborted) {
      if (this.#isPolling) this.#polled = this.#poll();
      await this.#polled;
      await Promise.race([
        sleep(REQUEST_EVERY_MS),
        new Promise((resolve) => signal.addEventListener("abort", resolve)),
      ]);
    }
  }

  async #poll(): Promise<void> {
    const [id] = this.#locks.keys();
    if (id !== undefined) await this.#console.lock(id);
    await this.#console.get("/api/v1/causes");
  }
}

/** The locks of a list as they are now, without the times that run down. @param query of `GET /events` */
export async function listedLocks(console: RunningConsole, query: string): Promise<readonly string[]> {
  const { locks } = await console.get<LockList>(`/api/v1/locks?${query === "" ? "limit=1000" : query}`);
  return linesOf(locks);
}

function linesOf(locks: readonly (LockState | undefined)[]): readonly string[] {
  const lines = locks.map((lock) => {
    if (lock === undefined) return "a row without its lock";
    const nodes = lock.nodes.map(({ node, reading, fingerprint }) => `${node}=${fingerprint ?? reading}`);
    return [lock.resource, lock.verdict, lock.holder?.fingerprint, ...nodes].join(" ");
  });
  return lines.sort();
}
