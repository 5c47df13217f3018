import { formatDuration } from "../../helpers/duration";
import { type Hold, type HoldList, LOSS_LABELS, type LossCause } from "../../schemas/history/holds";
import {
  type DoubleHolder,
  describeOverlapLength,
  isExpectedOverlap,
  isPossibleOverlap,
  isReportedOverlap,
} from "../../schemas/history/incidents";
import { hasEvidence, type OverlapAnswer } from "../../schemas/history/overlap-answer";
import { isRerun, TIMING_ERROR_MS } from "../locks/hold-record";
import { describeHolder } from "../locks/validity";
import { adviseOnGuard } from "./restoring";

/** Of incidents, of reruns, and of lost holds. */
const ANSWERS_MAX = 3;

export const STALLED_JOB_CURE =
  "Look for a crash or a restart in the worker's log. If there was none, the job blocked the event loop: move that work to a sandboxed processor, or raise lockDuration above the longest block. Call worker.close() on shutdown, and make the job safe to repeat; with maxStalledCount: 0, a stalled job fails instead.";

/** A server event or a gap is dated up to this long after it began. */
const NOTICED_MS = 1500;

const UNKNOWN_ORDER = {
  certainty: "unobserved",
  summary: "The record does not show whether the first holder had finished when the second acquired the lock.",
  cause: {
    kind: "unknown",
    text: "The first holder may have lost its keys while it was still working.",
    nextStep: "Compare both runs in your logs, and look in History for a server event or a gap at that time.",
  },
} as const;

const DELETED = {
  certainty: "unobserved",
  summary: "Holds of this range were deleted, so the record does not show whether two runs overlapped.",
  cause: {
    kind: "unknown",
    text: "The runs in question may be among the deleted holds.",
    nextStep: "Compare both runs in your logs, or choose a range after the deleted holds.",
  },
} as const;

const CURES: Readonly<Record<LossCause, string>> = {
  restart:
    "Turn on persistence with appendonly yes and appendfsync always. Apply them with CONFIG SET first, or the next restart loses the data.",
  failover: "Use independent masters, or fencing tokens.",
  flush: "Keep locks in another database than the cache. Move all their clients at once.",
  eviction: "Keep locks on a server with maxmemory-policy noeviction. Move all their clients at once.",
  deletion: "Let only its holder delete a lock.",
};

/**
 * Why a job under one lock may have run twice, the best-supported answer first: proven overlaps, reruns, possible
 * overlaps, lost holds, overlaps after a force-expire, and the latest possibility that came after all incidents.
 *
 * @param incidents newest first, like `holds`
 * @param isLeftToExpire whether the expiry of a hold is intended
 */
export function explainOverlaps(
  incidents: readonly DoubleHolder[],
  holds: readonly Hold[],
  isLeftToExpire: (hold: Hold) => boolean,
): OverlapAnswer[] {
  // A queue that locks a stalled job only to fail it holds the lock too briefly to be read.
  const reruns = listPairs(holds).filter(([first, second]) => isRerun(first, second.startedAt));
  const possibilities = listReadPairs(holds).flatMap(([first, second]) => {
    if (reruns.some(([stalled]) => stalled === first) || first.startedAt < (incidents[0]?.at ?? 0)) return [];
    const cause = first.end === "expired" && isLeftToExpire(first) ? null : findPossibleCause(first, second);
    return cause === null ? [] : toPossibility(first, second, cause);
  });
  const rank = (incident: DoubleHolder): number =>
    Number(isPossibleOverlap(incident)) + Number(isExpectedOverlap(incident));
  const overlaps = incidents
    .filter(({ overlapMs }) => overlapMs !== 0)
    .sort((a, b) => rank(a) - rank(b))
    .slice(0, ANSWERS_MAX)
    .map(explainIncident);
  return [
    ...overlaps.filter(({ certainty }) => certainty === "fact"),
    ...reruns.slice(0, ANSWERS_MAX).map((pair) => explainRerun(...pair)),
    ...overlaps.filter((answer) => answer.certainty !== "fact" && hasEvidence(answer)),
    ...explainLosses(holds, incidents).slice(0, ANSWERS_MAX),
    ...overlaps.filter((answer) => !hasEvidence(answer)),
    ...possibilities.slice(0, 1),
  ];
}

/**
 * The lost holds that another hold followed, newest first. The end of a lost hold's validity rules no overlap out, since
 * its holder may never have noticed the loss.
 *
 * @param incidents a hold that has one is left out
 */
