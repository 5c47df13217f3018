import type { HoldRecord, ServerEvent } from "@/lib/contract";
import { waitAtMost } from "@/lib/engine/core";
import type { QueueReader } from "../diagnose/waits/queues";
import type { HoldState } from "../holds/state";
import { listFormerHolders } from "../holds/validity/validity";
import { CLIENTS_MS_MAX, type HoldReport } from "../observe/clients/directory";
import { TURN_MS } from "../observe/pace";
import { createQueueReader } from "../query/detail/waiters";
import type { Parts } from "./wiring";

/**
 * The limit on the holders that are asked at a time to verify their locks. The others are asked when they report their
 * locks.
 */
const NOTICES_MAX = 1000;
/** Clients are expected to report lost locks for this time after a restart, a flush or a failover. */
const AFTER_EVENT_MS = 10_000;
/** Waiters are sampled for this time after a lock was taken again at once. */
const RETAKEN_FOR_MS = 10_000;
/** While locks are contended, each group of this many clients adds a turn of the loop between samples of waiters. */
const CLIENTS_PER_TURN = 10;

/**
 * Asks the engine's clients and the libraries' queues who holds and who waits, and has the affected locks assessed
 * again. A client answers with a *report* of its holds and waits. The keys' *idle times* are polled too: a key that is
 * accessed without being changed suggests a waiter that retries.
 */
