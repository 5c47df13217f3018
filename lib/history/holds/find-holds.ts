import type { HolderMarks, HoldRecord, KeyFilter } from "@/lib/contract";
import { isDatabaseFailure, type Store } from "@/lib/database";
import { decodeHold } from "./hold-rows";

/** No index has the holder, so only the latest rows are searched. */
const SEARCHED_MAX = 100_000;
const DECODED_MAX = 2000;
const FOUND_MAX = 200;

interface Found {
  /** Latest first. */
  readonly holds: readonly HoldRecord[];
  /** Why stored holds may be missing. */
  readonly gaps: readonly string[];
}

/** The stored holds of one holder, on any lock. */
export async function findHoldsBy(
  store: Store,
  { fingerprints, clientId, process }: HolderMarks,
  maySee: KeyFilter,
  searchedMax: number = SEARCHED_MAX,
): Promise<Found> {
  const marks = [...fingerprints, clientId, process].filter((mark) => mark !== null);
  // The text of a row also names its waiters.
  const isOwn = ({ fingerprint, client, label }: HoldRecord): boolean =>
    fingerprints.includes(fingerprint ?? "") || client?.id === clientId || (process !== null && label === process);
  try {
    const latest = store.database.selectFrom("holds").where(store.ownRows("started_at")).orderBy("until", "desc");
    const beyond = await latest.select("until").limit(1).offset(searchedMax).executeTakeFirst();
    const rows = await latest
      .selectAll()
      .where("until", ">", beyond?.until ?? 0)
      .where((build) => build.or(marks.map((mark) => build("details", "like", `%"${mark}"%`))))
      .limit(DECODED_MAX)
      .execute();
    const holds = rows.map(decodeHold).filter((hold) => hold.kind === "hold" && isOwn(hold) && maySee(hold.resource));
    const gaps = [
      beyond !== undefined && `Holds that ended by ${new Date(beyond.until).toISOString()} were not searched.`,
      (rows.length === DECODED_MAX || holds.length > FOUND_MAX) && "Only the latest matching holds are listed.",
    ];
    return { holds: holds.slice(0, FOUND_MAX), gaps: gaps.filter((gap) => gap !== false) };
  } catch (error) {
    if (!isDatabaseFailure(error)) throw error;
    return { holds: [], gaps: ["The database cannot be read, so recorded holds were not searched."] };
  }
}
