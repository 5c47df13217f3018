import type { Clock } from "@/lib/engine/core";
import { hasLockWord, type Layouts, prefixesOf } from "@/lib/masters/layouts";
import type { DeclaredRules, Interest } from "../interest";
import type { Patterns } from "./patterns";

/** The most prefixes that are tracked. A server compares each write with every one. */
const PREFIXES_MAX = 64;
const UPDATE_EVERY_MS = 500;
/** The engine's clients keep their records here. */
const CLIENTS_PREFIX = "redlock:{guard}:";

interface LockNamesSetup extends Pick<Interest, "listLockFamilies" | "familyOf"> {
  readonly clock: Clock;
  readonly layouts: Layouts;
  readonly patterns: Patterns;
  readonly rules?: DeclaredRules;
}

/** The names that are probably locks, whatever their values: by a word, a layout, a rule or their family. */
export class LockNames {
  readonly #setup: LockNamesSetup;
  #families: ReadonlySet<string> = new Set();
  #prefixes: readonly string[] = [];
  /** `#prefixes` after `coverWithPrefixes`: a short list that rules out most names before their family is looked up. */
  #cover: readonly string[] = [];
  #updatedAt = Number.NEGATIVE_INFINITY;

  constructor(setup: LockNamesSetup) {
    this.#setup = setup;
  }

  /** Fast enough for every name of a large server. */
  includes(name: string): boolean {
    const { layouts, patterns, familyOf } = this.#setup;
    if (layouts.mayNameLock(name) || patterns.confirms(name)) return true;
    return this.#cover.some((prefix) => name.startsWith(prefix)) && this.#families.has(familyOf(name));
  }

  /**
   * The prefixes of the known families, rules, configured patterns and client records. A family's prefix is empty if
   * its names begin with an ID.
   */
  get prefixes(): readonly string[] {
    this.update();
    return this.#prefixes;
  }

  /** Whether any family is known, or a rule or pattern has a prefix. `CLIENTS_PREFIX` is always in the list. */
  get areAnyKnown(): boolean {
    return this.prefixes.length > 1;
  }

  /** A pattern for `SCAN` that matches all names of the known families and rules, so that the server need not send the others. */
  get glob(): string {
    const [first = "", ...others] = this.prefixes.filter((prefix) => prefix !== CLIENTS_PREFIX).sort();
    const last = others.at(-1) ?? first;
    let length = 0;
    while (length < first.length && first[length] === last[length]) length += 1;
    return `${first.slice(0, length).replace(/\].*/, "")}*`;
  }

  update(): void {
    const { clock, rules, patterns, listLockFamilies, familyOf } = this.#setup;
    if (clock.now() - this.#updatedAt < UPDATE_EVERY_MS) return;
    this.#updatedAt = clock.now();
    this.#families = new Set(Array.from(listLockFamilies(), (family) => familyOf(family)));
    const ruled = (rules?.all ?? []).flatMap(({ kind, pattern }) => (kind === "locks" ? pattern : []));
    const declared = [...ruled, ...patterns.all].map(findPrefix).filter((prefix) => prefix !== "");
    this.#prefixes = [...new Set([CLIENTS_PREFIX, ...declared, ...Array.from(this.#families, findPrefix)])];
    this.#cover = coverWithPrefixes(this.#prefixes);
  }
}

/** The literal start of a family or pattern. It ends with the first lock word, so that it also covers families to come. */
export function findPrefix(family: string): string {
  const segments = family.replace(/(?:[*?[\\]|[^ -~]).*/s, "").split(/(?<=[:/|#.])/);
  return segments.slice(0, segments.findIndex(hasLockWord) + 1 || undefined).join("");
}

/** Sorted prefixes of which none begins with another, as tracking requires. If there are too many, the longest are shortened. */
export function coverWithPrefixes(wanted: readonly string[]): readonly string[] {
  let prefixes = [...new Set(wanted)];
  for (let length = PREFIXES_MAX; prefixes.length > PREFIXES_MAX && length > 0; length -= 1)
    prefixes = [...new Set(prefixes.map((prefix) => prefix.slice(0, length)))];
  return prefixes.includes("") ? [""] : prefixesOf(prefixes).toSorted();
}
