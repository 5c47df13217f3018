import type { AuditEntry } from "@/lib/contract";
import type { Clock, NodeId } from "@/lib/engine/core";
import type { Master } from "@/lib/masters";
import type { LockStore } from "../diagnose/lock-store";
import type { Holders } from "../holds/holders/holders";
import type { KeyWatch } from "../holds/removals/key-decision";
import {
  type ClassifiedKey,
  classifyKeys,
  completeKey,
  listForceExpires,
  NODE_CLOCK_ERROR_MS,
  type ReadKey,
} from "../holds/removals/old-keys";
import { entriesByLock, readAction, type TokenRemoval } from "../holds/removals/operator-actions";
import { findShortestLateMs } from "../holds/validity/renewal-times";
import { measureBelievedValidityMs } from "../holds/validity/validity";
import { epochOffsetOf, type ViewContext } from "../observe/context";
import type { KeyFate } from "../observe/mirror/continuity";
import { earliestEnd } from "../observe/mirror/key-state";
import type { Mirror } from "../observe/mirror/mirror";
import type { NodeWatch } from "../observe/mirror/watch";
import type { ServerTraces } from "../observe/traces/server-traces";
import { OwnRemovals } from "./own-removals";
import { RemovedValues } from "./removed-values";

interface KeyHistorySetup {
  readonly clock: Clock;
  readonly view: { context(): ViewContext };
  readonly mirror: Mirror;
  readonly store: LockStore;
  readonly holders: Holders;
  readonly traces: Pick<ServerTraces, "catchUp" | "wasDeletedSince">;
}

/** A lock's keys, compared with its force-expires. Times are monotonic milliseconds. */
export interface KeyAges {
  readonly keys: readonly ClassifiedKey[];
  /** Newest first. */
  readonly forceExpires: readonly TokenRemoval[];
  readonly now: number;
}

/** What a force-expire or a revoke needs to know about the past of a lock's keys. */
export class KeyHistory {
  readonly #setup: KeyHistorySetup;
  readonly removals: OwnRemovals;
  readonly removedValues: RemovedValues;

  constructor(setup: KeyHistorySetup) {
    this.#setup = setup;
    this.removals = new OwnRemovals(setup.clock);
    this.removedValues = new RemovedValues(setup.clock);
  }