export function explainLosses(holds: readonly Hold[], incidents: readonly DoubleHolder[] = []): OverlapAnswer[] {
  return listReadPairs(holds).flatMap(([first, second]) => {
    const { lostBy, endedAt, releasedAt, fingerprint, startedAt } = first;
    const hasIncident = incidents.some((each) => each.first.fingerprint === fingerprint && each.at >= startedAt);
    if (lostBy === null || endedAt === null || releasedAt !== null || hasIncident) return [];
    const gap = formatDuration(Math.max(0, second.startedAt - endedAt));
    const text = `The first hold was ${LOSS_LABELS[lostBy]} ${gap} before the second began. Its holder may have kept working.`;
    return toPossibility(first, second, { kind: "lost", text, nextStep: adviseOnLoss(lostBy, first) });
  });
}

/** The two holds that followed each other most closely after a release. Without proof of their order, the answer says so. */
export function explainSuccession(
  { holds, gaps, serverEvents = [] }: Pick<HoldList, "holds" | "gaps" | "serverEvents">,
  from: number = holds.at(-1)?.startedAt ?? 0,
): OverlapAnswer | undefined {
  const measureGap = ([first, second]: Pair): number => Math.max(0, second.startedAt - (first.endedAt ?? 0));
  const [pair] = listReadPairs(holds)
    .filter(([{ end, mayBeLostBy, purpose }]) => end === "released" && mayBeLostBy === null && purpose !== "leader")
    .filter(([{ overwrite }]) => overwrite !== "rewritten")
    .sort((a, b) => measureGap(a) - measureGap(b));
  if (pair === undefined) return undefined;
  const [first, second] = pair;
  const answer = { first: fromHold(first), second: fromHold(second), overlapMs: null };
  if (gaps.some(({ deleted, until }) => deleted && until >= from)) return { ...answer, ...DELETED };
  const disruptions = serverEvents.flatMap(({ kind, at, until }) => (kind === "eviction" ? [] : { from: at, until }));
  if (!isProvenSequence(pair, [...gaps, ...disruptions])) return { ...answer, ...UNKNOWN_ORDER };
  const cause =
    first.purpose === "job"
      ? {
          kind: "retried",
          text: "The queue retried the job, or a job with the same ID was added again. Or another client deleted the lock while the job ran.",
          nextStep: "Check the job's attempts and its failure reason in the queue, and make the job safe to repeat.",
        }
      : {
          kind: "successive",
          text: "Either the holds came in a row, since a lock does not remember that the work was done. Or a late DEL from an earlier holder removed the lock while its work ran.",
          nextStep:
            "Trace the lock to see who deletes it (admin role). If its holder does, record under the lock that the work is done, or keep the lock until its time slot is over. Otherwise raise the TTL, and release by comparing a unique token.",
        };
  const removal = `The first hold's key was removed ${second.isStartExact ? `${formatDuration(measureGap(pair))} ` : ""}before the second began.`;
  const replacement = "The key got another value without being seen free: one long hold, or two in a row.";
  const summary = first.overwrite
    ? replacement
    : `${removal} If its holder released it, the runs did not overlap. But it may have been deleted by someone else, which looks the same.`;
  return { ...answer, certainty: "successive", summary, cause };
}

/** @param unobserved times in which a hold could lose its keys unnoticed */
function isProvenSequence([first, second]: Pair, unobserved: HoldList["gaps"]): boolean {
  const endedAt = Math.max(first.endedAt ?? 0, first.provenUntil ?? 0);
  const isDisturbed = unobserved.some(({ from, until }) => from <= endedAt + NOTICED_MS && until >= first.startedAt);
  return !isDisturbed && endedAt <= second.startedAt + TIMING_ERROR_MS;
}

type Pair = readonly [first: Hold, second: Hold];

function listPairs(holds: readonly Hold[]): Pair[] {
  return holds.slice(1).map((first, index) => [first, holds[index] as Hold]);
}

/** An estimated hold may never have happened, so it is no evidence of an overlap. */
function listReadPairs(holds: readonly Hold[]): Pair[] {
  return listPairs(holds.filter(({ isEstimated }) => !isEstimated));
}

function explainRerun(first: Hold, second: Hold): OverlapAnswer {
  const gap = formatDuration(second.startedAt - (first.endedAt ?? second.startedAt));
  return {
    certainty: "rerun",
    summary: `The job stalled, and a worker locked it again ${gap} after its lock had expired.`,
    first: fromHold(first),
    second: fromHold(second),
    overlapMs: null,
    cause: {
      kind: "stalled",
      text: "The first worker stopped renewing the job's lock, because it died or its event loop was blocked. The queue then took the job for stalled. It locks such a job again either to run it, or only to fail it after too many stalls (maxStalledCount). The job's failedReason and the workers' logs show which.",
      nextStep: STALLED_JOB_CURE,
    },
  };
}

