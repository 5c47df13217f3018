import type { Store } from "@/lib/database";
import { decodeProblem, type RecordedState } from "./problem-rows";
import { BUCKET_MS } from "./recording/measurements";

/** A console that has not measured for this long is no longer running. */
export const MAX_AGE_MS = 3 * BUCKET_MS;

/** A lock that a console flagged. Times are Unix time in milliseconds. */
export interface StoredProblem extends RecordedState {
  readonly resource: string;
  /** Empty without a holder. */
  readonly fingerprint: string;
  readonly since: number;
  readonly until: number;
}

/** The locks flagged in the latest measurement of each running console, oldest flag first. */
export async function readCurrentProblems({ database, owner }: Store, now: number): Promise<readonly StoredProblem[]> {
  const latest = database
    .selectFrom("runs")
    .select(({ fn }) => fn.min("runs.until").as("at"))
    .where("runs.cluster", "=", owner.cluster)
    .where("runs.until", ">=", now - MAX_AGE_MS);
  const rows = await database
    .selectFrom("problem_holds")
    .select(["resource", "fingerprint", "verdict", "evidence", "status", "severity", "since", "until"])
    .where("cluster", "=", owner.cluster)
    .where("until", ">=", latest)
    .where("until", "<=", now + MAX_AGE_MS)
    .orderBy("since")
    .execute();
  return rows.map(decodeProblem);
}
