import {
  familyOf,
  hasKind,
  listJointTemplates,
  listTemplates,
  maskIds,
  namesJob,
  OTHER_PATTERNS,
  PATTERNS_MAX,
  shortenClass,
} from "@/lib/contract";
import { RecentMap } from "../common/recent-map";

/** A segment varies once more values than this were seen there, with the rest of the name equal. */
const VALUES_MAX = 20;
/**
 * Replaces `VALUES_MAX` for joint templates, and for a segment that names a job or a kind of thing, as the one before
 * an ID mostly does. A large application locks dozens of kinds of things.
 */
const KINDS_MAX = 100;
const LEARNED_MAX = 2000;
const CANDIDATES_MAX = 10_000;
const CACHED_MAX = 4000;
/**
 * A name that is its own family gets a row in the statistics only while there are fewer rows than this, which leaves
 * room for real families.
 */
const COUNTED_NAMES_MAX = 150;
/** A family without a hold for this long gives up its row in the statistics. */
const UNUSED_MS = 60 * 60_000;

/**
 * Groups names into families by learning which segments vary, as log-template miners do. A *template* is a family with
 * one more segment masked, and a *joint template* has several more masked. A template is learned once enough families
 * match it, and those then *merge* into one: `lock:alice`, `lock:bob` and many more become `lock:*`.
 *
 * The *statistics* are those of holds. They have a limited number of rows, which `assign` gives to the families.
 */
export class Families {
  /** The learned templates, which `familyOf` applies. */
  readonly learned = new Set<string>();
  /** The learned templates that may be stored. */
  readonly #stored = new Set<string>();
  /** The families that each template would merge. */
  readonly #candidates = new RecentMap<readonly string[]>(CANDIDATES_MAX);
  /** The values that each joint template would mask. No two entries share one, so every masked segment varies. */
  readonly #jointCandidates = new RecentMap<readonly (readonly string[])[]>(CANDIDATES_MAX);
  /** The families of the masked names that were noted since the last merge. */
  #noted = new RecentMap<string>(CACHED_MAX);
  /** Caches the last result of `mask`, since one assessment asks about its name several times. */
  #last = { name: "", masked: "*" };
  /** When each family was last counted, monotonic milliseconds. */
  readonly #countedAt = new Map<string, number>();
  #prunedAt = Number.NEGATIVE_INFINITY;

  /** Grows with each merge. */
  get version(): number {
    return this.learned.size;
  }

  /** Masks the parts of a name that have the form of an ID. */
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
    const template = isNew && (this.#countSegments(family, family !== masked) ?? this.#countJointSegments(family));
    if (template) {
      this.#learn([template]);
      return this.note(name);
    }
    this.#noted.set(family, family);
    this.#noted.set(masked, family);
    return family;
  }

  /** Counts a new family towards its templates, and returns the first that has enough members. */
  #countSegments(family: string, isLearned: boolean): string | undefined {
    for (const template of listTemplates(family)) {
      let members = this.#candidates.get(template) ?? [];
      const masksJob = namesJob(family) && !namesJob(template);
      const member = masksJob ? shortenClass(family) : family;
      if (members.includes(member)) continue;
      const limit =
        members.length >= VALUES_MAX && (masksJob || masksKind(template, isLearned)) ? KINDS_MAX : VALUES_MAX;
      // Members that have merged since count once.
      if (members.length >= limit)
        members = [...new Set(members.map((each) => this.find(each)))].filter((each) => each !== family);
      if (members.length >= limit) return template;
      this.#candidates.set(template, [...members, member]);
    }
    return undefined;
  }

  /**
   * As `#countSegments`, for names that differ in several segments. The limit is always `KINDS_MAX`, because the names
   * of unrelated jobs also differ in several segments.
   */
  #countJointSegments(family: string): string | undefined {
    for (const { template, values } of listJointTemplates(family)) {
      const members = this.#jointCandidates.get(template) ?? [];
      if (members.some((member) => member.some((value, index) => value === values[index]))) continue;
      if (members.length >= KINDS_MAX) return template;
      this.#jointCandidates.set(template, [...members, values]);
    }
    return undefined;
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

  /**
   * The templates to store: those that were restored, or whose family has been counted in the statistics. The others
   * are left out because the name of a possible lock can be a secret.
   */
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

/**
 * Whether the segment that a template masks probably names a kind of thing, because it is beside an ID. False if the
 * family was learned and another word names the kind, as `repo` does in `lock:repo:OWNER:*`.
 */
function masksKind(template: string, isLearned: boolean): boolean {
  return maskIds(template) !== template && !(isLearned && hasKind(template));
}
