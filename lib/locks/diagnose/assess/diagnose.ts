// Writes the diagnosis of one lock for its page, the `why` command and alerts: a headline, and facts by importance.

import {
  atLeast,
  countOf,
  type Diagnosis,
  describeProgress,
  describeReconnect,
  escapeInvisible,
  formatDuration,
  joinWithAnd,
  nameServers,
  readableKey,
  summarizeHolder,
} from "@/lib/contract";
import { findConditionRow, listShownConditions } from "./assess";
import {
  type Assessment,
  type Condition,
  type ConditionKind,
  isAboutEarlierToken,
  isHeld,
  type LockFacts,
  measureValueAgeMs,
} from "./facts";
import { findHolderState } from "./holder-state";
import { findBaseline } from "./limits";
import { describeNodeLosses } from "./node-losses";
import { describeDeadlockDoubt, nameDeadlocked, ONE_OR_MANY_HOLDS } from "./owner-advice";
import { describeImpact, escapeClientText, formatAge, WHO_KEEPS_RENEWING } from "./phrases";
import { isProgressing } from "./progress";
import { measureStatedAgeMs } from "./stated-age";

/** A sentence that can be a headline, without its full stop, and the sentences that support it. */
type Statement = readonly [main: string, ...support: (string | null)[]];

/**
 * The wording of the conditions that need elapsed times or have no evidence text. The others use their evidence, which
 * omits elapsed times because a listed lock's row would then change each second.
 */
const STATEMENTS: Partial<Record<ConditionKind, (facts: LockFacts, evidence: string | null) => Statement>> = {
  force_expire_unfinished: (facts) => [
    facts.isForceExpireUnfinished && isHeld(facts)
      ? "A force-expired token still holds the lock"
      : "A force-expired token remains on some nodes",
  ],
  two_holders: ({ rivals }, evidence) => [`Two clients ${rivals?.second.client ? "" : "may "}hold it`, evidence],
  lost: (facts, evidence) => [
    isHeld(facts) ? "Two clients may hold it, because the first lost its keys" : "Its holder lost the lock",
    evidence,
  ],
  different_masters: (_, evidence) => ["Its clients use different lists of masters", evidence],
  no_leader: ({ vacancy }, evidence) => [`No leader was seen for ${formatAge(vacancy?.freeMs)}`, evidence],
  holder_disconnected: (facts) => [describeDisconnect(facts)],
  holder_unresponsive: ({ holder }) => [
    `Its holder is connected, but has not responded for ${atLeast(formatAge(holder?.statusForMs))}`,
  ],
  connection_closed(facts) {
    const reconnect = facts.connection && describeReconnect(facts.connection);
    return [
      describeDisconnect(facts),
      reconnect ? `Its connection was in use, and ${reconnect}.` : "Its connection was in use until then.",
    ];
  },
  deadlock: ({ deadlock }) =>
    deadlock === null
      ? ["Possible deadlock"]
      : [`Possible deadlock: ${nameDeadlocked(deadlock)} wait for each other's locks`, describeDeadlockDoubt(deadlock)],
  stopped_renewing: ({ hold: { unrenewed } }) => [
    `Not renewed for ${formatAge(unrenewed?.forMs)}, normally every ${formatDuration(unrenewed?.everyMs ?? 0)}`,
  ],
  no_progress: (facts) => [describeLastProgress(facts) ?? "", describeImpact(facts)],
  held_long: describeLongHold,
  stated_age: describeLongHold,
  renewed_long: (facts) => [
    `${describeAge(facts)} and renewed at least ${countOf(facts.hold.renewals, "time")}`,
    facts.hold.ttlJump || facts.purpose !== "mutex" ? null : WHO_KEEPS_RENEWING,
  ],
  split: (_, evidence) => ["No client has a quorum", evidence],
  leftover: (_, evidence) => ["Keys remain on too few nodes for a quorum", evidence],
  possibly_held: ({ awaitsReclaim }) => [
    awaitsReclaim
      ? "Its keys are missing, but its holder may still reclaim them"
      : "Too few nodes are available to tell whether it is held",
    "Treat it as held.",
  ],
  at_risk: ({ verdict, nodeCount, isInOutage }) =>
    isInOutage || nodeCount === 1
      ? ["Its holder may be unable to extend it"]
      : [
          `Held on only ${verdict.votes} of ${nodeCount} nodes`,
          "It has no spare node: one more failure, and its holder cannot extend it.",
        ],
};

/**
 * The order of conditions in a diagnosis: lowest first, 0 by default. Two holders do the most harm. A missing TTL comes
 * late, because it is usually another condition that makes it an issue.
 */
