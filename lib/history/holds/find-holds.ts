// Searches the stored holds by holder or by a part of the lock's name. An SQL condition narrows the rows, and `rate`
// then decides on each. A result also says which holds it may lack, because they were deleted or not searched. A row's
// `until` is the time at which its hold was last seen.

import { setImmediate as yieldTurn } from "node:timers/promises";
import { type Expression, type SqlBool, sql } from "kysely";
import type { HolderMarks, HoldList, HoldRecord, KeyFilter } from "@/lib/contract";
import { type Deletion, isDatabaseFailure, type Store, type Tables } from "@/lib/database";
import { describeDeletion, readDeleted, toGap } from "../past/deleted";
import { decodeHold } from "./hold-rows";

/** No index covers the holder or a part of a name, so a search reads only this many of the latest rows. */
const SEARCHED_MAX = 300_000;
const CHUNK_ROWS = 5000;
const FOUND_MAX = 200;

interface HoldSearchResult {
  /** The best matches first, and otherwise the latest. */
  readonly holds: readonly HoldRecord[];
  /** Why stored holds may be missing. */
  readonly gaps: readonly string[];
  /** The times whose holds were deleted. */
  readonly deleted: HoldList["gaps"];
  /** Deletions that are expected and so are not `gaps`: holds past the retention period, in a search without `from`. */
  readonly notes: readonly string[];
  /** Set if the search stopped early: holds that ended by then were not searched. */
  readonly searchedAfter?: number;
}

interface Search {
  /** Holds that were last seen after `from`, and by `to`. */
  readonly from?: number | undefined;
  readonly to?: number | undefined;
  readonly searchedMax?: number;
  readonly condition: Expression<SqlBool>;
  /** Ranks a row that meets `condition`; null rejects it. */
  rate(row: Tables["holds"]): "best" | "other" | null;
}

/** The stored holds of one holder, on any lock. */
export function findHoldsBy(
  store: Store,
  { fingerprints, clientId, process }: HolderMarks,
  maySee: KeyFilter,
  searchedMax: number = SEARCHED_MAX,
): Promise<HoldSearchResult> {
  const marks = [...fingerprints, clientId, process].filter((mark) => mark !== null);
  // `details` also names a hold's waiters, so each match of the SQL condition is checked again.
  const isOwn = ({ fingerprint, client, label }: HoldRecord): boolean =>
    fingerprints.includes(fingerprint ?? "") || client?.id === clientId || (process !== null && label === process);
  const tests = marks.map((mark) => sql`details LIKE ${`%"${mark}"%`}`);
  return search(store, {
    searchedMax,
    condition: sql<SqlBool>`(${sql.join(tests, sql` OR `)})`,
    rate: (row) => (maySee(row.resource) && isOwn(decodeHold(row)) ? "best" : null),
  });
}

/**
 * The stored holds of the locks whose names contain `part`. Whole words come first: for "42", job 42 before job 142.
 *
 * @param fits decides which names match; the SQL condition only narrows the candidates
 */
export function findHoldsNamed(
  store: Store,
  part: string,
  fits: KeyFilter,
  range: Pick<Search, "from" | "to" | "searchedMax">,
): Promise<HoldSearchResult> {
  const folded = part.toLowerCase();
  // The two databases fold the case of other letters differently, and LIKE has wildcards of its own.
  const pattern = `%${folded.replace(/[^a-z\d:.-]+/g, "%")}%`;
  const asWord = new RegExp(`(?<![a-z\\d])${RegExp.escape(folded)}(?![a-z\\d])`, "i");
  // Only a part that begins and ends with a letter or digit can be a whole word. For any other, such as `order:` from a
  // glob, all matches rank as best.
  const isWhole = /^[a-z\d](.*[a-z\d])?$/.test(folded);
  return search(store, {
    ...range,
    condition: sql<SqlBool>`lower(resource) LIKE ${pattern}`,
    rate: ({ resource }) => (fits(resource) ? (!isWhole || asWord.test(resource) ? "best" : "other") : null),
  });
}

/**
 * Reads the holds in chunks, latest first. It stops at the first of these:
 *
 * - It has reached `from`, and so has searched the whole range.
 * - It has more than `FOUND_MAX` best matches (`isCut`). `searchedAfter` is then the time of the first one left out.
 * - It has searched `searchedMax` rows. `searchedAfter` is then the time that it has reached.
 */
async function search(store: Store, asked: Search): Promise<HoldSearchResult> {
  const { from = 0, to = Number.MAX_SAFE_INTEGER, searchedMax = SEARCHED_MAX, condition, rate } = asked;
  const found = { best: [] as HoldRecord[], other: [] as HoldRecord[] };
  const chunkRows = Math.min(CHUNK_ROWS, searchedMax);
  // The rows with `until` in (`from`, `upper`] remain to be searched.
  let upper = to;
  let deleted: Deletion[];
  try {
    for (let searched = 0; upper > from && searched < searchedMax && found.best.length <= FOUND_MAX;) {
      const latest = store.database
        .selectFrom("holds")
        .where(store.ownRows("started_at"))
        .where("until", "<=", upper)
        .orderBy("until", "desc");
      // The first row after this chunk gives the next `upper`, while `latest` keeps the previous one as its bound.
      // `upper - 1` ensures progress when more than a chunk of rows have the same time.
      const beyond = await latest.select("until").limit(1).offset(chunkRows).executeTakeFirst();
      upper = Math.max(from, Math.min(upper - 1, beyond?.until ?? from));
      for (const row of await latest.selectAll().where("until", ">", upper).where(condition).execute()) {
        const rating = rate(row);
        if (rating === null || found[rating].length > FOUND_MAX) continue;
        const hold = decodeHold(row);
        if (hold.kind === "hold") found[rating].push(hold);
      }
      searched += chunkRows;
      // SQLite blocks this thread, so other work gets a turn between queries.
      await yieldTurn();
    }
    deleted = await readDeleted(store, { from, to }, ({ what }) => what === "holds");
  } catch (error) {
    if (!isDatabaseFailure(error)) throw error;
    return {
      holds: [],
      deleted: [],
      notes: [],
      gaps: ["The database cannot be read, so recorded holds were not searched."],
    };
  }
  const holds = [...found.best, ...found.other];
  const isCut = found.best.length > FOUND_MAX;
  const searchedAfter = isCut ? holds[FOUND_MAX]?.seenAt : upper > from ? upper : undefined;
  // In a search without `from`, holds past the retention period are a note, not a gap. Otherwise no search would be
  // complete once a console has run for longer than that period. A deletion that reaches `to` is still a gap.
  const expiredUntil = deleted.find(({ cause }) => cause === "age")?.until ?? -1;
  const isExpected = ({ until }: Deletion): boolean => asked.from === undefined && until <= expiredUntil && until < to;
  const notes = deleted.filter(isExpected).map((each) => describeDeletion(each));
  const gaps = [
    ...deleted.map((each) => !isExpected(each) && describeDeletion(each)),
    !isCut && upper > from && `Holds that ended by ${new Date(upper).toISOString()} were not searched.`,
    holds.length > FOUND_MAX && "Only the latest matching holds are listed.",
  ];
  return {
    holds: holds.slice(0, FOUND_MAX),
    gaps: gaps.filter((gap) => gap !== false),
    deleted: deleted.map(toGap),
    notes,
    searchedAfter,
  };
}
