import { STREAM_PING_MS } from "@/lib/contract";
import { addressOf } from "../requests/address";
import { asApiError } from "../requests/api-error";

/**
 * live: the event stream is open. reconnecting: it broke, and the browser tries again. polling: there is no stream, so data is
 * requested every two seconds. offline: those requests fail too. removed: the console lacks the page's cluster.
 * resting: the tab is in the background.
 */
export type ConnectionState = "connecting" | "live" | "reconnecting" | "polling" | "offline" | "removed" | "resting";

/** Three missed pings. After this time the connection counts as dead. */
export const SILENCE_MS_MAX = 3 * STREAM_PING_MS;
const POLL_MS = 2000;
const FAILURES_BEFORE_POLLING = 3;
/** Time between attempts to open the stream. */
const RETRY_MS = 3000;
const WATCH_MS = 1000;
/** A stream sends its first event at once. Without one after this time a proxy holds it back, or the console is busy. */
const FIRST_EVENT_MS_MAX = 4000;
/** Time a new stream has for its first event, before another one may replace it while the user scrolls. */
const REPLACED_AFTER_MS = 2000;

/** @typeParam Events payloads by event name */
export interface LiveStreamOptions<Events> {
  readonly url: string;
  readonly names: readonly (keyof Events & string)[];
  /** @param url of the stream that brought it */
  readonly onEvent: <Name extends keyof Events & string>(name: Name, payload: Events[Name], url: string) => void;
  readonly onState: (state: ConnectionState) => void;
  /** Requests the same data without the stream. Rejects if the console cannot be reached. */
  readonly poll: () => Promise<void>;
}

/** An event stream, with polling while it does not work. */
export class LiveStream<Events> {
  readonly #options: LiveStreamOptions<Events>;
  #state: ConnectionState = "resting";
  #url: string;
  #source: EventSource | undefined;
  /** Replaces `#source` when its first event arrives. */
  #successor: EventSource | undefined;
  #succeedingSince = 0;
  #failures = 0;
  /** Time of the last event or attempt to connect. */
  #silentSince = 0;
  #openedAt = 0;
  /** The stream has sent an event. */
  #hasBegun = false;
  #watchdog: ReturnType<typeof setInterval> | undefined;
  #nextPoll: ReturnType<typeof setTimeout> | undefined;
  #isPolling = false;

  constructor(options: LiveStreamOptions<Events>) {
    this.#options = options;
    this.#url = options.url;
  }

  start(): void {
    if (this.#watchdog !== undefined) return;
    this.#enter("connecting");
    this.#failures = 0;
    this.#connect();
    this.#watchdog = setInterval(() => this.#watch(), WATCH_MS);
  }

  /**
   * Changes to another stream. The old one stays open until the new one has sent an event.
   *
   * @param isPatient does not replace a stream that was opened just before. Otherwise continuous scrolling would never show rows.
   */
  retarget(url: string, { isPatient = false }: { readonly isPatient?: boolean } = {}): void {
    if (url === this.#url) return;
    this.#url = url;
    if (this.#state === "resting") return;
    const isUnderWay = this.#successor !== undefined && performance.now() - this.#succeedingSince < REPLACED_AFTER_MS;
    if (isPatient && isUnderWay) return;
    if (this.#source !== undefined) this.#openSuccessor();
    if (this.#isPolling) void this.#pollOnce();
  }

  /** Closes the connection; `start` opens it again. */
  rest(): void {
    this.#close();
    this.#stopPolling();
    this.#enter("resting");
  }

  /** Closes the connection, and polls until `start` or `rest`. */
  pollInstead(): void {
    this.#close();
    if (!this.#isPolling) this.#enter("polling");
    this.#startPolling();
  }

  #close(): void {
    clearInterval(this.#watchdog);
    this.#watchdog = undefined;
    this.#source?.close();
    this.#source = undefined;
    this.#successor?.close();
    this.#successor = undefined;
  }

  #openSuccessor(): void {
    this.#successor?.close();
    this.#succeedingSince = performance.now();
    this.#successor = this.#open();
  }

  #connect(): void {
    this.#source?.close();
    this.#successor?.close();
    this.#successor = undefined;
    this.#silentSince = performance.now();
    this.#openedAt = this.#silentSince;
    this.#hasBegun = false;
    this.#source = this.#open();
  }

  #open(): EventSource {
    const url = this.#url;
    const source = new EventSource(addressOf(url));
    source.onerror = () => this.#fail(source, url);
    for (const name of this.#options.names) {
      source.addEventListener(name, (event) => this.#receive(source, name, event, url));
    }
    return source;
  }

  #receive<Name extends keyof Events & string>(
    source: EventSource,
    name: Name,
    event: MessageEvent<string>,
    url: string,
  ): void {
    if (source === this.#successor) this.#succeed(url);
    if (source !== this.#source) return;
    this.#failures = 0;
    this.#hasBegun = true;
    this.#silentSince = performance.now();
    this.#stopPolling();
    this.#enter("live");
    this.#options.onEvent(name, JSON.parse(event.data) as Events[Name], url);
  }

  #fail(source: EventSource, url: string): void {
    // The old stream has rows that the page no longer needs, so the failed one takes its place.
    if (source === this.#successor) this.#succeed(url);
    if (source !== this.#source) return;
    this.#failures += 1;
    if (this.#failures >= FAILURES_BEFORE_POLLING) this.#startPolling();
    else if (!this.#isPolling) this.#enter("reconnecting");
  }

  /** @param url of the successor; `#url` may have changed since */
  #succeed(url: string): void {
    this.#source?.close();
    this.#source = this.#successor;
    this.#successor = undefined;
    this.#openedAt = performance.now();
    if (url !== this.#url) this.#openSuccessor();
  }

  #watch(): void {
    const now = performance.now();
    if (!this.#hasBegun && now - this.#openedAt > FIRST_EVENT_MS_MAX) this.#startPolling();
    if (now - this.#silentSince > SILENCE_MS_MAX) {
      this.#startPolling();
      this.#connect();
      return;
    }
    // After an error status the browser does not reconnect by itself.
    const isGivenUp = this.#source?.readyState === 2;
    if (isGivenUp && now - this.#openedAt > RETRY_MS) this.#connect();
  }

  #startPolling(): void {
    if (this.#isPolling) return;
    this.#isPolling = true;
    void this.#pollOnce();
  }

  #stopPolling(): void {
    this.#isPolling = false;
    clearTimeout(this.#nextPoll);
  }

  async #pollOnce(): Promise<void> {
    const state = await this.#options.poll().then(
      (): ConnectionState => "polling",
      (error: unknown): ConnectionState => (asApiError(error).code === "not_found" ? "removed" : "offline"),
    );
    if (!this.#isPolling) return;
    this.#enter(state);
    clearTimeout(this.#nextPoll);
    this.#nextPoll = setTimeout(() => void this.#pollOnce(), POLL_MS);
  }

  #enter(state: ConnectionState): void {
    if (state === this.#state) return;
    this.#state = state;
    this.#options.onState(state);
  }
}
