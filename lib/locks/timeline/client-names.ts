import type { Observation, TimelineEvent } from "./observation";

const PENDING_MAX = 1000;
/** Several polls of the client registry. */
const RETRY_FOR_MS = 5000;

/** Adds client names to events. A new client's record can be read after its lock, even after the release. */
export class ClientNames {
  readonly #pending = new Map<TimelineEvent, () => string | undefined>();

  add(event: TimelineEvent, findName: Observation["findClientName"]): void {
    if (findName === null) return;
    event.clientName = findName();
    if (event.clientName === undefined && this.#pending.size < PENDING_MAX) this.#pending.set(event, findName);
  }

  retry(at: number): void {
    for (const [event, findName] of this.#pending) {
      event.clientName = findName();
      if (event.clientName !== undefined || at - event.at >= RETRY_FOR_MS) this.#pending.delete(event);
    }
  }
}