export function explainIncident(incident: DoubleHolder): OverlapAnswer {
  const { first, second, overlapMs, cause } = incident;
  const isPossible = isPossibleOverlap(incident);
  const measured = describeOverlapLength(incident);
  const length = measured === null ? "with no known end" : `of ${measured}`;
  const doubt =
    first.releasedAt === undefined
      ? "the first holder could still rely on the lock when the second acquired it"
      : "the first holder may have released after the second acquired the lock";
  const summary =
    overlapMs === 0
      ? "No overlap: the first holder reported later that it had released in time."
      : isPossible
        ? `Possible overlap ${length}: ${doubt}. If it had already finished, there was none.`
        : `Overlap ${length}: the first holder was still active after the second had acquired the lock.`;
  const overrun =
    overlapMs && !isReportedOverlap(incident) && first.releasedAt === undefined
      ? "Work after the end of its validity would add to this."
      : [];
  const certainty = isPossible ? "possible" : "fact";
  return {
    certainty,
    summary: [summary, overrun, describeSuccessors(incident) ?? []].flat().join(" "),
    first: fromClaim(first),
    second: fromClaim(second),
    overlapMs,
    cause,
  };
}

/** Short holds are not read, so the count is a lower bound. */
export function describeSuccessors({ successors = 1, overlapMs }: DoubleHolder): string | null {
  return successors > 1 && overlapMs !== 0
    ? `At least ${successors} holds began while the first holder could rely on the lock.`
    : null;
}

function toPossibility(first: Hold, second: Hold, cause: OverlapAnswer["cause"]): OverlapAnswer {
  const summary =
    "The keys alone do not show whether these holds overlapped. They did only if the first holder was still working.";
  return { certainty: "unobserved", summary, first: fromHold(first), second: fromHold(second), overlapMs: null, cause };
}

function findPossibleCause(first: Hold, second: Hold): OverlapAnswer["cause"] | null {
  const { startedAt, endedAt, end, mayBeLostBy, releasedAt, renewals } = first;
  // A known release either rules an overlap out, or makes it an incident.
  if (endedAt === null || releasedAt !== null) return null;
  const ttlMs = first.ttlMs ?? Number.POSITIVE_INFINITY;
  const gapMs = Math.max(0, second.startedAt - endedAt);
  const when = `${formatDuration(gapMs)} before the second began`;
  if (end === "expired" && gapMs <= ttlMs && (renewals > 1 || first.holderLostAt !== null))
    return {
      kind: "expired",
      text: `The first hold ${renewals > 1 ? "stopped being renewed" : "lost its holder"}, and expired ${when}. Its holder may have died, or been paused or cut off while it kept working.`,
      nextStep:
        "Check in your logs whether the first holder had exited. If not, make its work stop when a renewal fails, or use fencing tokens.",
    };
  if (end === "expired" && gapMs <= ttlMs)
    return {
      kind: "expired",
      text: `The first hold expired without a release ${when}. Its work may have outlasted the TTL, or its holder may have died.`,
      nextStep: "Check in your logs how long the work took. If it outlasted the TTL, raise the TTL or renew the lock.",
    };
  if (mayBeLostBy === null || second.startedAt >= (renewals > 0 ? endedAt : startedAt) + ttlMs) return null;
  const text = `The first hold was released or ${LOSS_LABELS[mayBeLostBy]} ${when}. Both look the same.`;
  return { kind: mayBeLostBy, text, nextStep: adviseOnLoss(mayBeLostBy, first) };
}

function adviseOnLoss(cause: LossCause, { client }: Hold): string {
  return cause === "restart" ? `${CURES.restart} ${adviseOnGuard(client !== null)}` : CURES[cause];
}

function fromClaim(claim: DoubleHolder["second"]): OverlapAnswer["first"] {
  const { fingerprint, label, client = null, heldFrom: from, heldUntil: until = null, releasedAt = null } = claim;
  return { fingerprint, holder: describeHolder({ fingerprint, label, client }), from, until, releasedAt };
}

function fromHold(hold: Hold): OverlapAnswer["first"] {
  const { fingerprint, startedAt: from, endedAt: until, releasedAt } = hold;
  return { fingerprint, holder: describeHolder(hold), from, until, releasedAt };
}
