// Assesses one lock: tests its facts against each row of `CONDITIONS`, and derives its status and its issue.
//
// A detected condition is *explained* if an outage, the lock's purpose or a manual acquire makes it expected, and
// *active* otherwise. An active condition with a severity is *raised*, and the first raised one decides the issue. An
// *unconfirmed* condition was raised before an outage and cannot be checked now. That is unrelated to a confirmed lock.

import {
  EVIDENCE_KINDS,
  type Evidence,
  identifyConnection,
  type LockStatusKind,
  PURPOSES,
  summarizeHolder,
} from "@/lib/contract";
import { isCause } from "../../holds/ending/loss-words";
import type { ConditionRow } from "./conditions/row";
import { ABANDONED, HOLDER_ABSENT } from "./conditions/stuck";
import { CONDITIONS } from "./conditions/table";
import {
  type Assessment,
  type Condition,
  type DetectedConditions,
  type Explanation,
  findRaised,
  hasUnexplained,
  type LockFacts,
  type LockIssue,
  type Rating,
} from "./facts";
import { findHolderState, hasMissedRenewal } from "./holder-state";

const NEVER = Number.POSITIVE_INFINITY;
const NO_CONDITIONS: readonly Condition[] = [];
/** The assessment of a held lock without conditions. Nearly all locks get it, so they share one object. */
const HEALTHY: Assessment = { status: "held", conditions: NO_CONDITIONS, issue: null, reassessAt: NEVER };

/** The issues in which one holder keeps its lock for too long. */
export const HOLDER_ISSUES: readonly LockIssue["kind"][] = ["stuck", "client", "no_expiry"];

const ROWS = new Map(CONDITIONS.map((row) => [row.kind, row]));

export function findConditionRow({ kind }: Pick<Condition, "kind">): ConditionRow {
  return ROWS.get(kind) as ConditionRow;
}

/** The only place that decides a lock's status, severity and issue. */
export function assess(facts: LockFacts): Assessment {
  // `fairQueue` is set if a queue of waiters blocks a name that has no key.
  if (facts.fairQueue !== undefined) return { ...assess({ ...facts, fairQueue: undefined }), status: "blocked" };
  // A free lock has conditions only through these facts: repeated expiries or crashes, a lost hold, two holders,
  // clients with conflicting lists of masters, or a missing leader.
  if (
    facts.verdict.kind === "free" &&
    (facts.series ?? facts.lost ?? facts.rivals ?? facts.listConflict ?? facts.vacancy) === null
  )
    return { ...HEALTHY, status: "free" };
  const { conditions, reassessAt } = findConditions(facts);
  const active = conditions.filter(({ explainedBy }) => explainedBy === null);
  const status = chooseStatus(facts, active);
  if (conditions.length === 0 && status === "held" && reassessAt === NEVER) return HEALTHY;
  const issue = facts.certainty === "confirmed" ? identifyIssue(facts, active) : null;
  return { status, conditions: conditions.length === 0 ? NO_CONDITIONS : conditions, issue, reassessAt };
}

/**
 * Detects the conditions in the order of the table, and then rates them, since a rating can depend on the other
 * conditions. `reassessAt` is the first time at which one is due to apply or worsen, or a lost hold's issue changes.
 */
