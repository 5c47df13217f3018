// The table of conditions. Everything that the console says about a lock follows from the rows that apply to it.

import {
  atLeast,
  describeClient,
  type Evidence,
  formatDuration,
  type HoldRecord,
  type IssueKind,
  PURPOSES,
  readableKey,
  STALLED_JOB_CURE,
} from "@/lib/contract";
import { quorumOf } from "@/lib/engine/core";
import { ANNOUNCED_MS_MAX } from "../../holds/age-limits";
import { hasBlocked } from "../../holds/baselines/expectations";
import { BLOCKING_STUCK_MS } from "../../holds/baselines/hold-limits";
import { describeLoss, LOSS_WORDS, nameFormerHolder } from "../../holds/loss-words";
import { measureHolderValidityMs } from "../../holds/validity";
import { ABSENT_MS } from "../../observe/clients/directory";
import { describeRivals, ONE_LIST, SHORTENED_TTL } from "../incidents/report";
import {
  type ConditionKind,
  type Explanation,
  type Found,
  has,
  isHeld,
  type LockFacts,
  measureTimeLeft,
  measureValueAgeMs,
  type Rating,
} from "./facts";
import { detectLongPause, detectStoppedRenewal, findHolderState } from "./holder-state";
import { describeExitCheck, describeSearch, listHolderSteps } from "./holder-steps";
import {
  findBaseline,
  findHoldLimitMs,
  findStuckLimitMs,
  hasBaseline,
  hasLongTtl,
  isOverYear,
  UNEVEN_MS,
  UNPROVEN_MS,
} from "./limits";
import { adviseOnDeadlock, adviseOnTraffic, describeDeadlockDoubt, nameDeadlocked, ONE_OR_MANY } from "./owner-advice";
import {
  adviseOnNodes,
  CHECK_UNIT,
  describeRemoval,
  forceExpire,
  hasLastingKey,
  investigate,
  nameHolder,
  none,
  restate,
  type SafeAdvice,
  workStopped,
} from "./phrases";
import { detectStatedAge, measureStatedAgeMs } from "./stated-age";

/** A running client reconnects well within this time. */
const GONE_MS = 10_000;
/** A holder that has reconnected often releases or renews within this time. */
const CLOSED_MS = 3000;
/** Waiting behind one holder is a warning after this time, or after the second if the holder is already overdue or absent. */
const BLOCKING_MS = 20_000;
const BLOCKING_WHEN_OVERDUE_MS = 2000;
/** A lock that nobody renews clears before anyone could act on an alert if it expires within this time. */
const CLEARS_SOON_MS = 30_000;
/** An abandoned lock with more time left is critical even without known waiters. */
const CLEARS_LATE_MS = 10 * 60_000;
/** Without a baseline or a rule, a hold whose connection closed counts as overdue at this age. */
const CLOSED_OVERDUE_MS = 5 * 60_000;
/** An extension reaches one node after another, so expiries must differ for this long. */
const UNEVEN_LASTS_MS = 1000;
/** An unidentified holder without a known hold time is suspect after this many renewals and this time. */
const ENDLESS_RENEWALS = 10;
const ENDLESS_MS = 5 * 60_000;
/** Some clients set the TTL with a second command, which gets this long to arrive. */
const SECOND_COMMAND_MS = 5000;
/** A standby takes over within the first time, and a deployment ends within the second. */
const NO_LEADER_MS = 60_000;
const NO_LEADER_LONG_MS = 15 * 60_000;
/** A smaller jump of the TTL is common where a holder extends once for a long job. */
const SUSPECT_JUMP_FACTOR = 50;

export interface ConditionRow {
  readonly kind: ConditionKind;
  /** When it applies, and what a computed rating depends on, for docs/conditions.md. */
  readonly summary: string;
  /** Whether it applies; or in how many milliseconds it will if nothing changes, with 0 or less for now. */
  detect(facts: LockFacts, found: Found): boolean | number;
  /** As `detect`, for a rating that gets worse with time. */
  worsensIn?(facts: LockFacts): boolean | number;
  readonly explainedBy?: readonly Exclude<Explanation, "purpose">[];
  readonly rating: Rating | ((facts: LockFacts, found: Found) => Rating);
  readonly issue: IssueKind;
  /** A node failure can cause it. */
  readonly followsNodes?: true;
  /** It is about earlier holds, so it also applies while the lock is free. */
  readonly isOfSeries?: true;
  evidence?(facts: LockFacts, found: Found): Evidence | null;
  /** Without running times or counts, so that it also fits a group of locks and stays true in a notification. */
  advice(facts: LockFacts, found: Found): SafeAdvice;
}

const MAY_STILL_WORK = "A disconnected process may still be working.";
const FIND_DUPLICATE = "Look in the queue for a duplicate of the job, and remove it if the job must not run twice.";

const HOLDER_ABSENT: readonly ConditionKind[] = ["holder_disconnected", "holder_unresponsive"];
export const ABANDONED: readonly ConditionKind[] = [...HOLDER_ABSENT, "stopped_renewing"];

const LEADER_ENDS: Readonly<Record<NonNullable<HoldRecord["end"]>, string>> = {
  released: "was released",
  expired: "expired",
  force_expired: "was force-expired",
  revoked: "was revoked",
  lost: "was lost",
  unknown: "ended while unobserved",
};

