import type { LabStreamEvents, NamedEvent } from "@/lib/contract";
import type { Run } from "./run";

/** Events within this time are sent together, milliseconds. */
const GATHER_MS = 60;

/** One event of the stream to a viewer. */
export type LabStreamEvent = NamedEvent<LabStreamEvents>;

/** The stream of one viewer: how much of the record was sent, and what is left. */
export class Feed {
  readonly send: (event: LabStreamEvent) => void;
  readonly #schedule: (task: () => void) => void;
  #run: Run | null = null;
  #sent = 0;
  #timer: NodeJS.Timeout | null = null;

  /** Sends the run so far. */
  constructor(run: Run | null, send: (event: LabStreamEvent) => void, schedule: (task: () => void) => void) {
    this.#schedule = schedule;
    this.send = send;
    this.#begin(run);
  }

  /** Continues with another run. */
  show(run: Run): void {
    this.close();
    this.#begin(run);
  }

  /** To be called when the record has grown. */
  wake(): void {
    this.#timer ??= setTimeout(() => this.#schedule(() => this.#flush()), GATHER_MS);
  }

  close(): void {
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#timer = null;
  }

  #begin(run: Run | null): void {
    this.#run = run;
    const view = run?.view() ?? null;
    this.#sent = view?.events.length ?? 0;
    this.send({ name: "run", data: { run: view } });
  }

  #flush(): void {
    this.#timer = null;
    if (this.#run === null) return;
    const { events: _, ...status } = this.#run.view();
    const events = this.#run.since(this.#sent);
    this.#sent += events.length;
    this.send({ name: "more", data: { status, events } });
  }
}