function findConditions(facts: LockFacts): Pick<Assessment, "conditions" | "reassessAt"> {
  const found: Pick<Condition, "kind" | "explainedBy">[] = [];
  const unconfirmed = new Map<Condition["kind"], Condition>();
  let dueInMs = facts.ownerDoubtMs || NEVER;
  for (const row of CONDITIONS) {
    if (facts.verdict.kind === "free" && row.appliesWhileFree !== true) continue;
    // A number is the time in milliseconds until the condition applies.
    const result = row.detect(facts, found);
    const isDetected = result === true || (result !== false && result <= 0);
    const known = facts.isInOutage ? recallFromBeforeOutage(row, facts, isDetected) : undefined;
    if (known !== undefined) {
      unconfirmed.set(row.kind, known);
      found.push(known);
    } else if (isDetected) found.push({ kind: row.kind, explainedBy: findExplanation(row, facts, found) });
    else if (result !== false) dueInMs = Math.min(dueInMs, result);
  }
  const conditions = found.map((condition): Condition => {
    const known = unconfirmed.get(condition.kind);
    if (known !== undefined) return known;
    const { rating, worsensIn } = findConditionRow(condition);
    const worsensInMs = worsensIn?.(facts);
    if (typeof worsensInMs === "number") dueInMs = Math.min(dueInMs, worsensInMs);
    const rated = limitRating(typeof rating === "function" ? rating(facts, found) : rating, facts);
    const before = facts.previous?.conditions.find(({ kind }) => kind === condition.kind);
    // `since` starts again when a condition without a severity gets one.
    const since =
      before === undefined || (before.severity === null && rated.severity !== null) ? facts.now : before.since;
    return {
      kind: condition.kind,
      explainedBy: condition.explainedBy,
      status: rated.status,
      severity: rated.severity,
      since,
    };
  });
  conditions.sort((a, b) => rank(a, facts) - rank(b, facts));
  const { until = NEVER, claimedUntil } = facts.lost ?? {};
  const reassessAt = Math.min(facts.now + dueInMs, until, claimedUntil ?? NEVER, facts.reclaimableUntil ?? NEVER);
  return { conditions, reassessAt };
}

/**
 * Returns a condition that was raised before the current outage, marked as unconfirmed; undefined if it is to be judged
 * as usual. An outage explains only what began during it, so an earlier condition about a holder or a deadlock keeps
 * its rating in two cases:
 *
 * - It is still detected, and the outage would otherwise explain it.
 * - It is no longer detected, but too few nodes can be read to see that it is over (`possibly_held`). The exception is
 *   an absent holder whose client responds again (`isBack`).
 *
 * In both cases, it is not kept if the lock's purpose makes it normal.
 */
function recallFromBeforeOutage(row: ConditionRow, facts: LockFacts, isDetected: boolean): Condition | undefined {
  const before = findRaised(facts, row.kind);
  if (before === undefined || !HOLDER_ISSUES.concat("deadlock").includes(row.issue)) return undefined;
  const isBack = HOLDER_ABSENT.includes(row.kind) && facts.holder?.client.status === "responsive";
  const isKept = isDetected ? row.explainedBy?.includes("outage") : facts.verdict.kind === "possibly_held" && !isBack;
  return isKept && !isNormalForPurpose(row, facts, facts.previous?.conditions ?? [])
    ? { ...before, isUnconfirmed: true }
    : undefined;
}

/**
 * Caps the rating at "suspect" and "warning" for a lock that only its cycles confirm. A cache's version key can have
 * the same cycles, so those alone justify no alert.
 */
function limitRating(rating: Rating, { confirmedBy }: LockFacts): Rating {
  if (confirmedBy !== "cycles") return rating;
  return { status: rating.status === "stuck" ? "suspect" : rating.status, severity: rating.severity && "warning" };
}

/**
 * Sorts an unfinished force-expire first if the lock has only its keys, and then the critical conditions. An issue has
 * the kind of its first condition, and only the kinds of critical conditions alert.
 */
function rank({ kind, severity }: Condition, { isForceExpireUnfinished }: LockFacts): number {
  if (kind === "force_expire_unfinished" && isForceExpireUnfinished) return 0;
  return severity === "critical" ? 1 : 2;
}

const EXPLAINS: Readonly<Record<Exclude<Explanation, "purpose">, (facts: LockFacts) => boolean>> = {
  outage: ({ isInOutage }) => isInOutage,
  // An operator's hold may last any time, unless a rule sets an expected hold time.
  manual: ({ isManual, hold }) => isManual && hold.expected === undefined,
};

function findExplanation(row: ConditionRow, facts: LockFacts, found: DetectedConditions): Explanation | null {
  if (isNormalForPurpose(row, facts, found)) return "purpose";
  return row.explainedBy?.find((why) => EXPLAINS[why](facts)) ?? null;
}