/** Worst first. */
export const CONDITIONS: readonly ConditionRow[] = [
  {
    kind: "force_expire_unfinished",
    summary: "A force-expired token remains on some nodes.",
    detect: (facts) => facts.isForceExpireUnfinished && facts.areRulesLoaded && hasLastingKey(facts),
    rating: { status: null, severity: "warning" },
    issue: "leftover",
    advice: (facts) =>
      forceExpire(
        "An operator already force-expired this token, but some nodes still have it and cannot grant the lock. Force-expire it again to delete the remaining keys.",
        workStopped(nameHolder(facts)),
      ),
  },
  {
    kind: "two_holders",
    summary: "Two clients seem to hold the lock on different masters. It is critical if both report it.",
    isOfSeries: true,
    detect: ({ rivals }) => rivals != null,
    rating: ({ rivals }) => ({ status: null, severity: rivals?.second.client ? "critical" : "warning" }),
    issue: "two_holders",
    evidence: ({ rivals }) => (rivals ? { kind: "two_holders", text: describeRivals(rivals), numbers: {} } : null),
    advice: ({ purpose }) =>
      investigate(
        "",
        purpose === "unique"
          ? FIND_DUPLICATE
          : "Check whether two processes are doing the same work. If so, stop one. Removing a key does not stop its holder.",
        ONE_LIST,
      ),
  },
  {
    kind: "token_returned",
    summary: "A revoked or force-expired token was written again.",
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
        "Stop that process only if its log shows that it still runs the old job.",
        describeRemoval(facts),
      ),
  },
  {
    kind: "no_expiry",
    summary:
      "A key has no TTL. It is critical if one is expected, as on several masters or in a family that always had one. Otherwise the lock is judged by its age.",
    detect: ({ verdict }) => verdict.noExpiry,
    worsensIn: detectMissingTtl,
    rating: rateNoExpiry,
    issue: "no_expiry",
    evidence({ nodes, nodeCount }) {
      const endless = nodes().flatMap(({ node, type, remainingMs }) =>
        type !== null && remainingMs === null ? node : [],
      );
      const text = `No TTL on ${endless.join(", ")}: the key never expires.`;
      return { kind: "no_expiry", text, numbers: { nodes: endless.length, of: nodeCount } };
    },
    advice: (facts) =>
      facts.isRevoked
        ? forceExpire(
            "The lock was revoked and has no TTL, so it blocks every client until it is force-expired.",
            workStopped("the old holder"),
          )
        : (adviseOnMinority(facts) ??
          investigate(
            PURPOSES[facts.purpose].firstStep !== null ? "" : "The key has no TTL, so it stays if its holder dies.",
            ...listHolderSteps(facts),
          )),
  },
  {
    kind: "lost",
    summary:
      "A holder's keys are gone, and it may still rely on the lock. It is critical if its client still claims it while others can acquire it.",
    isOfSeries: true,
    detect: ({ lost }) => lost !== null,
    rating: (facts) => ({
      status: isHeld(facts) ? null : "lost",
      severity: facts.lost?.claimedUntil == null || isKeptOut(facts) ? "warning" : "critical",
    }),
    issue: "lost",
    evidence({ lost }) {
      if (lost === null) return null;
      const holder = nameFormerHolder(lost.record) ?? "Its holder at that time";
      const belief = lost.claimedUntil === null ? "may still rely on the lock" : "still reports the lock as its own";
      return { kind: "lost", text: `${describeLoss(lost.loss)} ${holder} ${belief}.`, numbers: {} };
    },
    advice: (facts) =>
      investigate(
        `The lock was lost before its holder was seen to release it. ${describeRisk(facts)}`,
        facts.purpose === "unique"
          ? FIND_DUPLICATE
          : "Check whether the first holder is still working, and stop it if the work must not run twice.",
        LOSS_WORDS[facts.lost?.loss.cause ?? "deleted"].cure,
      ),
  },
  {
    kind: "different_masters",
    summary:
      "Clients of one family report [lists of masters](maintenance.md#change-the-list-of-masters) whose quorums need not intersect.",
    isOfSeries: true,
    detect: ({ listConflict }) => listConflict != null,
    rating: { status: null, severity: "warning" },
    issue: "different_masters",
    evidence({ listConflict, hold }) {
      if (!listConflict) return null;
      const { clients, counts, shared } = listConflict;
      const text = `The masters of ${describeClient(clients[0])} and ${describeClient(clients[1])} differ: they list ${counts[0]} and ${counts[1]}, with at most ${shared} in common. Both use ${readableKey(hold.family)}, and each can get a quorum without the other.`;
      return { kind: "different_masters", text, numbers: { shared } };
    },
    advice: () => investigate("Two clients can hold one of these locks at the same time.", ONE_LIST),
  },
  {
    kind: "split",
    summary: "No token has a quorum, and the keys of several block the lock.",
    detect: ({ verdict }) => verdict.kind === "split" && verdict.freeFromMs !== 0,
    rating: { status: "split", severity: "warning" },
    issue: "split",
    evidence: describeMinority,
    advice: (facts) => adviseOnMinority(facts) ?? adviseOnNodes(facts),
  },
  {
    kind: "leftover",
    summary: "Keys remain on a minority. A warning if they block other clients.",
    detect: ({ verdict }, found) => (verdict.kind === "leftover" || verdict.kind === "split") && !has(found, "split"),
    rating: ({ verdict }) => ({ status: "leftover", severity: verdict.freeFromMs === 0 ? null : "warning" }),
    issue: "leftover",
    followsNodes: true,
    evidence: describeMinority,
    advice(facts) {
      if (facts.verdict.freeFromMs !== 0 || facts.isMinorityInUse)
        return adviseOnMinority(facts) ?? adviseOnNodes(facts);
      const effect = hasLastingKey(facts)
        ? "The remaining keys block no client now. Until they expire, their nodes cannot grant this lock, so it tolerates fewer node failures."
        : "The remaining keys block no client and will expire.";
      const isUnknown = measureHolderValidityMs(facts) === null;
      const doubt =
        " It is not known whether the token was released: if other nodes lost it, its holder may still be working.";
      return none(isUnknown ? effect + doubt : effect);
    },
  },
  {
    kind: "crash_loop",
    summary: "Three holders died within 15 minutes, each within five of its start. Critical if anyone waited.",
    isOfSeries: true,
    detect: ({ series }) => series?.crashLoop != null,
    rating: ({ series }, found) => ({
      status: has(found, ...ABANDONED, "held_long", "queue_stalled") ? null : "crash_loop",
      severity: series?.crashLoop?.hadWaiters ? "critical" : "warning",
    }),
    issue: "crash_loop",
    evidence({ series }) {
      const { crashes = 0, client = null } = series?.crashLoop ?? {};
      const text = `${crashes} holders disconnected without a release, each within five minutes of its start.${client ? ` The last was ${describeClient(client)}.` : ""}`;
      return { kind: "crash_loop", text, numbers: { crashes } };
    },
    advice: () =>
      restate(
        "The holders of this lock keep dying soon after they start, or finish without a release.",
        investigate(
          "",
          "Find out why from their logs and exit codes. Removing the lock only helps until the next crash.",
        ),
      ),
  },
  {
    kind: "no_leader",
    summary: `A leader's lock stays free. It is critical ${formatDuration(NO_LEADER_LONG_MS)} after its last hold, unless that was seen to be released.`,
    isOfSeries: true,
    detect: (facts) => rateVacancy(facts) !== null,
    rating: (facts) => ({ status: "no_leader", severity: rateVacancy(facts) }),
    issue: "no_leader",
    evidence({ vacancy }) {
      const { last, freeMs = 0 } = vacancy ?? {};
      const impact = last?.layoutPurpose === "leader" ? "No scheduler is running" : "No leader is running";
      const end = LEADER_ENDS[last?.end ?? "unknown"];
      const text = `${impact}: no process was seen to take this lock since it ${end}.`;
      return { kind: "no_leader", text, numbers: { freeMs: Math.round(freeMs) } };
    },
    advice: () =>
      investigate(
        "",
        "Start the process that should hold this lock, unless it is running. If it is, restart it only if its log shows no progress: it may use another key or server now.",
        { text: "If it was stopped on purpose, say so on the lock's page.", buttons: ["stopped"] },
      ),
  },
  {
    kind: "holder_disconnected",
    summary: `The holder has been disconnected for ${formatDuration(ABSENT_MS)}.`,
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
      has(found, "queue_stalled") && (facts.holder?.statusForMs ?? 0) >= GONE_MS
        ? restate("The holder is disconnected and others wait.", forceExpire(MAY_STILL_WORK, describeExitCheck(facts)))
        : restate("The holder is disconnected.", investigate(MAY_STILL_WORK, ...listHolderSteps(facts))),
  },
  {
    kind: "holder_unresponsive",
    summary: `The holder has been unresponsive for ${formatDuration(ABSENT_MS)}.`,
    detect: (facts) => detectAbsence(facts, "unresponsive"),
    explainedBy: ["outage"],
    rating: rateStuck,
    issue: "client",
    evidence: ({ holder }) => ({
      kind: "holder_unresponsive",
      text: "The holder is connected but does not respond. It may be paused, busy or partitioned.",
      numbers: { forMs: Math.round(holder?.statusForMs ?? 0) },
    }),
    advice: (facts) =>
      restate(
        "The holder does not respond.",
        investigate(
          "It may resume at any time.",
          `Check whether ${nameHolder(facts)} is paused, busy or partitioned. Stop it only if it cannot be resumed and makes no progress.`,
          describeRemoval(facts),
        ),
      ),
  },
  {
    kind: "connection_closed",
    summary: `The holder's connection [closed unexpectedly](stuck-locks.md). It is critical once clients have then waited or been refused for ${formatDuration(BLOCKING_MS)}, over ${formatDuration(CLEARS_SOON_MS)} remain, and the holder has missed a renewal or is overdue (after ${formatDuration(CLOSED_OVERDUE_MS)} without a baseline).`,
    detect(facts) {
      const { status, cause, closedAt } = facts.connection ?? {};
      if (status !== "closed" || cause !== "unexpected" || !isHeld(facts)) return false;
      const closedMs = facts.now - (closedAt ?? facts.now);
      return closedMs - facts.unreadMs >= CLOSED_MS || Math.max(UNPROVEN_MS, CLOSED_MS - closedMs);
    },
    worsensIn: detectOverdueWithoutBaseline,
    explainedBy: ["outage"],
    rating: rateClosedConnection,
    issue: "stuck",
    evidence: ({ connection, now, refusals }) => ({
      kind: "connection_closed",
      text: "Its holder disconnected while the connection was in use.",
      numbers: {
        forMs: Math.round(now - (connection?.closedAt ?? now)),
        othersFromHost: connection?.othersFromHost ?? 0,
        refusals: refusals?.count ?? 0,
      },
    }),
    advice: (facts) =>
      restate(
        "The holder is disconnected.",
        forceExpire("It may still be working: pools and proxies close connections too.", describeExitCheck(facts)),
      ),
  },
  {
    kind: "deadlock",
    summary:
      "Responsive clients have waited for each other's locks for 5s, or in doubtful cases five minutes. Redisson's threads need 45s and a trace.",
    detect: ({ deadlock }) => deadlock !== null,
    explainedBy: ["outage"],
    rating: { status: "stuck", severity: "critical" },
    issue: "deadlock",
    evidence: ({ deadlock }) =>
      deadlock && {
        kind: "deadlock",
        text: `Possible deadlock: ${nameDeadlocked(deadlock)} have waited for each other's locks for longer than the ${formatDuration(deadlock.limitMs)} threshold. ${describeDeadlockDoubt(deadlock)}`,
        numbers: { clients: deadlock.clients, limitMs: deadlock.limitMs },
      },
    advice: adviseOnDeadlock,
  },
  {
    kind: "stopped_renewing",
    summary: "A regular renewal is late. It can become critical once clients wait or a third of the TTL has passed.",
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
    advice: (facts) =>
      restate(
        "Renewals have stopped.",
        investigate(
          "The holder may have exited, or be paused or partitioned and still working.",
          ...listHolderSteps(facts),
        ),
      ),
  },
  {
    kind: "held_long",
    summary:
      "It is held for longer than [expected](concepts.md#families-and-expectations). It is critical with a rule, waiters or an extreme length.",
    detect: detectOverdue,
    worsensIn: (facts) => detectHeldFor(facts, findStuckLimitMs(facts.hold)),
    explainedBy: ["outage", "manual"],
    rating: (facts, found) =>
      isOverdueStuck(facts)
        ? rateStuck(facts, found)
        : { status: has(found, "queue_stalled", "clients_refused") ? null : "suspect", severity: "warning" },
    issue: "stuck",
    evidence(facts) {
      const { text, numbers } = describeOverdue(facts);
      const { impact } = PURPOSES[facts.purpose];
      return {
        kind: "held_long",
        text: [impact ?? [], text, facts.hold.certainSince === undefined ? [] : ONE_OR_MANY].flat().join(" "),
        numbers: { heldMs: Math.round(facts.heldMs ?? 0), ...numbers },
      };
    },
    advice: adviseOnSlowHolder,
  },
  {
    kind: "queue_stalled",
    summary: `Clients have waited behind one holder for ${formatDuration(BLOCKING_MS)} and longer than 99% of the normal holds. Without a baseline, it can become critical after ${formatDuration(BLOCKING_STUCK_MS)}.`,
    detect: (facts, found) => facts.waiting !== null && facts.waiting.longestMs >= findWaitLimitMs(facts, found),
    explainedBy: ["outage"],
    rating(facts, found) {
      if (has(found, ...ABANDONED) || (has(found, "held_long") && isOverdueStuck(facts)))
        return rateStuck(facts, found);
      const isAnnounced =
        !facts.verdict.noExpiry &&
        !facts.refusals?.extendsTtl &&
        facts.hold.renewals === 0 &&
        (facts.holder?.heldMs ?? facts.heldMs ?? 0) < ANNOUNCED_MS_MAX;
      const isExpected = isCompared(facts)
        ? !(facts.hold.usual.isTentative && has(found, "held_long"))
        : followsLeader(facts);
      const isStuck = !isAnnounced && !isExpected && measureHarmfulWaitMs(facts) >= BLOCKING_STUCK_MS;
      return isStuck ? { status: "stuck", severity: "critical" } : { status: "blocking", severity: "warning" };
    },
    issue: "stuck",
    evidence(facts, found) {
      const { count = 0, longestMs = 0 } = facts.waiting ?? {};
      const doubt = facts.hold.certainSince === undefined || has(found, "held_long") ? "" : ` ${ONE_OR_MANY}`;
      const text = `${count} waiting for ${atLeast(formatDuration(longestMs))} behind this holder.${doubt}`;
      const numbers = { waiters: count, stalledMs: longestMs, limitMs: findWaitLimitMs(facts, found) };
      return { kind: "queue_stalled", text, numbers };
    },
    advice: (facts) => restate("Others are waiting, and the queue is not moving.", adviseOnHolder(facts)),
  },
  {
    kind: "clients_refused",
    summary: "Clients were refused throughout a trace.",
    detect: (facts, found) =>
      facts.trace?.isBlocking === true &&
      facts.heldMs !== null &&
      (!isCompared(facts) || facts.heldMs >= findWaitLimitMs(facts, found)),
    explainedBy: ["outage"],
    rating: { status: "blocking", severity: "warning" },
    issue: "stuck",
    evidence({ trace }) {
      const { waiters = 0, waitedMs = 0, durationMs = 0 } = trace ?? {};
      const text = `${waiters === 1 ? "1 connection" : `${waiters} connections`} kept failing to take this lock during a trace of ${formatDuration(durationMs)}.`;
      return { kind: "clients_refused", text, numbers: { waiters, waitedMs, durationMs } };
    },
    advice: (facts) =>
      investigate(
        `Clients were refused during a trace.${facts.hold.renewals === 0 ? " Unless the key is meant to refuse duplicates, its" : " The"} holder may be slow, hung or gone.`,
        ...listHolderSteps(facts),
      ),
  },
  {
    kind: "stated_age",
    summary:
      "The console missed the start of the hold, and [its value states](libraries.md#locks-from-before-the-consoles-start) an age that is longer than expected. Its evidence has the kind `held_long`.",
    detect: (facts, found) => !found.some(({ kind }) => kind === "held_long") && detectStatedAge(facts),
    explainedBy: ["outage", "manual"],
    rating: { status: "suspect", severity: "warning" },
    issue: "stuck",
    evidence: (facts) => ({
      kind: "held_long",
      text: "Held longer than expected, according to the time in its value.",
      numbers: { heldMs: Math.round(facts.heldMs ?? 0), statedMs: Math.round(measureStatedAgeMs(facts) ?? 0) },
    }),
    advice: adviseOnSlowHolder,
  },
  {
    kind: "accessed",
    summary: "Some client keeps accessing the key, and no hold time is known. It may only be reading.",
    detect: ({ isAccessed, waiting, trace, hold }) =>
      isAccessed && !waiting?.count && !trace?.isBlocking && !hasBaseline(hold),
    explainedBy: ["outage"],
    rating: { status: "suspect", severity: "warning" },
    issue: "stuck",
    evidence: () => ({
      kind: "accessed",
      text: "Another client keeps accessing this key. It may be waiting for the lock, or only reading it.",
      numbers: {},
    }),
    advice: () =>
      investigate("This is only a hint that a client is blocked.", {
        text: "Trace the lock (admin role) to see which connections try, or look for failed acquires in your application's logs.",
        buttons: ["trace"],
      }),
  },
  {
    kind: "renewed_long",
    summary: `An unidentified holder has renewed it ${ENDLESS_RENEWALS} times and for ${formatDuration(ENDLESS_MS)}, and no hold time is known.`,
    detect: (facts) =>
      facts.holder === null &&
      facts.hold.renewals >= ENDLESS_RENEWALS &&
      !hasBaseline(facts.hold) &&
      detectHeldFor(facts, ENDLESS_MS),
    explainedBy: ["outage"],
    rating: { status: "suspect", severity: "warning" },
    issue: "stuck",
    evidence: ({ heldMs, hold: { renewals, ttlJump } }) => ({
      kind: "renewed_long",
      text: ttlJump
        ? `Held for over ${formatDuration(ENDLESS_MS)}.`
        : `Renewed for over ${formatDuration(ENDLESS_MS)}. A hung job keeps renewing, and so does a leader.`,
      numbers: { heldMs: Math.round(heldMs ?? 0), renewals },
    }),
    advice: (facts) => restate("The lock has been renewed for minutes.", adviseOnHolder(facts)),
  },
  {
    kind: "long_expiry",
    summary: "The TTL is ten times the typical one, or over a year. It is at most a warning.",
    detect(facts, found) {
      if (lastsOverYear(facts)) return true;
      if (facts.heldMs === null || (facts.purpose === "leader" && !has(found, ...ABANDONED))) return false;
      const { ttlJump } = facts.hold;
      if (ttlJump === undefined || facts.certainty !== "confirmed") return hasLongTtl(facts.hold);
      return found.length > 0 || ttlJump.toMs >= SUSPECT_JUMP_FACTOR * ttlJump.fromMs;
    },
    rating: (facts) =>
      lastsOverYear(facts) || hasLongTtl(facts.hold)
        ? { status: "expiry", severity: "warning" }
        : { status: null, severity: null },
    issue: "expiry",
    evidence(facts): Evidence | null {
      const { fullMs, length, ttlJump } = facts.hold;
      if (ttlJump) return { kind: "long_expiry", text: describeJump(facts, ttlJump), numbers: { ...ttlJump } };
      if (lastsOverYear(facts))
        return { kind: "long_expiry", text: CHECK_UNIT, numbers: fullMs === null ? {} : { fullMs } };
      if (fullMs === null || length === null) return null;
      const text = `Its TTL is ${formatDuration(fullMs)}, normally ${length.isLowerBound ? "at least " : ""}${formatDuration(length.ms)} for ${readableKey(length.name)}.`;
      return { kind: "long_expiry", text, numbers: { fullMs, usualMs: length.ms, locks: length.locks } };
    },
    advice: (facts) =>
      lastsOverYear(facts)
        ? investigate(
            "With a TTL of over a year, the lock stays if its holder dies.",
            "Check the unit of the TTL in the client's code. The holder may still be working.",
            describeRemoval(facts, "Only if its work has stopped"),
          )
        : restate(
            "The TTL is unusually long.",
            investigate(
              "A long TTL says nothing about the holder.",
              "Check whether a long job or a time slot needs it.",
              describeRemoval(facts, "If not, and its holder has exited"),
            ),
          ),
  },
  {
    kind: "above_max_ttl",
    summary: "The TTL exceeds a configured `REDLOCK_MAX_TTL_MS`. A warning while it blocks clients.",
    detect: ({ maxTtlMs, hold: { fullMs } }) => maxTtlMs !== null && fullMs !== null && fullMs > maxTtlMs,
    rating: ({ verdict }) => ({ status: "expiry", severity: verdict.freeFromMs === 0 ? null : "warning" }),
    issue: "expiry",
    evidence({ maxTtlMs, hold: { fullMs } }) {
      if (fullMs === null || maxTtlMs === null) return null;
      const text = `TTL ${formatDuration(fullMs)} exceeds REDLOCK_MAX_TTL_MS (${formatDuration(maxTtlMs)}): the restart quarantine does not cover it.`;
      return { kind: "above_max_ttl", text, numbers: { fullMs, maxTtlMs } };
    },
    advice: () =>
      restate(
        "The TTL exceeds REDLOCK_MAX_TTL_MS.",
        investigate(
          "",
          "Raise the setting. Lower the client's TTL only if its work always ends or renews within the shorter one.",
        ),
      ),
  },
  {
    kind: "expiring",
    summary: "Holds repeatedly expire without a release. It is critical if two holders overlapped.",
    isOfSeries: true,
    detect: ({ series }) => series?.expiries != null,
    rating: ({ series }) => ({ status: "expiring", severity: series?.expiries?.hasOverlap ? "critical" : "warning" }),
    issue: "expiring",
    evidence({ series, resource }): Evidence | null {
      if (series?.expiries == null) return null;
      const { name, expired, holds, releasedLate, ttlMs, hasOverlap, reruns } = series.expiries;
      if (reruns !== undefined) {
        const text = `Jobs of ${readableKey(name)} stalled and were locked again at ${reruns} separate times within an hour.`;
        return { kind: "expiring", text, numbers: { expired, holds, releasedLate, reruns } };
      }
      const text = [
        `${expired} of the last ${holds} holds${name === resource ? "" : ` of ${readableKey(name)}`} expired without a release.`,
        ttlMs === null || series.hasShortenedTtl ? [] : `TTL ${formatDuration(ttlMs)}.`,
        releasedLate === 0
          ? []
          : `In ${releasedLate} of them the holder ${series.hasShortenedTtl ? "sent its release afterward" : "was still working"}.`,
        hasOverlap ? "Another client acquired the lock meanwhile." : [],
      ];
      return { kind: "expiring", text: text.flat().join(" "), numbers: { expired, holds, releasedLate } };
    },
    advice({ series }) {
      const { reruns, releasedLate, hasOverlap } = series?.expiries ?? {};
      if (reruns) return investigate("", STALLED_JOB_CURE);
      if (series?.hasShortenedTtl && !hasOverlap) return investigate(SHORTENED_TTL.text, SHORTENED_TTL.nextStep);
      if (releasedLate)
        return investigate(
          "The TTL is too short: holders were still working when their locks expired.",
          "Raise it, or renew the lock while the work runs.",
        );
      return investigate(
        "Either the TTL is too short for the work, so that two holders can overlap, or the holders crash before they release, or the lock is left to expire on purpose.",
        "Compare the TTL with the time that the work takes, and look for crashes in the logs.",
      );
    },
  },
  {
    kind: "possibly_held",
    summary: "Unreachable nodes could complete a quorum.",
    detect: ({ verdict }) => verdict.kind === "possibly_held",
    rating: { status: "possibly_held", severity: "warning" },
    issue: "unclear",
    followsNodes: true,
    advice: (facts) => adviseOnNodes(facts),
  },
  {
    kind: "at_risk",
    summary: "One more failure could admit another client. A warning with several nodes.",
    detect: ({ verdict }) => verdict.kind === "at_risk",
    rating: ({ nodeCount }) => ({ status: "at_risk", severity: nodeCount === 1 ? null : "warning" }),
    issue: "at_risk",
    followsNodes: true,
    advice: (facts, found) => adviseOnNodes(facts, has(found, "uneven_expiry")),
  },
  {
    kind: "uneven_expiry",
    summary: "The nodes' TTLs differ by over 5%. A warning while it blocks clients.",
    detect: ({ unevenForMs }) =>
      unevenForMs !== null && (unevenForMs >= UNEVEN_LASTS_MS || Math.max(UNPROVEN_MS, UNEVEN_LASTS_MS - unevenForMs)),
    rating: ({ verdict }) => ({ status: "expiry", severity: verdict.freeFromMs === 0 ? null : "warning" }),
    issue: "expiry",
    followsNodes: true,
    evidence({ nodes, verdict, spreadMs }) {
      const ends = nodes().flatMap(({ node, fingerprint, remainingMs }) =>
        fingerprint === verdict.fingerprint && remainingMs !== null ? { node, remainingMs } : [],
      );
      const longestMs = Math.max(0, ...ends.map(({ remainingMs }) => remainingMs));
      const reached = ends.filter(({ remainingMs }) => longestMs - remainingMs <= UNEVEN_MS).map(({ node }) => node);
      const text = `TTLs differ by ${formatDuration(spreadMs)}. Longest on ${reached.join(", ")} (${reached.length} of ${ends.length} nodes).`;
      const numbers = {
        spreadMs,
        longestMs,
        shortestMs: longestMs - spreadMs,
        reached: reached.length,
        of: ends.length,
      };
      return { kind: "uneven_expiry", text, numbers };
    },
    advice: (facts) => adviseOnNodes(facts, true),
  },
];

