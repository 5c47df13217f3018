import type { DoubleHolder } from "@/lib/contract";
import type { Store } from "@/lib/database";
import type { Range } from "./timelines";

/** Of each kind of incidents. */
export const INCIDENTS_MAX = 200;
/** Two consoles notice the same incident within this time, milliseconds. */
const TOGETHER_MS = 60_000;

/** Locks that two clients held at the same time, newest first. */
export async function doubleHoldersIn(
  { database, owner }: Store,
  { from, to }: Range,
): Promise<readonly DoubleHolder[]> {
  const rows = await database
    .selectFrom("double_holders")
    .select("incident")
    .where("cluster", "=", owner.cluster)
    .where("at", ">=", from)
    .where("at", "<=", to)
    .orderBy("at", "desc")
    .limit(INCIDENTS_MAX)
    .execute();
  return eachOnce(rows.map(({ incident }): DoubleHolder => JSON.parse(incident)));
}

/** One report of each incident. One with activity of the old holder replaces earlier ones and those of other consoles. */
export function eachOnce(incidents: readonly DoubleHolder[]): readonly DoubleHolder[] {
  const preferred = [...incidents.filter(({ oldHolderActiveAt }) => oldHolderActiveAt !== undefined), ...incidents];
  return [...new Set(incidents)].filter((incident) => preferred.find((other) => isSame(incident, other)) === incident);
}

function isSame(a: DoubleHolder, b: DoubleHolder): boolean {
  return (
    a.lock.id === b.lock.id &&
    a.first.fingerprint === b.first.fingerprint &&
    a.second.fingerprint === b.second.fingerprint &&
    Math.abs(a.at - b.at) <= TOGETHER_MS
  );
}