/**
 * Whether the lock's purpose makes a condition normal. That holds only while the lock behaves as its purpose implies.
 */
function isNormalForPurpose(
  { kind, appliesWhileFree }: ConditionRow,
  { purpose, holder, hold, rule }: LockFacts,
  found: DetectedConditions,
): boolean {
  if (!PURPOSES[purpose].ignores.some((each) => each === kind)) return false;
  if (appliesWhileFree) return true;
  // A rule's hold time (`expected`) overrides a purpose that only the layout implies. It does not override an `intent`,
  // which is a purpose that the holder or the rule declares.
  if (kind === "held_long" && hold.expected && !(holder?.holding.intent ?? rule?.intent)) return false;
  // An abandoned lock, whose holder is absent or has stopped renewing, is normal only for the purpose `expire`: such a
  // lock is meant to be left until it expires.
  if (purpose !== "expire") return !hasUnexplained(found, ...ABANDONED);
  // A lock behaves as `expire` implies if nobody keeps renewing it: its client is not responsive, it was extended at
  // most once, which may just set the final expiry, or a renewal is missing.
  return (holder?.client.status ?? "responsive") !== "responsive" || hold.renewals <= 1 || hasMissedRenewal(hold);
}

function chooseStatus({ certainty, verdict, isRevoked }: LockFacts, active: readonly Condition[]): LockStatusKind {
  const worst = active.find(({ status }) => status !== null)?.status;
  if (verdict.kind === "free") return (certainty === "confirmed" && worst) || "free";
  if (certainty === "possible") return verdict.kind === "possibly_held" ? "possibly_held" : "possible";
  return worst ?? (isRevoked ? "revoked" : "held");
}

/** The issue that the raised conditions form; null if there are none. @param active worst first */
function identifyIssue(facts: LockFacts, active: readonly Condition[]): LockIssue | null {
  const raised = active.filter(({ severity }) => severity !== null);
  const [worst] = raised;
  if (worst === undefined) return null;
  const isForceExpireUnfinished = worst.kind === "force_expire_unfinished";
  const severity = raised.some((condition) => condition.severity === "critical") ? "critical" : "warning";
  // An unfinished force-expire sorts first. If the lock is also critical or stuck, the issue takes its kind from that
  // condition, so that it still alerts.
  const alerting = isForceExpireUnfinished
    ? raised.find((each) => each.severity === "critical" || each.status === "stuck")
    : undefined;
  const kind = alerting?.status === "stuck" ? "stuck" : findConditionRow(alerting ?? worst).issue;
  const isOfConnection = worst.kind === "connection_closed";
  const lost = kind === "lost" ? facts.lost : null;
  // These issues are named after what became of the holder, so an earlier warning about the hold does not date them.
  const abandoned =
    kind === "stuck" || kind === "client"
      ? raised.filter((each) => ABANDONED.includes(each.kind) || each.kind === "connection_closed")
      : [];
  return {
    kind,
    severity,
    family: facts.hold.family,
    groupKey: findGroupKey({ kind, severity, isForceExpireUnfinished, isOfConnection }, facts),
    isOfConnection,
    holderState:
      HOLDER_ISSUES.includes(kind) && !isForceExpireUnfinished
        ? summarizeHolder(findHolderState(facts), facts.purpose)
        : null,
    since:
      lost?.noticedAt ??
      (kind === "no_leader" ? facts.vacancy?.last.seenAt : null) ??
      Math.min(...(abandoned.length > 0 ? abandoned : raised).map(({ since }) => since)),
    isAbandoned: abandoned.length > 0,
    followsNodes: raised.every((condition) => findConditionRow(condition).followsNodes === true),
    isForceExpireUnfinished,
    // Some condition is unconfirmed, and each one with the issue's severity is unconfirmed or can follow from a node
    // failure.
    isUnconfirmed:
      raised.every((each) => each.isUnconfirmed || each.severity !== severity || findConditionRow(each).followsNodes) &&
      raised.some((each) => each.isUnconfirmed),
    past: findOccurrence(kind, facts),
    loss: lost && {
      client: lost.client,
      nodes: lost.loss.nodes.filter(({ fate }) => isCause(fate)).map(({ node }) => node),
      until: lost.until,
    },
  };
}