/** Whether a TTL is missing where one belongs. */
function detectMissingTtl(facts: LockFacts): boolean | number {
  const { hold, heldMs, verdict, holder, purpose, layout } = facts;
  // A revoked key, or one without a quorum, has no age to be judged by.
  if (heldMs === null || verdict.votes > 1 || holder !== null || hold.hadTtl === "hold") return true;
  const isExpected = hold.hadTtl === "family" || (PURPOSES[purpose].needsTtl && !layout?.usage?.setsNoTtl);
  return isExpected && detectHeldFor(facts, SECOND_COMMAND_MS);
}

/** A lock without a TTL has one status and one alert, whatever shows that it is overdue. */
function rateNoExpiry(facts: LockFacts, found: Found): Rating {
  const severities = CONDITIONS.filter(
    ({ kind }) => (kind === "held_long" || kind === "stated_age" || kind === "queue_stalled") && has(found, kind),
  ).map(({ rating }) => (typeof rating === "function" ? rating(facts, found) : rating).severity);
  if (detectMissingTtl(facts) === true) severities.push("critical");
  const before = facts.previous?.conditions.find(({ kind }) => kind === "no_expiry")?.severity ?? null;
  const hasRule = (facts.rule?.expectedHoldMs ?? facts.rule?.intent) !== undefined;
  // Only a rule ends its alert early. An outage, or the removal of another orphan, just hides the evidence.
  if (facts.isInOutage || (before === "critical" && !hasRule)) severities.push(before);
  const severity = (["critical", "warning"] as const).find((each) => severities.includes(each)) ?? null;
  return { status: severity && "no_expiry", severity };
}

