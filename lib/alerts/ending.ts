// Says how the holds of a resolved lock alert ended. A key that has gone does not show that its work has stopped.

import { countOf, type HoldRecord } from "@/lib/contract";
import type { Facts } from "./facts";
import { countLocks, type Ending, type Problem, type StoredAlert } from "./state";

type End = NonNullable<HoldRecord["end"]> | NonNullable<HoldRecord["overwrite"]> | "held" | "released_late";

const WORDS: Readonly<Record<End, readonly [one: string, many: string]>> = {
  released: ["was released", "were released"],
  released_late: ["expired, and its holder has finished since", "expired, and their holders have finished since"],
  force_expired: ["was force-expired", "were force-expired"],
  revoked: ["was revoked", "were revoked"],
  expired: ["expired without a release", "expired without a release"],
  lost: ["lost its keys", "lost their keys"],
  unknown: ["ended, but it was not seen how", "ended, but it was not seen how"],
  rewritten: ["had its key written again", "had their keys written again"],
  replaced: ["had its value replaced", "had their values replaced"],
  held: ["continues, but is no longer critical", "continue, but are no longer critical"],
};

/** The most holds that an alert remembers after they have left it. */
const EARLIER_HOLDS_MAX = 20;
const UNFINISHED: readonly End[] = ["expired", "lost", "unknown", "replaced"];
const MAY_STILL_WORK =
  "A holder that did not release may still be working, and another client can take its lock now. Check that its work has stopped.";
const STILL_BLOCKS =
  "A revoked lock blocks other clients until it expires. To free it sooner, check that its holder's work has stopped, and then force-expire it.";

type Hold = Pick<Problem["locks"][number], "resource" | "fingerprint">;

/** Adds the holds that have left an alert, now seen as `problem`, to those that had left it before. */
export function recallHolds(alert: StoredAlert, problem: Problem, facts: Facts): StoredAlert["earlier"] {
  if (alert.goneAt !== null || !isAboutHolds(alert) || !isAboutHolds(problem)) return undefined;
  const { earlier } = alert;
  const left = [...(earlier?.holds ?? []), ...alert.locks].filter(
    ({ resource, fingerprint }) =>
      !problem.locks.some((lock) => lock.resource === resource && lock.fingerprint === fingerprint),
  );
  const count = countLocks(alert);
  if (earlier === undefined && left.length === 0 && countLocks(problem) >= count) return undefined;
  const peak = earlier !== undefined && earlier.peak.count > count ? earlier.peak : { count, title: alert.title };
  return {
    holds: left
      .slice(0, EARLIER_HOLDS_MAX)
      .map((hold) => ({ resource: hold.resource, fingerprint: hold.fingerprint, end: findEnd(hold, facts) })),
    total: Math.max(earlier?.total ?? 0, peak.count, left.length + problem.locks.length),
    peak,
  };
}

/** The title of a resolved alert, which counts the locks that it had at its peak. */
export function findResolvedTitle(alert: StoredAlert): string {
  const peak = alert.earlier?.peak;
  return peak !== undefined && peak.count > countLocks(alert) ? peak.title : alert.title;
}

function isAboutHolds({ locks, issueKind }: Problem): boolean {
  return locks.length > 0 && issueKind !== "crash_loop" && issueKind !== "no_leader";
}

/** Undefined for an alert that is not about current holds. */
export function describeEnding(alert: StoredAlert, facts: Facts): Ending | undefined {
  if (!isAboutHolds(alert)) return undefined;
  const locks = [...(alert.earlier?.holds ?? []), ...alert.locks];
  const ends = locks.map((lock) => findEnd(lock, facts));
  const total = Math.max(locks.length, countLocks(alert), alert.earlier?.total ?? 0);
  const parts = [...Map.groupBy(ends, (end) => end)].map(
    ([end, { length }]) => `${total === 1 ? "The hold" : countOf(length, "hold")} ${WORDS[end][length === 1 ? 0 : 1]}.`,
  );
  const unchecked = total > locks.length ? [`See History for at least ${total - locks.length} more.`] : [];
  const steps = [
    ...(unchecked.length > 0 || ends.some((end) => UNFINISHED.includes(end)) ? [MAY_STILL_WORK] : []),
    ...(locks.some(({ resource }) => facts.lockOf(resource)?.revoked) ? [STILL_BLOCKS] : []),
  ];
  return { text: [...parts, ...unchecked].join(" "), nextStep: steps.join(" ") || undefined };
}

/** A hold that is no longer in memory keeps the `end` that was last known, unless it still lasted then. */
function findEnd({ resource, fingerprint, end = "unknown" }: Hold & { readonly end?: string }, facts: Facts): End {
  const hold = facts.findHold?.(resource, fingerprint);
  if (hold === undefined) return end !== "held" && end in WORDS ? (end as End) : "unknown";
  if (hold.mayBeLostBy !== null) return "unknown";
  return hold.end === "expired" && hold.releasedAt !== null ? "released_late" : (hold.overwrite ?? hold.end ?? "held");
}

/** The text of an alert. Once it has resolved, what it said of the holder is no longer current. */
export function prependEnding(text: string, ending: Ending | undefined): string {
  return ending === undefined ? text : `${ending.text} While the alert fired: ${text}`;
}

/** The ending of several alerts that were announced together. */
export function joinEndings(alerts: readonly StoredAlert[]): Ending | undefined {
  if (alerts.length === 1) return alerts[0]?.ending;
  const steps = new Set(alerts.flatMap(({ ending }) => ending?.nextStep ?? []));
  const text = "Alerts shows how each hold ended.";
  return steps.size === 0 ? undefined : { text, nextStep: [...steps].join(" ") };
}