function findOccurrence(kind: LockIssue["kind"], { lost, series }: LockFacts): LockIssue["past"] {
  if (kind === "lost") return lost && !lost.isOpenEnded ? { lastAt: lost.record.seenAt, until: lost.until } : null;
  if (kind === "crash_loop") return series?.crashLoop ?? null;
  return kind === "expiring" ? (series?.lastExpiry ?? null) : null;
}

/** The key that locks with one cause share, and under which they are listed as one issue. */
function findGroupKey(
  {
    kind,
    severity,
    isForceExpireUnfinished,
    isOfConnection,
  }: Pick<LockIssue, "kind" | "severity" | "isForceExpireUnfinished" | "isOfConnection">,
  { hold: { family }, holder, layout, deadlock, verdict, lost, connection }: LockFacts,
): string {
  // A deployment closes many connections, and is one warning.
  if (isOfConnection)
    return `connection\0${severity === "critical" && connection ? identifyConnection(connection) : ""}`;
  if (kind === "lost") return `lost\0${lost?.loss.event ?? lost?.loss.cause}`;
  if (kind === "expiring" || kind === "crash_loop" || kind === "no_leader") return `${kind}\0${family}`;
  if (kind === "two_holders" || kind === "different_masters") return `${kind}\0${family}`;
  if (kind === "deadlock") return `deadlock\0${deadlock?.key}`;
  // A deployment ends many processes of one service, and is one warning.
  if (kind === "client")
    return severity === "critical" ? `client\0${holder?.client.id}` : `service\0${holder?.client.name}`;
  // Holders of one family that hang together have one cause, whatever their process.
  if ((kind === "stuck" || kind === "no_expiry") && !isForceExpireUnfinished) return `${kind}\0${family}\0`;
  // Later holders come and go beside the old keys.
  if (kind === "leftover" && isForceExpireUnfinished) return `unfinished ${kind}\0${family}\0`;
  const named = verdict.fingerprint === null ? null : layout;
  const { holderLabel, unmaskedLabel = holderLabel, holderProcess = unmaskedLabel } = named ?? {};
  // A TTL or a missing key is a matter of the code or the nodes, not of one client.
  const clientId = isForceExpireUnfinished ? holder?.client.id : undefined;
  return `${isForceExpireUnfinished ? "unfinished " : ""}${kind}\0${family}\0${clientId ?? holderProcess ?? ""}`;
}

/** The conditions to show: all except those that the lock's purpose or a manual acquire explains. */
export function listShownConditions({ conditions }: Assessment): readonly Condition[] {
  return conditions.filter(({ explainedBy }) => explainedBy !== "purpose" && explainedBy !== "manual");
}

/** The kinds that `describeEvidence` returns, without making the sentences. */
export function listEvidenceKinds(assessment: Assessment, votes: number): Evidence["kind"][] {
  const kinds: readonly string[] = listShownConditions(assessment).map(({ kind }) =>
    votes > 0 && (kind === "split" || kind === "leftover") ? "minority" : kind === "stated_age" ? "held_long" : kind,
  );
  return kinds.length === 0 ? [] : EVIDENCE_KINDS.filter((kind) => kinds.includes(kind));
}

/** The conditions as sentences with their numbers. */
export function describeEvidence(facts: LockFacts, assessment: Assessment): Evidence[] {
  if (assessment.conditions.length === 0) return [];
  return listShownConditions(assessment)
    .flatMap((condition) => findConditionRow(condition).evidence?.(facts, assessment.conditions) ?? [])
    .sort((a, b) => EVIDENCE_KINDS.indexOf(a.kind) - EVIDENCE_KINDS.indexOf(b.kind));
}