/** A family's baseline is tentative for a name that has too few holds of its own. */
function detectOverdueWithoutBaseline(facts: LockFacts): boolean | number {
  const { expected, usual } = facts.hold;
  const isKnown = expected !== undefined || (usual.normal !== null && !usual.isTentative);
  return !isKnown && detectHeldFor(facts, CLOSED_OVERDUE_MS);
}

/** Pools and proxies close the connections of healthy holders too, so a stuck lock needs a second sign. */
function rateClosedConnection(facts: LockFacts, found: Found): Rating {
  const { now, connection, waiting, refusals, previous } = facts;
  const closedAt = connection?.closedAt ?? now;
  const waitedMs = Math.min(now - closedAt, waiting?.count ? waiting.longestMs : 0);
  const refusedFrom = Math.max(closedAt, refusals?.firstAfterCloseAt ?? now);
  const isBlocking = Math.max(waitedMs, (refusals?.lastAt ?? refusedFrom) - refusedFrom) >= BLOCKING_MS;
  const wasCritical = previous?.conditions.some(
    ({ kind, severity }) => kind === "connection_closed" && severity === "critical",
  );
  const isOverdue =
    (has(found, "held_long") && (facts.hold.expected !== undefined || !facts.hold.usual.isTentative)) ||
    detectOverdueWithoutBaseline(facts) === true;
  const hasSecondSign = isOverdue || has(found, "stopped_renewing");
  if (wasCritical || (isBlocking && hasSecondSign && measureTimeLeft(facts) > CLEARS_SOON_MS))
    return { status: "stuck", severity: "critical" };
  return {
    status: has(found, "stopped_renewing", "held_long", "queue_stalled") ? null : "suspect",
    severity: "warning",
  };
}

