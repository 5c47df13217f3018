// What `show` and `why` add about a name without a key, which may not be the lock's full name.

import type { LockDetail } from "@/lib/contract";
import type { Arguments } from "../command";
import type { Scope } from "../output/lock-text";
import type { Session } from "../session";
import { findSimilarKeys, type KeySearch } from "./similar-keys";

export interface AbsentName extends KeySearch {
  /** Null unless the lock may be elsewhere. */
  readonly scope: Scope | null;
}

/** Whether the lock is free, and no earlier hold or waiter shows that clients use this name. */
export function isUnknownName({ verdict, waiters, formerHolder, timeline, facts }: LockDetail): boolean {
  const hasPast = timeline.length > 0 || facts?.previousHold.isKnown === true;
  return verdict === "free" && !waiters.count && !formerHolder && !hasPast;
}

/** @param isUnknown see `isUnknownName` */
export async function searchElsewhere(
  lock: LockDetail,
  isUnknown: boolean,
  given: Pick<Arguments, "values" | "signal">,
  session: Session,
  findKeys: typeof findSimilarKeys = findSimilarKeys,
): Promise<AbsentName> {
  if (lock.verdict !== "free" || lock.waiters.count || lock.formerHolder) return { scope: null, lines: [] };
  if (!isUnknown) {
    // Scripts get the similar keys of a name with earlier holds too.
    const search = given.values.json === true ? await findKeys(lock.resource, given, session) : undefined;
    return { similarKeys: search?.similarKeys, scope: null, lines: [] };
  }
  const search = await findKeys(lock.resource, given, session);
  const { lines, similarKeys } = search;
  if (lines.length === 0) return { ...search, scope: null };
  const { nodes } = await session.readCluster();
  const place = [...new Set(nodes.map(({ database }) => `database ${database}`))].join(" and ");
  const advice = [`No key has this exact name in ${place}.`];
  if (similarKeys?.keys.length) advice.push("Check the keys listed above.");
  if (similarKeys?.complete === false) advice.push("The lock may have a prefix or be in another database.");
  return { ...search, scope: { place, advice: advice.join(" ") } };
}

/** With --json, the lines go to standard error. */
export function printSearch(lines: readonly string[], { values, output }: Pick<Arguments, "values" | "output">): void {
  for (const line of lines) (values.json === true ? output.note : output.print)(line);
}
