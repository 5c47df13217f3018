// The conditions of a holder that is absent, has stopped renewing, or has written a removed token again. `facts.holder`
// is a client of this project's engine, which reports its status. For other libraries, a trace may find
// `facts.connection`.
//
// In each row, `detect` returns whether the condition applies, or in how many milliseconds it will (0 or less: now).
// `explainedBy` lists the circumstances that account for it, and `hasUnexplained` finds a condition without any of
// them. A rating with `status: null` leaves the lock's status to its other conditions. `worsensIn` answers as
// `detect` does, but about a worse rating, so that the lock is assessed again at that time.

import { formatDuration, readableKey } from "@/lib/contract";
import { ABSENT_MS } from "../../../observe/clients/directory";
import {
  type DetectedConditions,
  findRaised,
  hasUnexplained,
  isHeld,
  type LockFacts,
  measureTimeLeft,
  type Rating,
} from "../facts";
import { detectLongPause, detectStoppedRenewal } from "../holder-state";
import { describeSearch, describeWorkRemoval, listHolderSteps, toSearch } from "../holder-steps";
import { RECHECK_MS_MIN } from "../limits";
import { nameHolder } from "../phrases";
import { forceExpire, investigate } from "../plan";
import type { ConditionRow } from "./row";
import { BLOCKING_MS, CLEARS_SOON_MS, detectHeldFor, HOLDER_ABSENT, rateStuck } from "./stuck";

/** How long a holder must be disconnected before a force-expire is advised. A running client reconnects much sooner. */
const GONE_MS = 10_000;
/** The delay before a closed connection is a condition. A holder that reconnects often releases or renews within it. */
const CLOSED_MS = 3000;
/** Without a baseline or a rule, a hold whose connection closed counts as overdue at this age. */
const CLOSED_OVERDUE_MS = 5 * 60_000;
const MAY_STILL_WORK = "A disconnected process may still be working.";

export const TOKEN_RETURNED: ConditionRow = {
  kind: "token_returned",
  summary: "An operator revoked or force-expired the lock, but the same token holds it again.",
  detect: (facts) => facts.hasReturned && isHeld(facts),
  rating: { status: "stuck", severity: "critical" },
  issue: "stuck",
  evidence: () => ({
    kind: "token_returned",
    text: "An operator took this token away, and it holds the lock again.",
    numbers: {},
  }),
  advice: (facts) =>
    investigate(
      "Either the holder writes its key back, so that a revoke or force-expire does not last, or a new job uses the same value.",
      describeSearch(facts),
      { check: "the holder's log shows that it still runs the old job", isStrict: true, action: "stop that process" },
      describeWorkRemoval(facts),
    ),
};

export const HOLDER_DISCONNECTED: ConditionRow = {
  kind: "holder_disconnected",
  summary: `The holder is an engine client that has been disconnected for ${formatDuration(ABSENT_MS)}.`,
  detect: (facts) => detectAbsence(facts, "disconnected"),
  explainedBy: ["outage"],
  rating: rateStuck,
  issue: "client",
  evidence: ({ holder }) => ({
    kind: "holder_disconnected",
    text: "The holder is disconnected. It may have exited, or be partitioned and still working.",
    numbers: { forMs: Math.round(holder?.statusForMs ?? 0) },
  }),
  advice: (facts, found) =>
    hasUnexplained(found, "queue_stalled") && (facts.holder?.statusForMs ?? 0) >= GONE_MS
      ? {
          fact: "The holder is disconnected and others wait.",
          ...forceExpire(MAY_STILL_WORK, ...listHolderSteps(facts)),
        }
      : { fact: "The holder is disconnected.", ...investigate(MAY_STILL_WORK, ...listHolderSteps(facts)) },
};

export const HOLDER_UNRESPONSIVE: ConditionRow = {
  kind: "holder_unresponsive",
  summary: `The holder is an engine client that is connected, but has been unresponsive for ${formatDuration(ABSENT_MS)}.`,
  detect: (facts) => detectAbsence(facts, "unresponsive"),
  explainedBy: ["outage"],
  rating: rateStuck,
  issue: "client",
  evidence: ({ holder }) => ({
    kind: "holder_unresponsive",
    text: "The holder is connected but does not respond. It may be paused, busy or partitioned.",
    numbers: { forMs: Math.round(holder?.statusForMs ?? 0) },
  }),
  advice: (facts) => ({
    fact: "The holder does not respond.",
    ...investigate(
      "It may resume at any time.",
      toSearch(`Check whether ${nameHolder(facts)} is paused, busy or partitioned.`),
      { check: "the holder cannot be resumed and makes no progress", isStrict: true, action: "stop it" },
      describeWorkRemoval(facts),
    ),
  }),
};

