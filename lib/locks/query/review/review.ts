// Builds the *review*: the possible locks, grouped by a glob pattern such as `orders:*` and sorted by how likely they
// are to be real locks, so that an admin can decide on each pattern with a rule. A *sign* (`ReviewSign`) suggests a
// lock in trouble: its key is accessed by others, is renewed for long, keeps expiring, or is held for long.
// A *data name* suggests application data, such as a cache entry or a rate limit, and has no lock word.

import {
  escapeGlob,
  maySeeLock,
  nameLibrary,
  REVIEW_SIGNS,
  type Reader,
  type Review,
  type ReviewSign,
  setBounded,
  suggestPattern,
} from "@/lib/contract";
import { isLockLibraryToken } from "@/lib/masters/layouts";
import { RecentMap } from "../../common/recent-map";
import { isDataName } from "../../diagnose/assess/data-signs";
import { hasUnexplained } from "../../diagnose/assess/facts";
import type { LockStore } from "../../diagnose/lock-store";
import type { LockRows } from "../../diagnose/rows/lock-rows";
import type { LockRow } from "../../diagnose/rows/row";
import type { RowGroup } from "../../diagnose/rows/row-groups";
import { isPublic } from "../../diagnose/rows/traits";
import type { Holds } from "../../holds/holds";
import { isCoveredByCycles } from "../../recognize/proofs";
import type { LockRules } from "../../recognize/rules";
import { type Candidate, keepsExpiring, ratePattern } from "./evidence";

const GROUPS_MAX = 100;
/**
 * The most listed locks of one pattern whose holds are examined. The limit is doubled for locks with a `ReviewSign`.
 */
const EXAMINED_MAX = 50;
/** A name that is free stays in the review for this time. */
const RECENT_MS = 15 * 60_000;
const RECENT_PATTERNS_MAX = 1000;
const RECENT_NAMES_MAX = 20;

/** What the name and the value's format say about a key. It is kept after the key has gone. */
type Shape = Pick<Candidate, "resource" | "isToken" | "library" | "hasLibraryToken" | "isData">;

/** The possible locks of one pattern. A `RowGroup`, in contrast, is a set of listed rows with equal traits. */
interface Group {
  /** The number of listed keys. */
  keys: number;
  /** The number of names that are free now but were held recently. */
  recent: number;
  dataNames: number;
  readonly candidates: Candidate[];
}

/** Groups the possible locks by name pattern, including those that are between two holds. */
export class PossibleLocks {
  readonly #rows: LockRows;
  readonly #holds: Holds;
  readonly #rules: LockRules | undefined;
  /**
   * The possible locks that recently left the list, by pattern and then by name. Each pattern has its own limit, so
   * that a stream of one-time names does not evict a lock that is taken once a minute.
   */
  readonly #recent = new RecentMap<Map<string, Shape & { readonly goneAt: number }>>(RECENT_PATTERNS_MAX);

  constructor(store: LockStore, rules: LockRules | undefined) {
    this.#rows = store.rows;
    this.#holds = store.holds;
    this.#rules = rules;
    store.onGone = (row, now) => this.#noteGone(row, now);
  }