/** Without a baseline, the waiters that only a trace shows may be the standbys of a leader, unless only they keep the key from expiring. */
function measureHarmfulWaitMs(facts: LockFacts): number {
  const { isWaitingTraced, hold, refusals, connection } = facts;
  const isLeft = refusals?.extendsTtl && connection?.status === "closed";
  return isWaitingTraced && !hasBaseline(hold) && !isLeft ? 0 : measureCertainWaitMs(facts);
}

/** The part of the longest wait that is known to have been behind one hold. */
function measureCertainWaitMs({ waiting, hold, heldMs }: LockFacts): number {
  const longestMs = waiting?.longestMs ?? 0;
  return hold.certainSince === undefined ? longestMs : Math.min(longestMs, heldMs ?? 0);
}

/** A value that may have been in several holds is compared only with a rule, and that gives at most a warning. */
function detectOverdue(facts: LockFacts): boolean | number {
  const { expected } = facts.hold;
  if (expected === undefined) return detectHeldFor(facts, findOverdueMs(facts));
  return detectHeldFor({ unreadMs: facts.unreadMs, heldMs: measureValueAgeMs(facts) }, expected.holdMs);
}

function rateVacancy({ vacancy }: LockFacts): Rating["severity"] {
  if (vacancy === null) return null;
  const { last, freeMs, wasCritical } = vacancy;
  if (last.end === "released") return freeMs >= NO_LEADER_LONG_MS ? "warning" : null;
  if (wasCritical || freeMs >= NO_LEADER_LONG_MS) return "critical";
  return freeMs >= NO_LEADER_MS ? "warning" : null;
}

