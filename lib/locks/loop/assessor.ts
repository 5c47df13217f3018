import { shareRuns } from "../common/shared-work";
import { recordOverlaps } from "../diagnose/incidents/record-overlaps";
import { Rotation } from "../diagnose/rows/rotation";
import type { LockRow } from "../diagnose/rows/row";
import { encodeNodeStates } from "../observe/context";
import { TURN_MS } from "../observe/pace";
import { SecondPrimaries } from "./second-primaries";
import type { Parts } from "./wiring";

/** This many locks are assessed at a time, in a few milliseconds. Requests are answered in between. */
const BATCH_SIZE = 100;
/**
 * While the console is behind, locks on too few nodes are read again: at most this many in a turn, and each at most
 * once in `REREAD_EVERY_MS`.
 */
const REREAD_MAX = 500;
const REREAD_EVERY_MS = 1000;

/** Decides which locks are assessed when. `Publisher` passes each of them to `LockStore.judge`. */
export class Assessor {
  readonly #parts: Parts;
  readonly #secondPrimaries: SecondPrimaries;
  #minorities: Rotation | undefined;
  /** A text that changes when the nodes change in a way that affects every lock. */
  #nodesSignature = "";
  /** Since when the backlog has been longer than one batch. */
  #busySince = Number.POSITIVE_INFINITY;
  /** Whether any lock was listed since the start. */
  hasListed = false;

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#secondPrimaries = new SecondPrimaries(parts);
  }

  /** For how long the backlog has been longer than one batch. */
  get busyMs(): number {
    return Math.max(0, this.#parts.options.clock.now() - this.#busySince);
  }

  /** Queues a lock for assessment because something other than its keys has changed. */
  reassess(resource: string): void {
    const row = this.#parts.store.rows.all.get(resource);
    if (row !== undefined) row.isOutdated = true;
    this.#parts.backlog.add(resource);
  }

  /**
   * Reads locks and publishes them at once.
   *
   * @param isCertain no second reading is needed, because the console itself has just acted
   */
  async refresh(resources: readonly string[], isCertain: boolean): Promise<void> {
    const { mirror, reader, publisher } = this.#parts;
    await mirror.reread(resources).catch((error) => reader.noteFailure(error));
    publisher.publish(resources, () => ({ kind: isCertain ? "none" : "second_reading" }));
  }

  /** Assesses the waiting locks for at most one turn. Never rejects. */
  readonly assessBacklog = shareRuns(() =>
    this.#assessBatches().catch((error) => {
      const { backlog, failures, publisher } = this.#parts;
      // The locks that were taken from the backlog are not known here.
      backlog.addAll();
      failures.note("assessment", error);
      // Open pages learn of the failure from an empty difference.
      failures.attempt("listeners", () => publisher.publish([]));
    }),
  );

  async #assessBatches(): Promise<void> {
    const { options, phase, backlog, mirror, publisher, store } = this.#parts;
    if (phase.current !== "open") return;
    const { clock } = options;
    const startedAt = clock.now();
    this.#addDue();
    for (;;) {
      // A flush is one event: its locks are judged when every flushed node has dropped them, not once for each node.
      if (backlog.size > BATCH_SIZE) await Promise.allSettled(mirror.columns.map(({ removal }) => removal));
      // `changed` were queued one by one, and `others` come from a round over all locks.
      const { changed, others } = backlog.take(BATCH_SIZE);
      await mirror.complete(changed, others);
      for (const resource of changed) backlog.drop(resource);
      publisher.publish([...changed, ...others]);
      this.handleHoldEvents();
      this.hasListed ||= store.rows.all.size > 0;
      const isDone = changed.length + others.length < BATCH_SIZE;
      this.#busySince = isDone ? Number.POSITIVE_INFINITY : Math.min(this.#busySince, clock.now());
      if (isDone || clock.now() - startedAt >= TURN_MS || this.#parts.phase.current !== "open") return;
      await this.#parts.scheduler.pause("changes");
    }
  }

  /** Adds the locks that time or the states of the nodes have changed. */
  #addDue(): void {
    const { mirror, view, backlog, publisher, store } = this.#parts;
    const context = view.context();
    const nodes = mirror.columns.map(({ master }) => ({ node: master.id }));
    const problems = mirror.columns.map(({ isSilent, scan }) => isSilent && scan.problem);
    const signature = `${encodeNodeStates(nodes, context)} ${problems}`;
    if (signature !== this.#nodesSignature) backlog.addAll();
    this.#nodesSignature = signature;
    store.heldBeforeOutage.update(store.rows.groups, nodes, context);
    this.handleHoldEvents();
    for (const resource of publisher.takeFailed()) this.reassess(resource);
    for (const resource of mirror.expire(view.recentGap)) backlog.add(resource);
    for (const resource of store.takeDue(context.now)) backlog.add(resource);
  }

  /** Passes on what has happened to the holds: losses to their clients and to the server events, and overlaps to the incidents. */
  handleHoldEvents(): void {
    const { options, store, mirror, serverEvents, poller, view, failures } = this.#parts;
    const { lost, forgotten, claimed, revised, overlapping } = store.holds.takeNews();
    for (const resource of forgotten) if (!store.rows.all.has(resource)) store.rows.remove(resource);
    for (const hold of lost)
      failures.attempt("incidents", () =>
        serverEvents.noteLost(hold, store.holds.eventFates.isFollowed(hold.loss?.event ?? "")),
      );
    poller.notifyHolders([...lost, ...claimed]);
    for (const resource of revised) this.reassess(resource);
    const { rules, incidents, clock } = options;
    const moment = { now: clock.now(), epochOffsetMs: view.epochOffsetMs };
    recordOverlaps({ store, patterns: mirror.patterns, rules, failures, incidents }, overlapping, moment);
  }

  /** Reads locks a second time where the nodes disagree. */
  async recheck(): Promise<void> {
    const { publisher, progress, failures } = this.#parts;
    // A second primary may be slow, and must not delay the turn.
    void failures.settle("servers", this.#secondPrimaries.read());
    await Promise.all([publisher.takeSecondReadings(), progress.lagMs > 0 && this.#rereadMinorities()]);
  }

  /**
   * Reads the locks that are on too few nodes directly. The reported change that completes a quorum may wait behind
   * many others.
   */
  readonly #rereadMinorities = shareRuns(async (): Promise<void> => {
    const { options, store } = this.#parts;
    const isMinority = ({ verdict }: LockRow): boolean => verdict === "leftover" || verdict === "split";
    this.#minorities ??= new Rotation(store.rows, REREAD_MAX, REREAD_EVERY_MS);
    const rows = this.#minorities.take(options.clock.now(), () => store.rows.groups.select(isMinority));
    const resources = rows.map(({ resource }) => resource);
    if (resources.length > 0) await this.refresh(resources, false);
  });

  /**
   * Counts the ended holds that are left after an event that ended many. The store itself counts only a few each
   * second. It also records what became of them in a restart or failover.
   */
  async settleHolds(): Promise<void> {
    const { options, store, progress, phase, failures } = this.#parts;
    const { clock } = options;
    for (const [id, holds] of store.holds.accountForEvents(clock.now())) this.#parts.serverEvents.noteFates(id, holds);
    // A long backlog of assessments gets most of the turn.
    const until = clock.now() + (progress.hasLongBacklog ? TURN_MS / 25 : TURN_MS / 2);
    while (store.holds.isBehind && phase.current === "open" && clock.now() < until) {
      failures.attempt("assessment", () => store.holds.settle(clock.now()));
      await this.#parts.scheduler.pause("changes");
    }
  }

  /**
   * Reassesses the locks of a family that are unconfirmed, or confirmed only by cycles, after a trace has confirmed
   * this name or the family.
   */
  reassessFamily(resource: string): void {
    const { holds, rows } = this.#parts.store;
    const family = holds.familyRecords.open(resource, true);
    const isAffected = (row: LockRow): boolean =>
      (row.confirmedBy ?? "cycles") === "cycles" && row.family === family.name;
    for (const row of rows.groups.select(isAffected)) this.reassess(row.resource);
  }

  /** Rescans the nodes and reassesses every lock. Call it when the rules have changed. */
  applyRules(): void {
    const { store, mirror, publisher, backlog, failures } = this.#parts;
    const hidden: string[] = [];
    for (const row of store.rows.all.values()) {
      row.isOutdated = true;
      if (mirror.patterns.isMarkedAs("not_locks", row.resource)) hidden.push(row.resource);
    }
    // Streams do not wait for the next turn, so hidden locks leave the list at once, as far as that delays no request.
    if (hidden.length > 0) failures.attempt("assessment", () => publisher.publish(hidden.slice(0, BATCH_SIZE)));
    for (const resource of hidden) backlog.add(resource);
    for (const watch of mirror.watches) watch.rescan("the rules changed");
    backlog.addAll();
  }
}
