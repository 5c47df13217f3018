import { hash } from "node:crypto";
import { describeStorm } from "./lock-rules";
import type { Problem, StoredAlert, Told } from "./state";

/** With more unannounced alerts of one cause than this, those that are due together are one message. */
const STORM_ABOVE = 10;

/** What a receiver sees as one alert: an alert, or the summary of several. */
export interface Notice
  extends Pick<Problem, "id" | "cause" | "title" | "text" | "nextStep" | "operatorStep" | "runbookUrl" | "page"> {
  readonly since: number;
  /** See `told.revision`. */
  readonly revision: number;
  /** The alerts behind it. */
  readonly members: readonly StoredAlert[];
}

/** What a channel was told is firing, by the ID under which it knows it. A summary fires as long as one of its alerts does. */
export function listNotices(alerts: readonly StoredAlert[], channel: string): Map<string, Notice> {
  const firing = alerts.filter(({ told }) => told[channel]?.since != null);
  const groups = Map.groupBy(firing, ({ id, told }) => told[channel]?.summary?.id ?? id);
  return new Map(
    [...groups].map(([id, members]) => {
      const [first] = members;
      const { since = null, summary } = first.told[channel] ?? {};
      const words = summary === undefined ? first : { ...describeMembers(members), title: summary.title };
      const revision = Math.max(...members.map(({ told }) => told[channel]?.revision ?? 0));
      return [id, { ...words, id, revision, since: since ?? first.since, members }];
    }),
  );
}

/**
 * Decides whether alerts of one cause are announced together.
 *
 * @param due those that fire now
 * @param waiting number of those that fire once they have lasted long enough
 */
export function summarize(due: readonly StoredAlert[], waiting: number): Pick<Told, "since" | "summary"> | null {
  const cause = due[0]?.cause;
  if ((cause !== "stuck" && cause !== "no_expiry") || due.length < 2 || due.length + waiting <= STORM_ABOVE)
    return null;
  // From the alerts alone, so that Alertmanager deduplicates consoles that have lost their database.
  const ids = due.map(({ id }) => id).sort();
  const digest = hash("sha256", ids.join());
  return {
    since: Math.min(...due.map(({ since }) => since)),
    summary: { id: `summary-${digest.slice(0, 16)}`, title: describeMembers(due).title },
  };
}

function describeMembers(members: readonly StoredAlert[]): Omit<Notice, "id" | "since" | "revision" | "members"> {
  const locks = members.flatMap((alert) => alert.locks);
  const runbooks = [...new Set(members.map(({ runbookUrl }) => runbookUrl))];
  return {
    ...describeStorm(members[0]?.cause === "stuck" ? "stuck" : "no_expiry", members.length, locks),
    runbookUrl: runbooks.length === 1 ? runbooks[0] : undefined,
  };
}