export class ClientPoller {
  readonly #parts: Parts;
  readonly #queueReader: QueueReader;
  #polledAt = Number.NEGATIVE_INFINITY;
  #poll: Promise<unknown> = Promise.resolve();
  #nextSampleAt = Number.NEGATIVE_INFINITY;

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#queueReader = createQueueReader(parts.options.masters, parts.options.layouts);
  }

  /** Starts to read the clients, the queues and the idle times, unless that was done within the current interval. */
  async pollIfDue(): Promise<void> {
    const { options, pace, clients, store, assessor, view, failures } = this.#parts;
    const now = options.clock.now();
    if (now - this.#polledAt < pace.intervalMs("status") - TURN_MS / 2) return this.#sampleShortWaits(now);
    this.#polledAt = now;
    const polled = clients.poll().then(() => {
      this.#compareLists();
      assessor.handleHoldEvents();
      this.#updateWaits();
      store.waiterSampler.sample(view.context());
    });
    this.#poll = failures.settle("clients", polled);
    void failures.settle("clients", this.#pollQueues());
    if (pace.isIdle || options.isCliCommand) return;
    for (const resource of await store.accesses.poll(options.masters, now)) assessor.reassess(resource);
  }

  /** Reads the *neighbors* of locks: other keys in which a library describes a lock's job or holder. */
  pollNeighbors(): Promise<void> {
    const { store, options } = this.#parts;
    return store.neighbors.poll(store.rows.all, options.masters, options.clock.now());
  }

  async pollProgress(): Promise<void> {
    const { store, options, assessor } = this.#parts;
    for (const resource of await store.progressKeys.poll(options.masters, options.clock.now()))
      assessor.reassess(resource);
  }

  /**
   * Polls the clients if that is due, and waits at most `CLIENTS_MS_MAX` for the result, since a request is waiting.
   */
  async catchUpOnClients(): Promise<void> {
    void this.#parts.failures.settle("clients", this.pollIfDue());
    await waitAtMost(this.#parts.options.clock, CLIENTS_MS_MAX, this.#poll);
  }

  /**
   * Reads the queues and connections for a CLI command, which cannot wait for the next turn. The queues are polled
   * twice, because the first poll may have begun before the locks were read.
   */
  async catchUpOnWaiters(): Promise<void> {
    await this.#pollQueues();
    await this.#pollQueues();
    await this.#parts.tracing.checkConnections();
    this.#compareLists();
    this.#updateWaits();
  }

  /** Reads the records of the clients that have appeared since the last poll. */
  async nameNewClients(): Promise<void> {
    const { options, clients, failures } = this.#parts;
    if (clients.records.hasUnread)
      await waitAtMost(options.clock, CLIENTS_MS_MAX, failures.settle("clients", clients.catchUp()));
  }

  /**
   * Asks the clients of lost holds to check them on the nodes. Their next reports show whether they noticed the loss.
   */
  notifyHolders(holds: readonly HoldRecord[]): void {
    const { options, pace, clients, failures } = this.#parts;
    for (const { client, fingerprint } of holds.slice(0, NOTICES_MAX)) {
      if (client === null || fingerprint === null) continue;
      pace.noteActivity();
      if (options.notifiesHolders)
        void failures.settle("clients", clients.send(client.id, { kind: "verify", fingerprint }));
    }
  }

  /**
   * Adds a client's report to its hold. In the `gap` of a failover, two masters may have accepted locks. A hold that
   * began then may have been on the former master only, where no reading saw it. It can be recorded as lost if its
   * client reports a release that the nodes did not show (`late_release`).
   */
  noteReport(resource: string, fingerprint: string, report: HoldReport): void {
    const { options, store, serverEvents, view } = this.#parts;
    const startedAt = report.startedAt + view.epochOffsetMs;
    const isInGap = ({ gap }: ServerEvent): boolean =>
      gap !== undefined && gap.from <= startedAt && startedAt <= gap.until;
    const failover = report.kind === "late_release" ? serverEvents.list().find(isInGap) : undefined;
    if (failover) store.holds.noteUnseenLoss(resource, fingerprint, report, failover.id, options.clock.now());
    store.holds.noteReport(resource, fingerprint, report, options.clock.now());
  }

  /**
   * Whether a client may still report a hold that has lost its keys, so that the registry must keep asking. With
   * `notifiesHolders`, that is assumed for `AFTER_EVENT_MS` after any server event, such as a restart or a flush, which
   * can also delete the records by which clients are found.
   */
  expectsReports(): boolean {
    const { options, store, serverEvents, clients } = this.#parts;
    const { clock, wallClock, notifiesHolders } = options;
    if (notifiesHolders && serverEvents.list().some(({ at }) => Math.abs(wallClock() - at) < AFTER_EVENT_MS))
      return true;
    if (clients.records.clients.size === 0) return false;
    const isResponsive = ({ record }: HoldState): boolean =>
      clients.findById(record.client?.id ?? "")?.status === "responsive";
    for (const resource of store.holds.table.listTakenFromClients()) {
      const states = store.holds.listStates(resource);
      if (states.some(isResponsive) && listFormerHolders(states, clock.now()).some(isResponsive)) return true;
    }
    return false;
  }

  /**
   * Samples the waiters between regular polls. Waits behind short holds come and go between two polls, and the console
   * may be idle meanwhile.
   */
  async #sampleShortWaits(now: number): Promise<void> {
    const { clients, store, view, failures } = this.#parts;
    const count = clients.records.clients.size;
    if (count === 0 || now < this.#nextSampleAt || now - store.holds.retakenAt > RETAKEN_FOR_MS) return;
    this.#nextSampleAt = Number.POSITIVE_INFINITY;
    const sampled = clients.pollWaiters().then(() => store.waiterSampler.sample(view.context()));
    await failures.settle("clients", sampled);
    // Each client that is polled yields a sample, so more clients need fewer polls. Samples are at most four turns
    // apart. Half a turn is subtracted, so that a turn that comes slightly early still takes its sample.
    const turns = clients.isContended ? Math.min(4, Math.ceil(count / CLIENTS_PER_TURN)) : 4;
    this.#nextSampleAt = now + (turns - 0.5) * TURN_MS;
  }

  async #pollQueues(): Promise<void> {
    const { store, options, assessor } = this.#parts;
    for (const resource of await store.queues.poll(this.#queueReader, options.clock.now())) assessor.reassess(resource);
  }

  /** Compares the clients' lists of masters. */
  #compareLists(): void {
    const { store, clients, mirror, options, assessor } = this.#parts;
    const isVisible = (resource: string): boolean => mirror.patterns.keeps(resource, false);
    for (const resource of store.compareLists(clients.records.clients.values(), isVisible, options.clock.now()))
      assessor.reassess(resource);
  }

  #updateWaits(): void {
    const { store, view, assessor } = this.#parts;
    for (const resource of store.waits.update(view.context())) assessor.reassess(resource);
  }
}