  /** Remembers a possible lock that has left the list. */
  #noteGone(row: LockRow, now: number): void {
    const { resource, confirmedBy, verdict } = row;
    // Skip keys without a quorum: a failed attempt leaves those, even for a lock that a quorum would confirm.
    if (confirmedBy !== null || verdict === "leftover" || verdict === "split") return;
    if (hasDataName(row)) return;
    const pattern = this.#suggest(resource);
    const names = this.#recent.get(pattern) ?? new Map();
    setBounded(names, resource, { ...describeShape(row), goneAt: now }, RECENT_NAMES_MAX);
    this.#recent.set(pattern, names);
  }

  /** Whether the review gives a possible lock the sign `expiring`. */
  keepsExpiring(resource: string, now: number): boolean {
    const gone = this.#recent.get(this.#suggest(resource))?.get(resource);
    const row = this.#rows.all.get(resource);
    const shape = row ? describeShape(row) : gone && now - gone.goneAt <= RECENT_MS ? gone : undefined;
    if (shape === undefined || shape.isData || this.#holds.listStates(resource).at(-1)?.isConfirmed) return false;
    return keepsExpiring({ isToken: shape.isToken, holds: this.#holds.list(resource) });
  }

  /** Whether the name counts as a lock by now: by cycles (repeated acquires and deletes), or by traced releases. */
  #isLearned(resource: string): boolean {
    const records = this.#holds.familyRecords;
    return isCoveredByCycles(records, resource) || records.isConfirmedByReleases(resource);
  }

  #suggest(resource: string): string {
    return suggestPattern(resource, this.#holds.families.find(resource));
  }

  /**
   * Splits a group's possible locks into batches. The rows of a batch have one pattern, and the reader may see either
   * all of them or none.
   */
  #split(group: RowGroup, reader: Reader): (readonly LockRow[])[] {
    const { first } = group;
    if (first.confirmedBy !== null || first.verdict === "free") return [];
    const hasOnePattern =
      group.rows.length > EXAMINED_MAX && this.#suggest(first.resource) !== escapeGlob(first.resource);
    return hasOnePattern && (reader.patterns === null || isPublic(first))
      ? [group.rows]
      : group.rows.map((row) => [row]);
  }

  review(reader: Reader, now: number): Omit<Review, "readAt"> {
    const groups = new Map<string, Group>();
    const groupOf = (pattern: string): Group =>
      groups.getOrInsert(pattern, { keys: 0, recent: 0, dataNames: 0, candidates: [] });
    for (const rows of this.#rows.groups.list().flatMap((alike) => this.#split(alike, reader))) {
      const [first] = rows;
      // A new rule reaches the rows with their next assessment.
      if (first === undefined || !maySeeLock(reader, first) || this.#rules?.match(first.resource)) continue;
      const group = groupOf(this.#suggest(first.resource));
      const isData = hasDataName(first);
      group.keys += rows.length;
      if (isData) group.dataNames += rows.length;
      const signs = isData ? [] : listSigns(first);
      const room = (signs.length > 0 ? 2 : 1) * EXAMINED_MAX - group.candidates.length;
      for (const row of rows.slice(0, Math.max(0, room)))
        group.candidates.push({
          ...describeShape(row),
          noExpiry: row.noExpiry,
          signs,
          holds: this.#holds.list(row.resource),
        });
    }
    for (const [, names] of this.#recent.entries()) {
      for (const [resource, { goneAt, ...shape }] of names) {
        const holds = this.#holds.list(resource);
        // A later hold may have been confirmed, and have ended too.
        const wasConfirmed = this.#holds.listStates(resource).at(-1)?.isConfirmed === true;
        if (now - goneAt > RECENT_MS || wasConfirmed || (shape.isToken && this.#isLearned(resource)))
          names.delete(resource);
        const isOpen = names.has(resource) && !this.#rows.all.has(resource) && !this.#rules?.match(resource);
        if (!isOpen || !maySeeLock(reader, { resource, certainty: "possible" })) continue;
        const group = groupOf(this.#suggest(resource));
        group.recent += 1;
        group.dataNames += Number(shape.isData);
        group.candidates.push({ ...shape, noExpiry: false, signs: [], holds });
      }
    }
    const rated = Array.from(groups, ([pattern, { keys, recent, dataNames, candidates }]) => ({
      pattern,
      keys,
      recent,
      ...ratePattern(candidates, dataNames / (keys + recent)),
    })).sort((a, b) => b.score - a.score || (a.pattern < b.pattern ? -1 : 1));
    const shown = rated.slice(0, GROUPS_MAX).map(({ score: _, ...group }) => group);
    return { groups: shown, moreGroups: rated.length - shown.length };
  }
}

function hasDataName({ resource, layout }: LockRow): boolean {
  return isDataName(resource, layout?.id);
}

function describeShape(row: LockRow): Shape {
  const { resource, states, recognition } = row;
  const isToken = states.some(({ key }) => key?.valueKind === "token");
  const library = nameLibrary(recognition);
  return { resource, isToken, library, hasLibraryToken: isLockLibraryToken(recognition?.id), isData: hasDataName(row) };
}

function listSigns({ assessment: { conditions } }: LockRow): readonly ReviewSign[] {
  return conditions.length === 0 ? [] : REVIEW_SIGNS.filter((sign) => hasUnexplained(conditions, sign));
}
