import { toKeySample } from "@/lib/masters";
import { isHelperKey } from "@/lib/masters/layouts";
import type { Interest } from "../interest";
import type { ColumnScan, ColumnSetup } from "./column";
import { describeExample } from "./scan-reasons";

/** The number of keys sampled to find out whether some match no pattern. */
const SAMPLE_KEYS = 250;

export type OutOfScopeKeysSetup = Pick<ColumnSetup, "master" | "layouts" | "patterns"> & Pick<Interest, "hasListed">;

/**
 * Keys of one node that the console does not read: those in other databases, and those that match no pattern.
 *
 * Nearly every server has such keys, and they are no reason to doubt a list that has locks. But where no lock was ever seen, or a pattern never
 * matched, the locks may be among them, and an empty list must not look complete.
 */
export class OutOfScopeKeys {
  readonly #setup: OutOfScopeKeysSetup;
  /** The key count of each database; null when the server refuses the command, undefined before the first reading. */
  #databases: ReadonlyMap<number, number> | null | undefined;
  /** A key that matches no pattern, one that looks like a lock if there is any. */
  #other: { readonly key: string; readonly isLock: boolean } | null = null;
  /**
   * Whether each key of the last sample looks like a lock; null for a helper key. It is cached because reading a key
   * again would change its idle time.
   */
  #sample = new Map<string, boolean | null>();
  /** The Redis user may not read other keys. That ends the sampling, since each refusal adds to the server's ACL log. */
  #isRestricted = false;
  #looking: Promise<void> | null = null;

  constructor(setup: OutOfScopeKeysSetup) {
    this.#setup = setup;
  }

  /**
   * Checks the node for keys in other databases or outside the patterns. Concurrent calls share one check. Never
   * rejects.
   */
  look(): Promise<void> {
    this.#looking ??= this.#look().finally(() => {
      this.#looking = null;
    });
    return this.#looking;
  }

  /**
   * The scan state to report once the node's own scan is complete. It stays `running` while the patterns or the
   * database seem wrong, so that the list does not look complete. With `complete`, a reason is only a note.
   */
  get scan(): ColumnScan {
    if (this.#databases === undefined) return { state: "running", reason: "not read yet" };
    return this.#patternScan() ?? this.#databaseScan(this.#databases) ?? { state: "complete", reason: null };
  }

  async #look(): Promise<void> {
    const { master, patterns } = this.#setup;
    const other = patterns.unmatched.length === 0 || this.#isRestricted ? null : await this.#findOther();
    // Without a reply the last known state is kept.
    this.#databases = (await master.keyspace()) ?? this.#databases ?? null;
    this.#other = other;
  }

  async #findOther() {
    const { master, layouts } = this.#setup;
    const names = await this.#listOtherNames();
    if (names === null) return this.#other;
    const sample = new Map([...this.#sample].filter(([name]) => names.has(name)));
    const unread = [...names].filter((name) => !sample.has(name));
    // The batches start with one key, so that a restricted user is refused few of them.
    for (let count = 1; unread.length > 0; count *= 2) {
      const answer = await master.read(unread.splice(0, count));
      if (answer.kind !== "readings") return this.#other;
      this.#isRestricted = answer.readings.some(({ type }) => type === "unknown");
      if (this.#isRestricted) return null;
      for (const reading of answer.readings.filter(({ type }) => type !== "none")) {
        const recognition = layouts.identify(toKeySample(reading))?.recognition;
        // `counts` is left out if a key on one node is enough to count as a lock.
        const isLock = recognition !== undefined && recognition.counts === undefined;
        sample.set(reading.resource, isHelperKey(reading.resource, reading.type) ? null : isLock);
      }
    }
    this.#sample = sample;
    const others = [...sample].flatMap(([key, isLock]) => (isLock === null ? [] : { key, isLock }));
    return others.find(({ isLock }) => isLock) ?? others[0] ?? null;
  }

  /** Some names that the patterns do not keep, without reading any key; null without a reply. */
  async #listOtherNames(): Promise<ReadonlySet<string> | null> {
    const { master, patterns } = this.#setup;
    const names = new Set<string>();
    const isKnown = (name: string): boolean => {
      if (!isHelperKey(name) && !patterns.keeps(name, true)) names.add(name);
      return true;
    };
    const answer = await master.scan({ cursor: "0", match: "*", count: SAMPLE_KEYS, isKnown });
    return answer.kind === "page" ? names : null;
  }

  #patternScan(): ColumnScan | null {
    const { unmatched, areAllUnmatched } = this.#setup.patterns;
    if (this.#other === null || unmatched.length === 0 || !(areAllUnmatched || this.#other.isLock)) return null;
    const reason = `no key matches ${unmatched.join(" or ")}, but other keys exist${describeExample(this.#other.key)}; check REDLOCK_KEY_PATTERNS or the connection's key patterns`;
    return { state: "running", problem: "pattern", reason };
  }

  #databaseScan(databases: ReadonlyMap<number, number> | null): ColumnScan | null {
    const { database } = this.#setup.master;
    const state = this.#setup.hasListed() ? "complete" : "running";
    const others = [...(databases ?? [])].filter(([other]) => other !== database);
    const [first] = others;
    if (first !== undefined) {
      const found = others.map(([other, keys]) => `database ${other} has ${keys} ${keys === 1 ? "key" : "keys"}`);
      const reason = `the console reads database ${database}, but ${found.join(", ")}`;
      const step = `; set your clients' database in the address, as in redis://host:6379/${first[0]}`;
      return { state, problem: "other_database", reason: state === "complete" ? reason : `${reason}${step}` };
    }
    if (databases !== null || state === "complete") return null;
    const reason = `databases other than ${database} cannot be checked for keys; grant the Redis user +info`;
    return { state, problem: "other_database", reason };
  }
}