const RANKS: Partial<Record<ConditionKind, number>> = {
  two_holders: -3,
  connection_closed: -2,
  no_progress: -1,
  no_expiry: 1,
};
const ABOUT_AGE: readonly ConditionKind[] = ["held_long", "stated_age", "renewed_long"];
/** The conditions that are omitted for a lock without an issue, since `describeKeyFacts` already says the same. */
const IN_KEY_FACTS: readonly ConditionKind[] = [...ABOUT_AGE, "no_expiry", "stopped_renewing"];
/** The conditions whose sentence already mentions the waiters. */
const ABOUT_WAITERS: readonly ConditionKind[] = ["queue_stalled", "clients_refused", "deadlock"];

/** @param count the number of clients that are known to wait now, even if their wait is not a condition yet */
export function diagnose(
  facts: LockFacts,
  assessment: Assessment,
  count: number = facts.waiting?.count ?? 0,
): Diagnosis {
  // The advice is about keys that never expire, and a warning beside it tells of the loss.
  const isLossMinor = assessment.issue?.kind === "no_expiry" && !isHeld(facts);
  const rank = (condition: Condition): number =>
    (isLossMinor && condition.kind === "lost") || isAboutEarlierToken(condition, facts) ? 2 : rankOf(condition);
  const conditions = listShownConditions(assessment)
    .filter(({ kind }) => assessment.issue !== null || !IN_KEY_FACTS.includes(kind))
    .sort((a, b) => rank(a) - rank(b));
  const sentences = conditions.flatMap((condition) => describeCondition(condition, facts, assessment));
  // The report follows the worst condition, unless it is a condition itself.
  if (conditions.every(({ kind }) => kind !== "no_progress"))
    sentences.splice(assessment.issue === null ? 0 : 1, 0, ...describeWork(facts));
  sentences.push(...describeReentry(facts), ...describeNeighbor(facts), ...describeTraffic(facts, conditions));
  const waiters = `${count.toLocaleString("en-US")} ${count === 1 ? "is" : "are"} waiting`;
  const restarts = describeNodeLosses(facts);
  if (assessment.issue === null) return { headline: null, facts: [...sentences, ...restarts] };
  const [first = "", ...others] = sentences;
  const isAboutHolder = [...ABOUT_AGE, "no_progress", "queue_stalled", "clients_refused"].includes(
    conditions[0]?.kind ?? "",
  );
  const holder = isAboutHolder ? describeHolderState(facts, conditions) : null;
  const addsWaiters = count > 0 && !ABOUT_WAITERS.some((kind) => kind === conditions[0]?.kind);
  return {
    headline:
      first.replace(/\.$/, "") + (holder === null ? "" : `. ${holder}`) + (addsWaiters ? `, and ${waiters}` : ""),
    facts: [...others, ...restarts],
  };
}

/** The position of a condition in the diagnosis, lowest first. Equal ranks keep the order of the assessment. */
function rankOf(condition: Condition): number {
  if (condition.severity === null || condition.explainedBy !== null) return 3;
  // `followsNodes` marks the conditions that a node failure can cause.
  return findConditionRow(condition).followsNodes ? 2 : (RANKS[condition.kind] ?? 0);
}

function describeCondition(condition: Condition, facts: LockFacts, { conditions }: Assessment): string[] {
  const evidence = findConditionRow(condition).evidence?.(facts, conditions)?.text ?? null;
  const [main, ...support] = STATEMENTS[condition.kind]?.(facts, evidence) ?? [];
  const sentences = main === undefined ? (evidence?.split(/(?<=\.) (?=[A-Z])/) ?? []) : [`${main}.`, ...support];
  return sentences.filter((sentence) => sentence !== null);
}

function describeLastProgress({ progress, now }: LockFacts): string | undefined {
  if (progress === undefined) return undefined;
  const note = progress.note && escapeClientText(progress.note);
  return describeProgress({ note, mayBeEarlier: !progress.isOwn }, now - progress.at);
}

/** What the holder has told about its work. Checks decide nothing, since a loop of retries checks too. */
function describeWork(facts: LockFacts): string[] {
  const progress = describeLastProgress(facts);
  if (progress !== undefined) return [`${progress}.`, ...(isProgressing(facts) ? ["The work is progressing."] : [])];
  const checks = isHeld(facts) ? facts.holder?.checks : undefined;
  return checks
    ? [`Last check ${formatAge(facts.now - checks.at)} ago. Checks so far: ${checks.count.toLocaleString("en-US")}.`]
    : [];
}

