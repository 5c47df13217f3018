import type { LabEvent } from "@/lib/contract";
import { clockSince, nowMs } from "./intervals";

/** Events per run at most, so that a run that fails cannot fill the memory. */
const EVENTS_MAX = 5000;
const EVENTS_NEARLY = 4500;

type WithoutTime<Event> = Event extends unknown ? Omit<Event, "atMs"> : never;

/** An event without its time. */
export type Happening = WithoutTime<LabEvent>;

/** The events of one run, on one monotonic clock. */
export class LabRecord {
  /** When the run began, on the clock that all processes share. */
  readonly startedMs = nowMs();
  readonly #clock = clockSince(this.startedMs);
  readonly #events: LabEvent[] = [];
  readonly #onNote: () => void;

  /** @param onNote called after each event */
  constructor(onNote: () => void) {
    this.#onNote = onNote;
  }

  /** In the order in which the events happened, not in which the lab received them. */
  get events(): readonly LabEvent[] {
    return this.#events.toSorted((a, b) => a.atMs - b.atMs);
  }

  /** Adds an event, which happens now unless it has its time. Without effect once the record is full, see `isFull`. */
  note(event: Happening | LabEvent): void {
    if (this.isFull) return;
    this.#events.push({ atMs: this.tookMs, ...event });
    this.#onNote();
  }

  /** In the order in which the lab received them. @param from number of events that the caller already has */
  since(from: number): readonly LabEvent[] {
    return this.#events.slice(from);
  }

  /** Events are missing, so the record proves nothing. */
  get isFull(): boolean {
    return this.#events.length >= EVENTS_MAX;
  }

  /** The scenario should end soon. */
  get isNearlyFull(): boolean {
    return this.#events.length >= EVENTS_NEARLY;
  }

  /** Milliseconds since the run began. */
  get tookMs(): number {
    return this.#clock();
  }
}