function describeOverdue({ hold, layout }: LockFacts): Omit<Evidence, "kind"> {
  if (hold.expected !== undefined) {
    const { holdMs, pattern } = hold.expected;
    const text = `Held longer than the expected hold time of ${formatDuration(holdMs)}, set by the rule ${readableKey(pattern)}.`;
    return { text, numbers: { expectedHoldMs: holdMs } };
  }
  const baseline = findBaseline(hold);
  if (baseline === null) {
    const limitMs = hold.limits.unusualMs;
    const start = hold.isStartExact ? "" : ", and for an unknown time before the console saw it";
    const normal = layout?.usage?.stuckMs
      ? `A ${layout.label} is normally held for a moment.`
      : "Its normal hold time is not known yet.";
    return { text: `Held for over ${formatDuration(limitMs)}${start}. ${normal}`, numbers: { limitMs } };
  }
  const { name, holds, holdMs, longestMs } = baseline;
  const longest = longestMs < 1000 ? "under a second" : formatDuration(longestMs);
  const text = `Held longer than every normal hold of ${readableKey(name)}. The longest took ${longest}.`;
  return { text, numbers: { longestMs, usualP99Ms: holdMs.p99, usualP50Ms: holdMs.p50, holds } };
}

function lastsOverYear({ certainty, isRevoked, verdict }: LockFacts): boolean {
  return (
    certainty === "confirmed" &&
    !isRevoked &&
    !verdict.noExpiry &&
    isOverYear(verdict.freeFromMs ?? verdict.heldForAtLeastMs)
  );
}