function describeLongHold(facts: LockFacts): Statement {
  const { hold, layout } = facts;
  const impact = describeImpact(facts);
  const age = describeAge(facts);
  if (hold.expected !== undefined)
    return [
      `${age}, expected at most ${formatDuration(hold.expected.holdMs)}`,
      impact,
      `The rule ${readableKey(hold.expected.pattern)} sets the expected hold time.`,
      hold.maybeRetakenAt === undefined ? null : ONE_OR_MANY_HOLDS,
    ];
  const baseline = findBaseline(hold);
  if (baseline === null)
    return [
      age,
      impact,
      layout?.usage?.stuckMs
        ? `A ${layout.label} is normally held for a moment.`
        : "Its normal hold time is not known yet.",
    ];
  const longest = baseline.longestMs < 1000 ? "under a second" : formatDuration(baseline.longestMs);
  return [
    `${age}, normally ${formatDuration(Math.max(1, baseline.holdMs.p50))}`,
    impact,
    `The longest normal hold of ${readableKey(baseline.name)} took ${longest}.`,
  ];
}

function describeAge(facts: LockFacts): string {
  const statedMs = measureStatedAgeMs(facts);
  if (statedMs !== null) return `Held for about ${formatAge(statedMs)}, according to its value`;
  const age = formatAge(measureValueAgeMs(facts));
  return facts.hold.maybeRetakenAt === undefined
    ? `Held for ${atLeast(age, !facts.hold.isStartExact)}`
    : `Not seen free for ${age}`;
}

/**
 * A sentence on the holder's connection or renewals, for the headline. An age or a wait alone does not distinguish a
 * holder that is gone from one that hangs.
 */
function describeHolderState(facts: LockFacts, conditions: readonly Condition[]): string | null {
  const state = summarizeHolder(findHolderState(facts), facts.purpose);
  if (state === "late" && facts.hold.isRenewalUndated) return "Its next renewal is late";
  if (state === "late")
    return `It was last seen renewed ${formatAge(facts.now - (facts.hold.rhythm?.lastAt ?? facts.now))} ago`;
  if (state === "disconnected") return describeDisconnect(facts);
  if (state === "connected") return "Its holder is still connected";
  return state === "renewing" && conditions[0]?.kind !== "renewed_long" ? "Its holder keeps renewing it" : null;
}

function describeDisconnect({ holder, hold, connection, now }: LockFacts): string {
  if (holder === null) return `Its holder's connection closed ${formatAge(now - (connection?.closedAt ?? now))} ago`;
  // A console that missed the start of the hold may have missed the disconnect too.
  return `${escapeInvisible(holder.client.name)} disconnected ${atLeast(formatAge(holder.statusForMs), !hold.isStartExact)} ago`;
}

/** What a trace shows of the writes that keep a lock with an issue from expiring. */
function describeTraffic({ refusals, countChangedAt, now }: LockFacts, conditions: readonly Condition[]): string[] {
  if (refusals?.extendsTtl)
    return ["The clients that are refused keep extending its TTL, so it will not expire while they try."];
  return countChangedAt !== undefined && conditions.length > 0
    ? [`Its hold count rose and fell without reaching zero, and last changed ${formatAge(now - countChangedAt)} ago.`]
    : [];
}

function describeReentry({ layout }: LockFacts): string[] {
  if (layout?.holdCount === undefined) return [];
  const times = layout.holdCount === 2 ? "twice" : countOf(layout.holdCount, "time");
  return [`Re-entered: one thread holds it ${times}, and must unlock it as often.`];
}

/** What the key beside the lock says about its job. */
function describeNeighbor({ neighbor, readAt, showsAddresses }: LockFacts): string[] {
  if (neighbor === undefined) return [];
  const { holder, job, startedAt } = neighbor;
  if (job === null && startedAt === null) return holder === null ? [] : [`Its holder is ${holder}.`];
  const name = job !== null && showsAddresses ? ` "${job}"` : "";
  const when = startedAt !== null && startedAt <= readAt ? ` about ${formatAge(readAt - startedAt)} ago` : "";
  return [`The job${name} started${when}${holder === null ? "" : ` on ${holder}`}, according to its queue.`];
}

/** The warning about tokens that may have lost their quorum in a restart; undefined if there are none. */
export function warnOfRestarts(facts: LockFacts): string | undefined {
  const { restartDoubts: doubts = [] } = facts;
  if (doubts.length === 0) return undefined;
  const nodes = nameServers([...new Set(doubts.flatMap(({ restarted }) => restarted))].sort(), facts.nodes());
  const [subject, bound] = nodes.length === 1 ? ["Node", ""] : ["Nodes", "up to "];
  const verb = doubts.every(({ isLater }) => isLater) ? "restarted" : "started";
  const age = formatAge(Math.max(...doubts.map(({ uptimeMs }) => uptimeMs)));
  const others = joinWithAnd(nameServers(doubts.flatMap((doubt) => doubt.nodes).sort(), facts.nodes()));
  const client = isHeld(facts)
    ? `another client, whose token is on ${others}, may also`
    : "the client that set it may still";
  return `${subject} ${joinWithAnd(nodes)} ${verb} ${bound}${age} ago, and may have lost a key of this lock. If so, ${client} be working as the holder.`;
}
