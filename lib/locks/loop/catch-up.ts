import { waitAtMost } from "@/lib/engine/core";
import { batchKeys } from "@/lib/masters";
import type { SharedWork } from "../common/shared-work";
import type { ViewContext } from "../observe/context";
import type { Freshness } from "../query/freshness";
import type { Parts } from "./wiring";

/** The longest time for which a request for the list, or the console's start, waits for locks to be assessed. */
export const SETTLE_MS_MAX = 1200;
/** A list checks at this interval whether to go on waiting. */
const STEP_MS = 100;

/** Runs stages of the loop out of turn, for a request. */
export class CatchUp implements Freshness {
  readonly #parts: Parts;
  readonly #shared: SharedWork;
  readonly context: Freshness["context"];
  readonly catchUpOnClients: Freshness["catchUpOnClients"];
  readonly catchUpOnWaiters: Freshness["catchUpOnWaiters"];

  constructor(parts: Parts, shared: SharedWork) {
    const { view, poller } = parts;
    this.#parts = parts;
    this.#shared = shared;
    this.context = view.context.bind(view);
    this.catchUpOnClients = poller.catchUpOnClients.bind(poller);
    this.catchUpOnWaiters = poller.catchUpOnWaiters.bind(poller);
  }

  get isOpen(): boolean {
    return this.#parts.phase.current === "open";
  }

  noteRequest(): void {
    this.#parts.pace.noteActivity();
  }

  readonly publish: Freshness["publish"] = batchKeys(async (resources) => {
    const { mirror, publisher } = this.#parts;
    const kept = resources.filter((resource) => mirror.patterns.keeps(resource, false));
    if (this.isOpen && kept.length > 0) publisher.publish(kept);
  }, queueMicrotask);

  /**
   * Reads and assesses the pending changes for a request, waiting at most `SETTLE_MS_MAX`. The wait ends early if many
   * locks are still to be read or assessed (`progress.unjudged`).
   */
  async freshen(): Promise<ViewContext> {
    const { options, progress } = this.#parts;
    this.noteRequest();
    let context: ViewContext | undefined;
    const settled = this.#shared
      .run(["catch up"], () => this.#readAndAssess().then(this.context))
      .then((moment) => {
        context = moment;
      });
    // A list does not wait for a hundred thousand locks to be assessed: `scan.unjudged` says how many it lacks.
    for (let waitedMs = 0; waitedMs < SETTLE_MS_MAX && !context && progress.unjudged === 0; waitedMs += STEP_MS)
      await waitAtMost(options.clock, STEP_MS, settled);
    return context ?? this.context();
  }

  /**
   * Reads and assesses the pending changes once.
   *
   * @returns whether every change before the monotonic time `since` has been read and assessed
   */
  async catchUpTo(since: number): Promise<boolean> {
    const { mirror, backlog, publisher, poller } = this.#parts;
    this.noteRequest();
    await mirror.freshen();
    const isRead = mirror.watches.every(({ followedUntil }) => followedUntil !== null && followedUntil >= since);
    await poller.nameNewClients();
    await this.assess();
    return isRead && backlog.size === 0 && !publisher.needsSecondReading;
  }

  /** Assesses what has been read. */
  async assess(): Promise<void> {
    const { assessor, publisher, failures } = this.#parts;
    await assessor.assessBacklog();
    await failures.settle("assessment", publisher.takeSecondReadings());
  }

  async #readAndAssess(): Promise<void> {
    const { mirror, reader, poller } = this.#parts;
    await mirror.freshen().catch((error) => reader.noteFailure(error));
    await poller.nameNewClients();
    await this.assess();
  }
}
