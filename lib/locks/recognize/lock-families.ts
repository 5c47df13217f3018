import type { Families } from "./families";
import type { Holds } from "../holds/holds";
import { RecentMap } from "../common/recent-map";
import { Rhythm } from "../holds/short-holds/rhythm";

const CONFIRMED_MAX = 4000;
const OTHERS_MAX = 4000;
/** Holds of all families that wait for a confirmation. */
const PENDING_MAX = 20_000;
const PENDING_PER_FAMILY_MAX = 2000;

type InferredHold = Parameters<Holds["noteInferred"]>[0];

/** Times are monotonic milliseconds. */
export interface Family {
  readonly name: string;
  readonly rhythm: Rhythm;
  /** One of its keys was a confirmed lock, whatever the rules say. */
  isConfirmed: boolean;
  isOnOneServer: boolean;
  /** One of its keys seems to have come and gone. */
  isShortLived: boolean;
  /** Its messages are ignored until then, because one of its keys held data. */
  ignoredUntil: number;
  /** The client that one of its tokens named. Its record may be read later. */
  clientId: string | null;
  /** Readings that were made only to learn about it. */
  probes: number;
  probedAt: number;
  anchors: number;
  /** So many more pairs of messages are followed by a reading, which shows whether they were the two writes of one acquire. */
  pairsToVerify: number;
}

/** Which families of names are locks. The holds of the others wait here, since a short lock is rarely read the first time. */
export class LockFamilies {
  readonly #names: Families;
  readonly #locks = new RecentMap<Family>(CONFIRMED_MAX);
  readonly #others = new RecentMap<Family>(OTHERS_MAX);
  readonly #pending = new RecentMap<readonly InferredHold[]>(PENDING_MAX, ({ length }) => length + 10);
  #version = 0;

  constructor(names: Families) {
    this.#names = names;
  }

  find(resource: string): Family | undefined {
    if (this.#version !== this.#names.version) this.#followMerges();
    const name = this.#names.find(resource);
    return this.#locks.get(name) ?? this.#others.get(name);
  }

  /** @param isLock by any proof, also by a rule */
  open(resource: string, isLock = false): Family {
    const known = this.find(resource);
    const family = known ?? createFamily(this.#names.find(resource));
    if (isLock) this.#locks.set(family.name, family);
    else if (known === undefined) this.#others.set(family.name, family);
    return family;
  }

  defer(resource: string, holds: readonly InferredHold[]): void {
    const name = this.#names.note(resource);
    this.#pending.set(name, (this.#pending.get(name) ?? []).concat(holds).slice(-PENDING_PER_FAMILY_MAX));
  }

  /** The deferred holds of one name. */
  takeDeferred(resource: string): readonly InferredHold[] {
    const name = this.#names.find(resource);
    const holds = this.#pending.get(name) ?? [];
    this.#pending.set(
      name,
      holds.filter((hold) => hold.resource !== resource),
    );
    return holds.filter((hold) => hold.resource === resource);
  }

  /** The deferred holds whose families have been confirmed. @param since those that ended before are dropped */
  takeConfirmed(since: number, isClient: (clientId: string) => boolean): InferredHold[] {
    return [...this.#pending.entries()].flatMap(([name, holds]) => {
      const family = this.find(name);
      if (family?.clientId && isClient(family.clientId)) this.open(name, true).isConfirmed = true;
      if (family?.isConfirmed || (holds.at(-1)?.endedAt ?? 0) < since) this.#pending.delete(name);
      return family?.isConfirmed ? holds.filter(({ endedAt }) => endedAt >= since) : [];
    });
  }

  listLocks(): string[] {
    return Array.from(this.#locks.entries(), ([name]) => name);
  }

  #followMerges(): void {
    this.#version = this.#names.version;
    for (const [before, family] of [...this.#locks.entries()]) {
      const name = this.#names.find(before);
      if (name === before) continue;
      this.#locks.delete(before);
      if (!this.#locks.get(name)?.isConfirmed) this.#locks.set(name, { ...family, name });
    }
  }
}

function createFamily(name: string): Family {
  return {
    name,
    rhythm: new Rhythm(),
    isConfirmed: false,
    isOnOneServer: false,
    isShortLived: false,
    ignoredUntil: Number.NEGATIVE_INFINITY,
    clientId: null,
    probes: 0,
    probedAt: Number.NEGATIVE_INFINITY,
    anchors: 0,
    pairsToVerify: 3,
  };
}
