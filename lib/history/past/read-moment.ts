import type { HistoryMoment } from "@/lib/contract";
import type { Store } from "@/lib/database";
import { decodeProblem } from "../problem-rows";
import { BUCKET_MS } from "../recording/measurements";
import { readDoubleHolders } from "./double-holders";
import { readTimelines } from "./timelines";

/** How far back a node's last change is looked for. A state that began earlier gets `since: null`. */
const BEFORE_MS = 24 * 60 * 60 * 1000;
const LOCKS_MAX = 500;

/** Nodes and problem locks as they were at one time. The store does not know locks without a problem, only their number. */
export async function readMoment(store: Store, at: number, now: number): Promise<HistoryMoment> {
  const { database, ownRows } = store;
  const range = { from: Math.max(0, at - BEFORE_MS), to: at + 1 };
  const { quorum, nodes } = await readTimelines(store, range, now);
  const locks = await database
    .selectFrom("problem_holds")
    .select(["resource", "fingerprint", "verdict", "evidence", "status", "severity", "client", "since", "until"])
    .where(ownRows("since"))
    .where("since", "<=", at)
    .where("until", ">=", at)
    .orderBy("since")
    .limit(LOCKS_MAX)
    .execute();
  const counted = await database
    .selectFrom("lock_counts")
    .select("problems")
    .where(ownRows())
    .where("at", ">", at - 2 * BUCKET_MS)
    .where("at", "<=", at)
    .orderBy("at", "desc")
    .limit(1)
    .executeTakeFirst();
  const doubleHolders = await readDoubleHolders(store, range);
  return {
    ...{ at, voting: quorum.at(-1)?.voting ?? null, n: quorum.at(-1)?.n ?? 0, problems: counted?.problems ?? null },
    nodes: nodes.map(({ node, states }) => {
      const last = states.at(-1);
      return {
        node,
        state: last?.state ?? "unknown",
        since: last === undefined || last.at === range.from ? null : last.at,
      };
    }),
    // Keeps one row per lock, since each console writes its own.
    locks: [...new Map(locks.map((lock) => [lock.resource, lock])).values()]
      .map(decodeProblem)
      .map(({ isInferred: _, ...lock }) => ({ ...lock, fingerprint: lock.fingerprint || null })),
    doubleHolders: doubleHolders.filter((each) => each.overlapMs === null || each.at + each.overlapMs > at),
  };
}
