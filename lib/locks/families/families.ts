import { familyOf, listTemplates, maskIds, OTHER_PATTERNS, PATTERNS_MAX } from "@/lib/contract";
import { RecentMap } from "../recent-map";

/** A segment varies once more values than this were seen there, with the rest of the name equal. */
const VALUES_MAX = 20;
/** The segment before an ID mostly says what the ID is of, and a large application locks dozens of kinds of things. */
const KINDS_MAX = 100;
const LEARNED_MAX = 2000;
const CANDIDATES_MAX = 10_000;
const CACHED_MAX = 4000;
/** Single names leave room in the statistics for families. One without a hold for an hour makes room for another. */
const COUNTED_NAMES_MAX = 150;
const UNUSED_MS = 60 * 60_000;

/** Learns which segments of names vary, as log-template miners do. */
export class Families {
  /** Templates: see `familyOf`. */
  readonly learned = new Set<string>();
  readonly #stored = new Set<string>();
  /** The families that each template would merge. */
  readonly #candidates = new RecentMap<readonly string[]>(CANDIDATES_MAX);
  /** The families of the masked names that were noted since the last merge. */
  #noted = new RecentMap<string>(CACHED_MAX);
  /** One assessment asks about its name several times. */
  #last = { name: "", masked: "*" };
  /** When each family was last counted, monotonic milliseconds. */
  readonly #countedAt = new Map<string, number>();
  #prunedAt = Number.NEGATIVE_INFINITY;

  /** Grows with each merge. */
  get version(): number {
    return this.learned.size;
  }

  /** See `maskIds`. */
  mask(name: string): string {
    if (name !== this.#last.name) this.#last = { name, masked: maskIds(name) };
    return this.#last.masked;
  }

  find(name: string): string {
    const masked = this.mask(name);
    return this.#noted.get(masked) ?? familyOf(masked, this.learned);
  }

  /** Learns from a name. @returns its family */
  note(name: string): string {
    const masked = this.mask(name);
    const known = this.#noted.get(masked);
    if (known !== undefined) return known;
    const family = familyOf(masked, this.learned);
    const isNew = this.#noted.get(family) === undefined && this.learned.size < LEARNED_MAX;
    for (const template of isNew ? listTemplates(family) : []) {
      const members = this.#candidates.get(template) ?? [];
      if (members.includes(family)) continue;
      if (members.length >= (maskIds(template) === template ? VALUES_MAX : KINDS_MAX)) {
        this.#learn([template]);
        return this.note(name);
      }
      this.#candidates.set(template, [...members, family]);
    }
    this.#noted.set(family, family);
    this.#noted.set(masked, family);
    return family;
  }

  /** Adds the templates that were stored. */
  add(templates: readonly string[]): void {
    this.#learn(templates);
    for (const template of templates) if (this.learned.has(template)) this.#stored.add(template);
  }

  #learn(templates: readonly string[]): void {
    const { version } = this;
    for (const template of templates) if (this.learned.size < LEARNED_MAX) this.learned.add(template);
    if (this.version === version) return;
    this.#noted = new RecentMap(CACHED_MAX);
    for (const [family, at] of [...this.#countedAt]) {
      this.#countedAt.delete(family);
      this.#countedAt.set(this.find(family), at);
    }
  }

  /** The templates of families that are being counted. The name of a possible lock can be a secret. */
  listConfirmed(): string[] {
    for (const template of this.learned) if (this.#countedAt.has(this.find(template))) this.#stored.add(template);
    return [...this.#stored];
  }

  /** The row of the statistics that counts a name: its family, unless there are too many. */
  assign(name: string, now: number): string {
    if (now - this.#prunedAt > UNUSED_MS / 10) {
      this.#prunedAt = now;
      for (const [family, at] of this.#countedAt) if (now - at > UNUSED_MS) this.#countedAt.delete(family);
    }
    const family = this.note(name);
    if (!this.#countedAt.has(family) && this.#countedAt.size >= (family === name ? COUNTED_NAMES_MAX : PATTERNS_MAX))
      return OTHER_PATTERNS;
    this.#countedAt.set(family, now);
    return family;
  }
}