/** In whole minutes, or the lock's row would change each second. */
function describeJump({ now, hold }: LockFacts, { fromMs, toMs }: NonNullable<LockFacts["hold"]["ttlJump"]>): string {
  const minutes = Math.floor((now - (hold.lastRenewedAt ?? now)) / 60_000);
  const age = minutes < 1 ? "less than a minute" : formatDuration(minutes * 60_000);
  const count = hold.renewals === 1 ? "once," : `${hold.renewals} times, last`;
  return `Renewed ${count} ${age} ago. The TTL jumped from ${formatDuration(fromMs)} to ${formatDuration(toMs)}: check its unit.`;
}

function describeRisk(facts: LockFacts): string {
  if (isKeptOut(facts)) return "The quarantine keeps out clients that use the restart guard, but no others.";
  if (facts.verdict.kind === "possibly_held")
    return "A second client may acquire it when the nodes that are down return, so deal with the holder before you restore them.";
  return isHeld(facts) ? "A second client holds it now." : "A second client may acquire it and do the same work.";
}

/** Whether too few nodes are free of a quarantine and of the lost token to grant the lock. */
function isKeptOut(facts: LockFacts): boolean {
  const nodes = facts.nodes();
  const open = nodes.filter(
    ({ quarantined, fingerprint }) => !quarantined && fingerprint !== facts.lost?.record.fingerprint,
  );
  return !isHeld(facts) && nodes.some(({ quarantined }) => quarantined) && open.length < quorumOf(nodes.length);
}

function detectAbsence(facts: LockFacts, status: "disconnected" | "unresponsive"): false | number {
  return isHeld(facts) && facts.holder?.client.status === status && ABSENT_MS - facts.holder.statusForMs;
}

/** The limit counts as passed only when no unread change can be an earlier release. */
function detectHeldFor(
  { heldMs, unreadMs }: Pick<LockFacts, "heldMs" | "unreadMs">,
  limitMs: number | null,
): boolean | number {
  if (heldMs === null || limitMs === null) return false;
  return heldMs - unreadMs >= limitMs || Math.max(UNPROVEN_MS, limitMs - heldMs);
}

/** Clients that have waited for minutes make any hold beyond the longest normal one overdue. */
function findOverdueMs(facts: LockFacts): number | null {
  const { hold, previous } = facts;
  const isHarmful = measureCertainWaitMs(facts) >= BLOCKING_STUCK_MS || wasOverdueStuck(previous);
  return (isHarmful ? findBaseline(hold)?.longestMs : null) ?? findHoldLimitMs(hold);
}