  /** Prepares `readKeyWatch` for a key that was just read. @returns the nodes on which each of its changes will be seen */
  async watchKey(resource: string, masters: readonly Master[]): Promise<readonly Master[]> {
    const watched = await Promise.all(masters.map(({ id }) => this.#findWatch(id)?.watchKey(resource)));
    return masters.filter((_, index) => watched[index]);
  }

  /** What was seen of a key that was just read on one node, since a monotonic time. A trace can add a release. */
  async readKeyWatch(node: string, resource: string, since: number): Promise<KeyWatch> {
    const tracked = toKeyWatch(await this.#findWatch(node)?.readKeyFate(resource, since));
    if (tracked === "ended" || tracked === "unchanged") return tracked;
    return (await this.#setup.traces.wasDeletedSince(node, resource, since)) ? "ended" : tracked;
  }

  /** Whether a key is known to have ended or been written since a monotonic time, without asking its node. */
  findKeyWatch(node: string, resource: string, since: number): KeyWatch {
    return toKeyWatch(this.#findWatch(node)?.findKnownFate(resource, since));
  }

  /** Waits for the tracking reports of a key that are under way. */
  async catchUpOnKey(node: string, resource: string): Promise<void> {
    await this.#findWatch(node)?.catchUpOnKey(resource, true);
  }

  /** How often tracking has reported a write to a key that the console follows. */
  countReports(node: string, resource: string): number {
    return this.#findWatch(node)?.findKeyTimes(resource)?.reports ?? 0;
  }

  /** Classifies keys that were just read. @param entries of the audit log, which this process may not know yet */
  findAges(
    { resource, fingerprint }: { readonly resource: string; readonly fingerprint: string },
    read: readonly Parameters<typeof completeKey>[0][],
    entries: readonly AuditEntry[] = [],
  ): KeyAges {
    const context = this.#setup.view.context();
    const known = this.#setup.store.holds.listStates(resource).flatMap(({ tokenRemovals }) => tokenRemovals);
    const stored = entries
      .filter((entry) => known.every(({ id }) => id !== entry.id))
      .flatMap(entriesByLock)
      .flatMap((entry) => (entry.target === resource && readAction(entry, epochOffsetOf(context))?.tokenRemoval) || []);
    const forceExpires = listForceExpires([...known, ...stored]);
    const keys = read.map((key) => completeKey(key, resource, context));
    return { keys: classifyKeys(forceExpires, keys, context.now, fingerprint), forceExpires, now: context.now };
  }

  /** @returns whether the trace of a key has shown every command until now */
  catchUpOnTrace(node: string, resource: string): Promise<boolean> {
    return this.#setup.traces.catchUp(node, resource);
  }

  /**
   * The state of a reentrant lock's count, if it keeps rising and falling without reaching zero; otherwise null.
   * `isAtRest` means that the count is at its lowest recent level.
   */
  findCyclingCount(node: string, resource: string): { readonly changedAt: number; readonly isAtRest: boolean } | null {
    const { holders, clock } = this.#setup;
    const count = holders.findCyclingCount(node, resource);
    return count && { changedAt: count.changedAt, isAtRest: count.isAtRest(clock.now()) };
  }

  /** How long after a renewal the next one is due, by the latest hold with this value; 0 if that is unknown. */
  findRenewalDueMs(resource: string, fingerprint: string): number {
    const hold = this.#setup.store.holds
      .listStates(resource)
      .findLast(({ record }) => record.fingerprint === fingerprint);
    return hold === undefined ? 0 : findShortestLateMs(hold.record);
  }

  /** When the last known key of a node expires, milliseconds from now; null if never, or unknown. */
  lastKnownRemaining(node: NodeId, resource: string): number | null {
    const key = this.#findWatch(node)?.column.stateOf(resource, null).key;
    return key?.remainingMs == null ? null : Math.max(0, earliestEnd(key) - this.#setup.clock.now());
  }

  /** The expiry of a node's last known key, if that has this value and a TTL, and was read by the time `until`. */
  findEarlierExpiry(
    node: NodeId,
    resource: string,
    fingerprint: string,
    until: number,
  ): Pick<ReadKey, "expiresAt" | "errorMs"> | null {
    const key = this.#findWatch(node)?.column.stateOf(resource, null).key;
    if (key?.remainingMs == null || key.fingerprint !== fingerprint || key.receivedAt > until) return null;
    return { expiresAt: earliestEnd(key), errorMs: key.receivedAt - key.sentAt + NODE_CLOCK_ERROR_MS };
  }

  /**
   * Some libraries write a different owner on each node for one lock. This returns the part that those owners share
   * (`Recognition.group`) for the key with this fingerprint, even if its node is now unreachable; null if there is
   * none.
   */
  lastKnownGroup(resource: string, fingerprint: string): string | null {
    const { store, mirror } = this.#setup;
    const shown = store.statesOf(resource).map(({ key }) => key);
    const known = [...shown, ...mirror.table.row(resource)].find((one) => one?.fingerprint === fingerprint);
    return known?.recognition?.group ?? null;
  }

  /**
   * How long a token's holder may still rely on the lock, whatever became of its keys, in milliseconds; null if the
   * lock's past is not known.
   *
   * @param fingerprint the lock's fingerprint, or that of one node if the library writes a different owner on each
   */
  promisedForMs(resource: string, fingerprint: string): number | null {
    const { store, clock } = this.#setup;
    const shown = store.statesOf(resource).find(({ key }) => key?.ownFingerprint === fingerprint)?.key?.fingerprint;
    return measureBelievedValidityMs(store.holds.listStates(resource), shown ?? fingerprint, clock.now());
  }

  #findWatch(node: string): NodeWatch | undefined {
    return this.#setup.mirror.watches.find(({ column }) => column.master.id === node);
  }
}

function toKeyWatch(fate: KeyFate | undefined): KeyWatch {
  if (fate === "renewed" || fate === "rewritten") return "written";
  return fate === "ended" || fate === "unchanged" ? fate : "none";
}
