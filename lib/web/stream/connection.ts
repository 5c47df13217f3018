import { Store, useStore } from "../browser/store";
import { ticker } from "../time/ticker";
import { type ConnectionState, SILENCE_MS_MAX } from "./live-stream";

export interface Connection {
  readonly state: ConnectionState;
  /** Monotonic milliseconds of the first attempt to connect; null before. */
  readonly openedAt: number | null;
  /** Monotonic milliseconds of the last event or response; null before the first. */
  readonly lastAnswerAt: number | null;
  /** Why the data on screen is out of date; null if it is not. */
  readonly staleBecause: string | null;
}

/** Shorter interruptions do not mark the page as out of date. */
const GRACE_MS = 3000;

/** How old the last answer may be in each state, and what an older one means. */
const LIMITS: Readonly<Record<ConnectionState, readonly [ageMs: number, because: string]>> = {
  live: [SILENCE_MS_MAX, "the console is not responding"],
  polling: [SILENCE_MS_MAX, "the console is not responding"],
  offline: [GRACE_MS, "the console cannot be reached"],
  removed: [GRACE_MS, "this connection was removed"],
  connecting: [SILENCE_MS_MAX, "waiting for the console"],
  reconnecting: [GRACE_MS, "connection to the console lost"],
  resting: [GRACE_MS, "connection to the console lost"],
};

const INITIAL: Connection = { state: "connecting", openedAt: null, lastAnswerAt: null, staleBecause: null };

class ConnectionStore extends Store<Connection> {
  enter(state: ConnectionState): void {
    this.set({ ...this.get(), state, openedAt: this.get().openedAt ?? performance.now() });
  }

  noteAnswer(nowMs = performance.now()): void {
    this.set({ ...this.get(), lastAnswerAt: nowMs });
  }

  /** Checks the age again. Called by a timer, since a dead connection sends no event. */
  review(): void {
    this.set(this.get());
  }

  override set(next: Connection): void {
    const connection = { ...next, staleBecause: staleReason(next, performance.now()) };
    const before = this.get();
    const isSame =
      before.state === connection.state &&
      before.staleBecause === connection.staleBecause &&
      before.lastAnswerAt === connection.lastAnswerAt;
    if (isSame) return;
    ticker.freeze(connection.staleBecause !== null);
    super.set(connection);
  }
}

/** @param nowMs monotonic milliseconds */
export function staleReason(
  { state, openedAt, lastAnswerAt }: Omit<Connection, "staleBecause">,
  nowMs: number,
): string | null {
  // Before the first response, the data that came with the page ages too.
  const since = lastAnswerAt ?? openedAt;
  const [ageMs, because] = LIMITS[state];
  return since !== null && nowMs - since > ageMs ? because : null;
}

export const connectionStore = new ConnectionStore(() => INITIAL);

export function useConnection(): Connection {
  return useStore(connectionStore, INITIAL);
}
