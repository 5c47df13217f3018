import { type HoldRecord, setBounded } from "@/lib/contract";
import type { Master } from "@/lib/masters";
import type { LockFacts } from "../../diagnose/assess/facts";
import { LockStore } from "../../diagnose/lock-store";
import type { ViewContext } from "../../observe/context";
import { type NodeKeyState, ReplyTimes, storedKeyOf } from "../../observe/mirror/key-state";
import type { Sources } from "../../observe/sources";

const FOLLOWED_MS = 10 * 60_000;
const READ_EVERY_MS = 1000;
export const OPENED_KEYS_MAX = 50;

interface OpenedKeysSetup extends Pick<Sources, "clock" | "masters" | "layouts" | "isShared"> {
  isListed(resource: string): boolean;
  context(): ViewContext;
}

/** What the readings of an opened key add to its detail. */
export interface SampledKeyFacts {
  readonly facts: Pick<LockFacts, "heldMs" | "unreadMs" | "isSampled">;
  /** The sampled facts of the hold. The family and the baseline are omitted, since only the main store knows them. */
  readonly hold: Partial<LockFacts["hold"]>;
  /** Oldest first, with Unix times. */
  readonly holds: readonly HoldRecord[];
}

/**
 * Samples unlisted keys whose page someone has opened, once a second for ten minutes. Each key has its own `LockStore`
 * and bypasses the mirror, so that sampling never lists or confirms a key, or affects families and baselines.
 */
export class OpenedKeys {
  readonly #setup: OpenedKeysSetup;
  /** The sampled keys by name, least recently opened first. */
  readonly #keys = new Map<string, { readonly store: LockStore; readonly until: number }>();
  #readDueAt = Number.NEGATIVE_INFINITY;

  constructor(setup: OpenedKeysSetup) {
    this.#setup = setup;
  }

  has(resource: string): boolean {
    return this.#keys.has(resource);
  }

  /** Starts sampling a key, or restarts its ten minutes. @param states the key as it was just read */
  open(resource: string, states: readonly NodeKeyState[]): SampledKeyFacts {
    const { isShared } = this.#setup;
    const context = this.#context();
    const store = this.#keys.get(resource)?.store ?? new LockStore({ isShared, listsEverything: true, maxTtlMs: null });
    setBounded(this.#keys, resource, { store, until: context.now + FOLLOWED_MS }, OPENED_KEYS_MAX);
    store.judge(resource, states, context);
    const { hold, heldMs } = store.inspector.inspect(resource, context, states).facts;
    const { firstSeenAt, renewals, lastRenewedAt, rhythm } = hold;
    // Readings alone do not show whether a new TTL belongs to a new hold.
    const maybeRetakenAt = lastRenewedAt ?? undefined;
    return {
      facts: { heldMs, unreadMs: 0, isSampled: true },
      hold: { firstSeenAt, renewals, lastRenewedAt, rhythm, maybeRetakenAt },
      holds: store.listHolds(resource, context),
    };
  }

  async readIfDue(): Promise<void> {
    const { clock, masters, isListed } = this.#setup;
    if (this.#keys.size === 0 || clock.now() < this.#readDueAt) return;
    for (const [resource, { until }] of this.#keys)
      if (until <= clock.now() || isListed(resource)) this.#keys.delete(resource);
    const resources = [...this.#keys.keys()];
    if (resources.length === 0) return;
    const startedAt = clock.now();
    this.#readDueAt = Number.POSITIVE_INFINITY;
    const byNode = await Promise.all(masters.map((master) => this.#read(master, resources))).finally(() => {
      this.#readDueAt = startedAt + READ_EVERY_MS;
    });
    const context = this.#context();
    for (const [index, resource] of resources.entries()) {
      const entry = this.#keys.get(resource);
      // A request has added a later reading meanwhile.
      if (entry === undefined || entry.until - FOLLOWED_MS > startedAt) continue;
      const states = byNode.flatMap((read) => read[index] ?? []);
      entry.store.judge(resource, states, context);
    }
  }

  async #read(master: Master, resources: readonly string[]): Promise<NodeKeyState[]> {
    const { clock, layouts } = this.#setup;
    const sentAt = clock.now();
    const answer = await (master.readAvailable?.(resources) ?? master.read(resources));
    const times = new ReplyTimes(sentAt, clock.now(), true);
    const readings = answer.kind === "readings" ? answer.readings : [];
    return resources.map((resource) => {
      const reading = readings.find((each) => each.resource === resource && each.type !== "unknown");
      const key = reading === undefined ? null : storedKeyOf(reading, times, layouts);
      return { node: master.id, key, silent: reading === undefined ? "not read" : null, roundTripMs: null };
    });
  }

  #context(): ViewContext {
    return { ...this.#setup.context(), clients: undefined, holders: undefined, readUntil: undefined };
  }
}