export const CONNECTION_CLOSED: ConditionRow = {
  kind: "connection_closed",
  summary:
    "A trace identified the holder's connection, and that connection has closed unexpectedly. This can be critical: see [Closed connections](#closed-connections).",
  detect(facts) {
    const { status, cause, closedAt } = facts.connection ?? {};
    if (status !== "closed" || cause !== "unexpected" || !isHeld(facts)) return false;
    const closedMs = facts.now - (closedAt ?? facts.now);
    // The last `unreadMs` do not count: a change from that time is still unread, and may be a release.
    return closedMs - facts.unreadMs >= CLOSED_MS || Math.max(RECHECK_MS_MIN, CLOSED_MS - closedMs);
  },
  worsensIn: detectOverdueWithoutBaseline,
  explainedBy: ["outage"],
  rating: rateClosedConnection,
  issue: "stuck",
  evidence: ({ connection, now, refusals }) => ({
    kind: "connection_closed",
    text: "Its holder's connection closed while it was in use.",
    numbers: {
      forMs: Math.round(now - (connection?.closedAt ?? now)),
      othersFromHost: connection?.othersFromHost ?? 0,
      refusals: refusals?.count ?? 0,
    },
  }),
  advice: (facts) => ({
    fact: "The holder's connection closed.",
    ...forceExpire("It may still be working: pools and proxies close connections too.", ...listHolderSteps(facts)),
  }),
};

export const STOPPED_RENEWING: ConditionRow = {
  kind: "stopped_renewing",
  summary:
    "The lock is normally renewed at regular intervals, and a renewal is late. This can be critical: see [Absent holders](#absent-holders).",
  detect: detectStoppedRenewal,
  worsensIn: detectLongPause,
  explainedBy: ["outage"],
  rating: (facts, found) =>
    facts.waiting?.count || facts.trace?.isBlocking || detectLongPause(facts) === true
      ? rateStuck(facts, found)
      : { status: "stuck", severity: "warning" },
  issue: "stuck",
  evidence({ hold: { unrenewed, renewals } }) {
    if (unrenewed === null) return null;
    const { name, everyMs, limitMs, forMs } = unrenewed;
    const reference = name === null ? "Previous interval" : `Usual interval of ${readableKey(name)}`;
    const text = `Not renewed for over ${formatDuration(limitMs)}. ${reference}: up to ${formatDuration(everyMs)}.`;
    return { kind: "stopped_renewing", text, numbers: { forMs, limitMs, everyMs, renewals } };
  },
  advice: (facts) => ({
    fact: "Renewals have stopped.",
    ...investigate(
      "The holder may have exited, or be paused or partitioned and still working.",
      ...listHolderSteps(facts),
    ),
  }),
};

/**
 * Detects an age of `CLOSED_OVERDUE_MS` in a hold whose normal length is unknown. That length is known from a rule
 * (`expected`) or from a baseline (`usual.normal`). A tentative baseline, which comes from other names of the family,
 * does not count.
 */
function detectOverdueWithoutBaseline(facts: LockFacts): boolean | number {
  const { expected, usual } = facts.hold;
  const isKnown = expected !== undefined || (usual.normal !== null && !usual.isTentative);
  return !isKnown && detectHeldFor(facts, CLOSED_OVERDUE_MS);
}

/**
 * Rates a closed connection. Pools and proxies close the connections of healthy holders too, so the lock is stuck and
 * critical only once all of these are true:
 *
 * 1. Since the close, clients have waited or been refused for `BLOCKING_MS`.
 * 2. A second sign points to a dead holder: the hold is overdue, or its renewals have stopped.
 * 3. More than `CLEARS_SOON_MS` remain. Otherwise the lock expires before anyone could act.
 *
 * The condition then stays critical for this hold as long as it applies. Until then it is a warning, and the lock is
 * `suspect` unless `stopped_renewing`, `held_long` or `queue_stalled` decides its status.
 */
function rateClosedConnection(facts: LockFacts, found: DetectedConditions): Rating {
  const { now, connection, waiting, refusals, previous } = facts;
  const closedAt = connection?.closedAt ?? now;
  // Only the time after the close counts, both for waiters and for the period from the first refusal to the last.
  const waitedMs = Math.min(now - closedAt, waiting?.count ? waiting.longestMs : 0);
  const refusedFrom = Math.max(closedAt, refusals?.firstAfterCloseAt ?? now);
  const isBlocking = Math.max(waitedMs, (refusals?.lastAt ?? refusedFrom) - refusedFrom) >= BLOCKING_MS;
  const wasCritical = previous?.conditions.some(
    ({ kind, severity }) => kind === "connection_closed" && severity === "critical",
  );
  // `held_long` counts unless it rests on a tentative baseline. Without a known normal length, a fixed age applies.
  const isOverdue =
    (hasUnexplained(found, "held_long") && (facts.hold.expected !== undefined || !facts.hold.usual.isTentative)) ||
    detectOverdueWithoutBaseline(facts) === true;
  const hasSecondSign = isOverdue || hasUnexplained(found, "stopped_renewing");
  if (wasCritical || (isBlocking && hasSecondSign && measureTimeLeft(facts) > CLEARS_SOON_MS))
    return { status: "stuck", severity: "critical" };
  return {
    status: hasUnexplained(found, "stopped_renewing", "held_long", "queue_stalled") ? null : "suspect",
    severity: "warning",
  };
}

/**
 * The milliseconds until the holder has had this status for `ABSENT_MS`; false if it has another status, or the lock is
 * not held.
 */
function detectAbsence(facts: LockFacts, status: "disconnected" | "unresponsive"): false | number {
  if (!isHeld(facts) || facts.holder?.client.status !== status) return false;
  // If the last assessment already raised either kind of absence, the condition applies at once. A holder that did not
  // respond and then disconnects has been absent all along.
  return HOLDER_ABSENT.some((kind) => findRaised(facts, kind)) ? 0 : ABSENT_MS - facts.holder.statusForMs;
}