/** An outlier alone is a warning. Once it is stuck it stays so, also when its waiters give up or other holders recover. */
function isOverdueStuck(facts: LockFacts): boolean {
  const { hold, previous } = facts;
  // Its client may have asked for the long TTL because this job is long.
  if (hasLongTtl(hold)) return false;
  if (hold.wasCritical || wasOverdueStuck(previous) || detectHeldFor(facts, findStuckLimitMs(hold)) === true)
    return true;
  return !hold.usual.isTentative && measureHarmfulWaitMs(facts) >= BLOCKING_MS;
}

function wasOverdueStuck(previous: LockFacts["previous"]): boolean {
  return (
    previous?.conditions.some(
      ({ kind, status, explainedBy }) => kind === "held_long" && status === "stuck" && explainedBy === null,
    ) === true
  );
}

/** Within the hold time of a rule, waiting is normal however long it takes. */
function findWaitLimitMs(facts: LockFacts, found: Found): number {
  const { hold } = facts;
  if (has(found, ...HOLDER_ABSENT) || (has(found, "held_long") && isOverdueStuck(facts)))
    return BLOCKING_WHEN_OVERDUE_MS;
  if (!isCompared(facts) || has(found, ...ABANDONED, "held_long")) return BLOCKING_MS;
  const { holdMs, longestMs } = findBaseline(hold) ?? {};
  const normalMs = hold.certainSince === undefined ? holdMs?.p99 : longestMs;
  return hold.expected ? Number.POSITIVE_INFINITY : Math.max(BLOCKING_MS, normalMs ?? 0);
}

/** Whether a rule or the normal holds say how long this hold may take. */
function isCompared({ hold, isManual }: LockFacts): boolean {
  return hold.expected !== undefined || (findBaseline(hold) !== null && !hasLongTtl(hold) && !isManual);
}

/** The hold before blocked a client for minutes too, and then handed over to it unasked. A hung job does not. */
function followsLeader({ holds }: LockFacts): boolean {
  const [before, current] = holds.flatMap(({ record }) => (record.kind === "hold" ? record : [])).slice(-2);
  if (before?.end !== "released" || current === undefined || before.actions.length > 0) return false;
  return hasBlocked(before) && current.startedAt - before.seenAt <= BLOCKING_MS;
}

/** A stuck lock is critical unless it clears by itself before it does much harm. It then stays critical, so that its alert lasts as long as it does. */
export function rateStuck(facts: LockFacts, found: Found): Rating {
  const { previous, waiting, trace, hold } = facts;
  const isAbandoned = has(found, ...ABANDONED);
  const patienceMs = isAbandoned && !waiting?.count && !trace?.isBlocking ? CLEARS_LATE_MS : CLEARS_SOON_MS;
  // The other holders of a shared lock keep extending its key.
  const clears =
    facts.purpose !== "shared" && (isAbandoned || hold.renewals === 0) && measureTimeLeft(facts) <= patienceMs;
  const wasCritical = hold.wasCritical || (previous?.status === "stuck" && previous.issue?.severity === "critical");
  return { status: "stuck", severity: clears && !wasCritical ? "warning" : "critical" };
}

function describeMinority({
  verdict: { kind, votes },
  nodes,
  nodeCount,
  lost,
  isMinorityInUse,
}: LockFacts): Evidence | null {
  if (votes === 0) return null;
  const quorum = quorumOf(nodeCount);
  const isFree = nodes().filter(({ reading }) => reading === "free").length >= quorum;
  const tokens = `${kind === "split" ? "No token on more than" : "Token on"} ${votes} of ${nodeCount} nodes`;
  const text = `${tokens}, ${quorum} needed: ${lost === null && !isMinorityInUse ? `not held, ${isFree ? "can be acquired" : "but blocks other clients"}` : "no quorum"}.`;
  return { kind: "minority", text, numbers: { votes, quorum, of: nodeCount } };
}

/** Only where every node was read and none of the keys can hold the lock by itself. */
function adviseOnMinority({ verdict, layout, nodes, lost, isMinorityInUse }: LockFacts): SafeAdvice | null {
  if (isMinorityInUse && lost === null && (verdict.kind === "split" || verdict.kind === "leftover"))
    return investigate(
      "A client still uses a token that has no quorum on these nodes. It may have one in another list of masters, and be working: compare the clients' lists.",
    );
  const blocks = (verdict.kind === "split" || verdict.kind === "leftover") && verdict.freeFromMs !== 0;
  const isCertain = nodes().every(
    ({ reading, isEnough, quarantined, notCounted }) =>
      (reading === "token" || reading === "free") && isEnough !== true && !quarantined && notCounted === undefined,
  );
  if (!blocks || verdict.votes === 0 || layout?.locksOn === "one_server" || !isCertain || lost) return null;
  return forceExpire(
    "No token has a quorum, but the keys block other clients.",
    "Check that every client has stopped relying on these keys. If a node lost data, one may still be working.",
  );
}

/** What the renewals of a holder that does not report itself leave open; empty if nothing. */
function describeRenewalDoubt(facts: LockFacts): string {
  const { holder, hold, purpose } = facts;
  const { renewal, connection } = findHolderState(facts) ?? {};
  if (holder !== null || hold.renewals === 0 || purpose !== "mutex") return "";
  if (renewal !== "once" && renewal !== "unknown")
    return hasBaseline(hold) || connection === "disconnected" ? "" : "Its holder may be a leader.";
  const once = hold.renewals === 1 ? " once" : "";
  const jump = hold.ttlJump ? ", and its TTL jumped: check the unit that the client passes" : "";
  return `The lock was renewed${once}${jump}. Its holder may have exited since, or still be working.`;
}

function adviseOnHolder(facts: LockFacts): SafeAdvice {
  const byTraffic = PURPOSES[facts.purpose].firstStep === null ? adviseOnTraffic(facts) : null;
  return byTraffic ?? investigate(describeRenewalDoubt(facts), ...listHolderSteps(facts));
}

function adviseOnSlowHolder(facts: LockFacts): SafeAdvice {
  return restate("The lock was expected to be released sooner.", adviseOnHolder(facts));
}
