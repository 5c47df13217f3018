import { append } from "@/lib/contract";
import { isNamedLikeData, prefixesOf } from "@/lib/masters/layouts";
import { RecentMap } from "../../common/recent-map";
import type { Interest } from "../interest";
import type { ColumnSetup, NodeColumn } from "./column";
import { findPrefix } from "./lock-names";

const SAMPLE_MS = 2000;
/** The most keys that a sample reads: per family, per group of names with the same first characters, and in total. */
const READS_MAX = { family: 4, alike: 40, all: 200 };
const ALIKE_LENGTH = 5;
/** A sample ends early after so many writes. */
const WRITES_MAX = 20_000;
/** A candidate family is not tracked if more than this many of the sampled writes have its prefix. */
const CANDIDATE_WRITES_MAX = 400;
const CANDIDATES_MAX = 16;

export interface SamplerSetup extends ColumnSetup, Pick<Interest, "familyOf"> {
  readonly column: NodeColumn;
}

interface Traffic {
  readonly writesPerSecond: number;
  readonly bytesPerSecond: number;
}

/**
 * Finds new families of locks on a server whose tracking is *narrowed*: limited to the prefixes of known locks, to
 * reduce the load. A *sample* tracks all of the console's patterns for `SAMPLE_MS` on a second connection, and reads a
 * few of the reported keys. A family that resembles locks and had more than one write can become a *candidate*, whose
 * prefix the caller adds to the narrowed tracking.
 */
export class WriteSampler {
  readonly #setup: SamplerSetup;
  /**
   * The prefixes of the candidates: families whose values look like those of locks. They are tracked, so that their
   * behavior can confirm them.
   */
  readonly #candidates = new RecentMap<string>(2 * CANDIDATES_MAX);
  prefixes: readonly string[] = [];
  stop: () => void = () => undefined;

  constructor(setup: SamplerSetup) {
    this.#setup = setup;
  }

  isCandidate(name: string): boolean {
    return (
      this.prefixes.some((prefix) => name.startsWith(prefix)) &&
      this.#candidates.get(this.#setup.familyOf(name)) !== undefined
    );
  }

  /**
   * Starts a sample.
   *
   * @param onEnd gets the rate of the writes that `isTracked` rejects. It is not called if tracking never began, or if
   * the sample was stopped.
   */
  start(isTracked: (name: string) => boolean, onEnd: (traffic: Traffic) => void): void {
    const { clock, master, patterns, column, listener, lockNames, nodeIndex, familyOf } = this.#setup;
    // `writes` has the names by family, and `found` the families that resemble locks. `reads` counts by the first
    // characters of a name, and has the total under the empty string.
    const [writes, reads, found] = [new Map<string, string[]>(), new Map<string, number>(), new Set<string>()];
    let [count, bytes, armedAt] = [0, 0, Number.NaN];
    // Counts one write, and decides whether its family resembles locks:
    // - A name that the patterns and rules exclude from the mirror is only reported as skipped.
    // - A name that is probably a lock's (`lockNames`) qualifies its family. Its key is read into the mirror.
    // - For any other name, the value decides. `#resemblesLock` reads the key without storing it.
    // Both kinds of read are limited by `READS_MAX`.
    const note = (name: string): void => {
      const family = familyOf(name);
      count += 1;
      bytes += Buffer.byteLength(name);
      append(writes, family, name);
      // Whether this is one of the family's first writes in this sample. Only those are read.
      const isNew = (writes.get(family)?.length ?? 0) <= READS_MAX.family;
      // `false`: a reported write does not show that the key exists.
      if (!patterns.keeps(name, false)) column.noteSkipped(name);
      else if (lockNames.includes(name)) {
        listener.keyReported?.(name, nodeIndex, clock.now());
        found.add(family);
        if (isNew && increment(reads, "") <= READS_MAX.all) void column.read([name]).catch(listener.failed);
      } else if (
        isNew &&
        increment(reads, name.slice(0, ALIKE_LENGTH)) <= READS_MAX.alike &&
        increment(reads, "") <= READS_MAX.all
      )
        void this.#resemblesLock(name).then((resembles) => resembles && found.add(family), listener.failed);
    };
    const end = (): void => {
      this.stop();
      this.#addCandidates(found, writes);
      const seconds = (clock.now() - armedAt) / 1000;
      if (seconds > 0) onEnd({ writesPerSecond: count / seconds, bytesPerSecond: bytes / seconds });
    };
    const feed = master.follow(prefixesOf(patterns.all), {
      armed() {
        armedAt = clock.now();
      },
      changed(names) {
        if (count >= WRITES_MAX) return;
        for (const name of names ?? []) if (count < WRITES_MAX && !isTracked(name)) note(name);
        if (count >= WRITES_MAX) end();
      },
      lost: () => undefined,
    });
    const cancel = clock.schedule(SAMPLE_MS, end);
    this.stop = () => {
      this.stop = () => undefined;
      cancel();
      void feed.close();
    };
  }

  async #resemblesLock(name: string): Promise<boolean> {
    const key = await this.#setup.column.peek(name);
    return key != null && this.#setup.admission.resemblesLock(name, key) && !isNamedLikeData(name, key.recognition?.id);
  }

  #addCandidates(found: ReadonlySet<string>, writes: ReadonlyMap<string, readonly string[]>): void {
    const all = [...writes.values()].flat();
    const busy = [...writes]
      .filter(([family, names]) => found.has(family) && names.length > 1)
      .slice(0, CANDIDATES_MAX);
    for (const [family, names] of busy) {
      const known = this.#candidates.get(family);
      const prefix = findPrefix(findCommonStart(known === undefined ? names : [known, ...names]));
      if (prefix !== "" && all.filter((name) => name.startsWith(prefix)).length <= CANDIDATE_WRITES_MAX)
        this.#candidates.set(family, prefix);
    }
    this.prefixes = Array.from(this.#candidates.entries(), ([, prefix]) => prefix);
  }
}

/**
 * The longest common prefix of the names, in whole segments. It is longer than the literal start of their family if an
 * early number is constant, as in Django's `:1:report`.
 */
function findCommonStart(names: readonly string[]): string {
  let start = "";
  for (const segment of names[0]?.split(/(?<=[^a-z\d])/i) ?? []) {
    if (!names.every((name) => name.startsWith(start + segment))) break;
    start += segment;
  }
  return start;
}

function increment(counts: Map<string, number>, key: string): number {
  const count = (counts.get(key) ?? 0) + 1;
  counts.set(key, count);
  return count;
}
