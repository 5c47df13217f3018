// The table of advice. The first row that matches a key's situation gives its answer.
//
// Rows test the key's `facts` and its conditions. A condition is *unexplained* if its `explainedBy` is null, and
// `raised` if it also has a severity. `worst` is the worst raised condition about the current hold; without one, it is
// `no_expiry` for a key that may have been abandoned. `series` is the worst raised condition about earlier holds,
// unless one about the current hold takes precedence. `hasReturned` means that a removed token was written again.

import {
  type Advice,
  capitalize,
  expectsRenewal,
  isImpliedIntent,
  joinWithAnd,
  nameServers,
  PURPOSES,
  RESTART_WAITERS,
  type ServerFinding,
  type TraceWarning,
} from "@/lib/contract";
import { quorumOf } from "@/lib/engine/core";
import { findConditionRow, listEvidenceKinds } from "./assess";
import { CLEARS_SOON_MS } from "./conditions/stuck";
import type { DataSign } from "./data-signs";
import { ESCALATION } from "./escalation";
import {
  type Assessment,
  type Condition,
  type ConditionKind,
  hasUnexplained,
  isHeld,
  isHolderUnreachable,
  type LockFacts,
  measureTimeLeft,
} from "./facts";
import { findHolderState } from "./holder-state";
import { listHolderSteps, toSearch } from "./holder-steps";
import { listRivalNodes, measureAttemptsLeftMs } from "./minorities";
import { adviseAfterRestart, listRestartedNodes } from "./node-losses";
import { offerRules } from "./offer-rules";
import { adviseOnEndedHolds, countExpiries, hasEndedHolds, listApplicationSteps } from "./past-advice";
import {
  describeRemoval,
  EXPIRES_SOON_MS,
  escapeClientText,
  explainFairQueue,
  isStoppedOrFenced,
  nameHolder,
  ONLY_IF_BLOCKED,
  ONLY_IF_LOCK,
} from "./phrases";
import { forceExpire, investigate, none, type Plan, type Step, toAdvice, toStep, wait } from "./plan";
import { isProgressing } from "./progress";
import { describeRestoring, warnOfRestoring } from "./restoring";
import { addServerErrors, listAcquireRemedies } from "./server-errors";
import { type AdviceRow, type Situation, toSituation } from "./situation";
import { describeAgeDoubt } from "./stated-age";
import { adviseWithSteps, CHECK_NAME, describeNormalUse } from "./without-issue";

/** The advice for a key that may be data, by the sign of that. No step stops or removes anything. */
const ADVICE_FOR_DATA: Readonly<Record<DataSign, Plan>> = {
  hidden: investigate("This key is not a lock that you have permission to inspect. Ask an operator to open it."),
  rule: none("A rule marks this key as not a lock."),
  trace: investigate(
    "A trace found that this key is data.",
    "If clients mean to lock it, give the lock another name. Deleting the key would lose that data.",
  ),
  helper: none("A lock library keeps this key beside its locks. It is not a lock itself."),
  locked: investigate(
    "This key has a lock of its own, so it is probably the data that the lock protects.",
    "Look at that lock instead.",
  ),
  members: {
    ...investigate(
      "This may be data, or a shared lock with one member for each holder. Look at its members first. The console cannot remove one holder, and deleting the key removes them all.",
    ),
    needsValue: true,
  },
  value: {
    ...investigate(
      "This looks like data. Look at its value first: some applications keep a lock inside it, with a field such as `pid`. If it has none, lock another name. Deleting the key loses its content.",
    ),
    needsValue: true,
  },
  name: none(
    "Its name suggests data, such as a session or a cache entry, but that is only a guess. If your application does use this name as a lock, an admin can mark it as one.",
  ),
};

/** The rows that take precedence: the key may be data, two clients may hold it, or the nodes cannot tell its state. */
const OVERRIDING_ADVICE: readonly AdviceRow[] = [
  ...Object.entries(ADVICE_FOR_DATA).map(
    ([sign, advice]): AdviceRow => ({ when: ({ dataSign }) => dataSign === sign, advise: () => advice }),
  ),
  adviseOnServers(({ severity }) => severity === "critical"),
  { when: ({ issue }) => issue?.isForceExpireUnfinished === true, advise: adviseOn("force_expire_unfinished") },
  { when: ({ issue }) => issue?.kind === "lost", advise: adviseOn("lost") },
  {
    when: ({ issue, facts }) =>
      issue?.kind === "expiring" && issue.severity === "critical" && !facts.isRevoked && !facts.traceWarning,
    advise: adviseOn("expiring"),
  },
  { when: ({ issue }) => issue?.kind === "two_holders", advise: adviseOn("two_holders") },
  { when: ({ issue }) => issue?.kind === "different_masters", advise: adviseOn("different_masters") },
  {
    when: ({ facts }) => Boolean(facts.wrongServer),
    advise: ({ facts }) =>
      investigate(
        "A node's address does not lead to a master.",
        `${capitalize(escapeClientText(facts.wrongServer ?? ""))}.`,
      ),
  },
  {
    when: ({ facts }) => facts.awaitsReclaim === true,
    advise: () => wait("Its holder has a few seconds to reclaim the lock. Otherwise it is reported as lost."),
  },
  {
    when: ({ facts }) => isUndecided(facts) && facts.nodeCount === 1,
    advise: () => wait("The console cannot read the key, so the holder is unknown. Fix the fault of the server first."),
  },
  {
    when: ({ facts }) => isUndecided(facts),
    advise: ({ facts }) => ({
      ...wait(describeRestoring(facts)),
      fact: "Too few nodes are available to tell who holds the lock.",
    }),
  },
  {
    // A CLI command has only one reading, and must not contradict an issue that a console found by watching longer.
    when: (situation) => situation.issue?.severity !== "critical" && hasUnseenEvidence(situation),
    advise: ({ facts }) =>
      investigate(
        `When a console last recorded this lock, it had an issue that one reading cannot confirm (${facts.recordedEvidence?.join(", ")}). Ask that console with --url, or open the lock's page.`,
      ),
  },
];

/** The rows about earlier holds, and about locks that are free or revoked. */
const PAST_OR_FREE_ADVICE: readonly AdviceRow[] = [
  {
    when: ({ facts }) => facts.fairQueue !== undefined,
    advise: ({ facts: { fairQueue } }) =>
      wait(`No key, but the lock is not available. ${fairQueue && explainFairQueue(fairQueue)}`),
  },
  {
    when: ({ facts, isFree }) => isFree && facts.hasSleepers === true,
    advise: () =>
      investigate(
        "No key, but a force-expire failed to wake the waiters, and no client was seen to acquire since.",
        RESTART_WAITERS,
      ),
  },
  { when: ({ series, facts }) => series !== undefined && !facts.isRevoked, advise: adviseOnWorst },
  {
    when: ({ facts, worst, issue }) =>
      (facts.keepsExpiring === true || (issue === null && facts.hold.renewals === 0 && countExpiries(facts) > 1)) &&
      !facts.isRevoked &&
      (worst === undefined || facts.hold.renewals === 0) &&
      !facts.verdict.noExpiry,
    advise(situation) {
      const { facts } = situation;
      const { caveats, steps } = adviseOn("expiring")(situation);
      return {
        action: "investigate",
        caveats: ["It keeps expiring and being taken again.", ...caveats],
        ...(facts.certainty !== "confirmed" && { proviso: ONLY_IF_LOCK }),
        steps: [
          ...(facts.certainty === "confirmed" ? [] : [CHECK_NAME]),
          ...steps,
          ...(isHeld(facts) ? [toSearch("Go on only if work is blocked."), ...listHolderSteps(facts)] : []),
        ],
      };
    },
  },
  {
    when: ({ facts }) => facts.vacancy !== null,
    advise: () =>
      investigate(
        "No process holds this leader's lock.",
        "Unless a standby is about to take over, start the leader. A standby may try only every few minutes.",
      ),
  },
  {
    when: ({ facts, isFree }) => isFree && facts.mayLackHolder === true,
    advise: () =>
      investigate(
        "No key with this name, but more locks lost their keys than the console can follow, so a holder may still rely on this one.",
        "Look in History for the event, and check the job before you acquire the lock.",
      ),
  },
  {
    when: ({ facts, isFree }) => isFree && facts.areWritesRefused === true,
    advise: ({ facts }) =>
      investigate(
        `No key with this name, but ${facts.nodeCount === 1 ? "the server refuses" : "too many nodes refuse"} to write one.`,
        `Fix the fault of ${facts.nodeCount === 1 ? "the server" : "those nodes"} first.`,
      ),
  },
  adviseOnServers(({ kind }, { isFree }) => isFree && kind === "refused_writes"),
  {
    when: ({ facts, isFree }) => isFree && countExpiries(facts) > 0,
    advise: () =>
      investigate(
        "No key with this name. The previous hold expired without a release, so its holder may still be working, unless the key is meant to expire.",
        "Check in your application's logs whether that work has ended: no key keeps another client out.",
      ),
  },
  {
    when: ({ facts, isFree }) => isFree && listApplicationSteps(facts).length > 0,
    advise: ({ facts }) => investigate("", ...listApplicationSteps(facts)),
  },
  {
    when: ({ facts, isFree }) => isFree && listAcquireRemedies(facts).length > 0,
    advise: ({ facts }) =>
      investigate(
        "No key with this name. Errors keep occurring on the server, and may be why a client cannot acquire it.",
        ...listAcquireRemedies(facts),
        ...(hasEndedHolds(facts) ? adviseOnEndedHolds(facts).caveats : []),
      ),
  },
  adviseOnServers(({ kind }, { isFree }) => isFree && kind === "no_replica"),
  { when: ({ facts, isFree }) => isFree && hasEndedHolds(facts), advise: ({ facts }) => adviseOnEndedHolds(facts) },
  {
    when: ({ isFree }) => isFree,
    advise: ({ facts }) =>
      none(
        facts.nodeCount > 1
          ? "No key with this name. If a client cannot acquire it, trace the lock to see which nodes it reaches, or look for an error in its log. It may also use another name."
          : "No key with this name. If a client cannot acquire it, look for an error in its log, or trace the keys that it is refused: it may use another name.",
      ),
  },
  {
    when: ({ facts, raised }) =>
      facts.isRevoked &&
      facts.certainty === "confirmed" &&
      facts.areRulesLoaded &&
      !facts.verdict.noExpiry &&
      hasUnexplained(raised, "queue_stalled") &&
      !expiresSoon(facts),
    advise: ({ facts }) =>
      forceExpire(
        "The lock was revoked, and blocks other clients until it expires. The old holder may consider it valid until then.",
        describeRemoval(facts, isStoppedOrFenced("the old holder")),
      ),
  },
  {
    when: ({ facts }) => facts.isRevoked && !facts.verdict.noExpiry,
    advise({ facts }) {
      const waitForExpiry = "Let it expire: the old holder may consider it valid until then.";
      if (measureTimeLeft(facts) <= CLEARS_SOON_MS) return wait(`The lock was revoked. ${waitForExpiry}`);
      const check = "clients cannot wait, and the old holder's work has stopped";
      const removal: Step = { check, isStrict: true, action: "force-expire", buttons: ["force_expire"] };
      return { ...investigate("The lock was revoked.", waitForExpiry, removal), action: "wait" };
    },
  },
];

const TRACE_NODES = {
  text: "To see which client gets which nodes, trace the lock (admin role).",
  buttons: ["trace"],
} as const;

/** The rows about tokens without a quorum, where no worse condition applies. */
const MINORITY_ADVICE: readonly AdviceRow[] = [
  {
    when: ({ facts }) => facts.owners !== undefined,
    advise: () =>
      investigate(
        "Two clients may hold the lock, or one whose commands reach some nodes late or not at all.",
        TRACE_NODES,
      ),
  },
  {
    when: ({ facts }) => listRivalNodes(facts).length > 0,
    advise: ({ facts }) =>
      investigate(
        `Another token is on ${joinWithAnd(nameServers(listRivalNodes(facts), facts.nodes()))}. It may be from an attempt that failed or is under way. Or its client lists fewer masters, and is a second holder.`,
        TRACE_NODES,
      ),
  },
  {
    when: ({ facts, conditions }) =>
      hasUnexplained(conditions, "split", "leftover") &&
      facts.verdict.freeFromMs !== 0 &&
      measureAttemptsLeftMs(facts) > 0,
    advise: () => wait("No token has a quorum yet. The keys are new, so their clients may still retry or remove them."),
  },
];

const WITHOUT_CONDITION: readonly AdviceRow[] = [
  adviseOnServers(({ kind }) => kind === "empty_start"),
  { when: ({ conditions }) => hasUnexplained(conditions, "leftover"), advise: adviseOn("leftover") },
  {
    when: ({ facts }) => facts.isInOutage,
    advise: ({ facts }) =>
      wait(
        `Too few nodes accept writes for the holder to renew or release the lock. ${warnOfRestoring(facts) ?? "Restore the nodes first."}`,
      ),
  },
  {
    when: ({ facts }) => listApplicationSteps(facts).length > 0 && !isHolderUnreachable(facts),
    advise({ facts }) {
      const isNormal =
        facts.purpose === "expire" || (facts.certainty === "confirmed" && describeNormalUse(facts) !== null);
      const plan = isNormal ? investigate("") : adviseWithSteps(facts, true);
      return { ...plan, steps: [...plan.steps, ...listApplicationSteps(facts).map(toStep)] };
    },
  },
  {
    when: ({ facts: { purpose, holder, rule } }) =>
      isImpliedIntent(purpose, holder?.client) && rule?.intent !== purpose,
    advise: () => none("An operator acquired it by hand. It ends with its TTL, unless it is extended or released."),
  },
  { when: ({ facts }) => facts.purpose === "expire", advise: () => none(PURPOSES.expire.meaning) },
  {
    when: ({ facts }) => isHolderUnreachable(facts) && expiresSoon(facts),
    advise: ({ facts }) =>
      wait(
        `Leave the lock alone: its holder is ${facts.holder?.client.status}, and it expires soon unless it is renewed.`,
      ),
  },
  {
    when: ({ facts }) => isHolderUnreachable(facts) || (isUnverified(facts) && !expiresSoon(facts)),
    advise: ({ facts }) =>
      investigate(
        "The holder cannot be reached, possibly only for a moment.",
        `Check whether ${nameHolder(facts)} is still running.`,
      ),
  },
  {
    when: ({ facts }) => !facts.areRulesLoaded,
    advise: () => none("Rules are not loaded, so the expected hold time is unknown."),
  },
  {
    when: ({ facts }) => facts.certainty === "confirmed" && describeNormalUse(facts) !== null,
    advise: ({ facts }) => none(describeNormalUse(facts) ?? ""),
  },
];

const WITH_CONDITION: readonly AdviceRow[] = [
  {
    when: ({ facts, raised }) => isProgressing(facts) && raised.length > 0 && raised.every(isAboutSlowWork),
    advise: () => wait("The work is slow, but progressing. Taking its lock away would let a second worker in."),
  },
  {
    // Keys that block other clients have their own advice.
    when: ({ facts, issue }) =>
      facts.restartDoubts !== undefined &&
      issue?.followsNodes === true &&
      (isHeld(facts) || facts.verdict.freeFromMs === 0),
    advise: ({ facts }) =>
      investigate(
        "A token on a minority may have lost its other keys in a restart. A failed acquire looks the same.",
        `Check whether its holder is still working: another client ${isHeld(facts) ? "holds" : "can acquire"} the lock now.`,
      ),
  },
  {
    when: ({ facts, issue }) =>
      issue?.followsNodes === true &&
      listRestartedNodes(facts).length > 0 &&
      facts.nodes().every(({ reading }) => reading !== "unknown"),
    advise: ({ facts }) => adviseAfterRestart(facts),
  },
  {
    when: ({ facts }) =>
      expiresSoon(facts) &&
      !facts.hasReturned &&
      facts.tracedRenewalAt === undefined &&
      !expectsRenewal(findHolderState(facts)),
    advise: () => wait("Leave the lock alone: it is about to expire, and no recent renewal was seen."),
  },
  {
    when: ({ facts }) => !facts.areRulesLoaded,
    advise: ({ facts }) =>
      investigate(
        "Rules are not loaded, and one may allow this hold or mark the key as not a lock.",
        `Check whether ${nameHolder(facts)} is making progress.`,
      ),
  },
  {
    when: ({ facts }) => facts.certainty === "possible" && facts.key !== null,
    advise: ({ facts }) => adviseWithSteps(facts, true),
  },
  {
    when: ({ facts, raised }) =>
      hasUnexplained(raised, "connection_closed") && !facts.hasReturned && facts.purpose !== "unique",
    advise: adviseOn("connection_closed"),
  },
  {
    // Whatever became of the process that took a unique lock, the job is in the queue.
    when: ({ facts, worst }) =>
      facts.purpose === "unique" &&
      worst !== undefined &&
      ["stuck", "client", "deadlock"].includes(findConditionRow(worst).issue),
    advise: (situation) => withDoubt(investigate("", ...listHolderSteps(situation.facts)), situation),
  },
  ...ESCALATION,
];

const TABLE: readonly AdviceRow[] = [
  ...OVERRIDING_ADVICE,
  ...PAST_OR_FREE_ADVICE,
  ...only(
    ({ facts, issue, worst }) => facts.restartDoubts === undefined && (issue?.followsNodes ?? worst === undefined),
    MINORITY_ADVICE,
  ),
  ...only(({ worst }) => worst === undefined, WITHOUT_CONDITION),
  ...only(({ worst }) => worst !== undefined, WITH_CONDITION),
];

export function advise(facts: LockFacts, assessment: Assessment): Advice {
  const situation = toSituation(facts, assessment);
  const row = TABLE.find(({ when }) => when(situation));
  const own = row?.advise(situation) ?? withDoubt(adviseOnWorst(situation), situation);
  const isOverriding = row !== undefined && OVERRIDING_ADVICE.includes(row);
  const plan = isOverriding ? own : addServerErrors(own, situation);
  if (facts.traceWarning) return toAdvice(adviseAfterTrace(facts.traceWarning, plan, isOverriding, situation));
  const rules =
    assessment.issue !== null && facts.areRulesLoaded && !facts.isRevoked ? offerRules(facts, situation.raised) : null;
  const isMinority =
    ["split", "leftover"].includes(facts.verdict.kind) && situation.dataSign === null && !facts.isRevoked;
  if (isMinority && plan.steps.length === 0)
    return toAdvice({ ...plan, caveats: [...plan.caveats, TRACE_NODES.text], buttons: ["trace"] });
  const steps = [...plan.steps, ...(isMinority ? [TRACE_NODES] : []), ...(rules === null ? [] : [rules])];
  return toAdvice({ ...plan, steps: steps.length === 0 ? [] : [...steps, ...listTtlSteps(situation)] });
}

/** The fix of a trace's harmful finding leads, unless the lock's own plan is more urgent. No step asks for a trace. */
function adviseAfterTrace({ text, fix }: TraceWarning, plan: Plan, isOverriding: boolean, situation: Situation): Plan {
  const { issue, facts } = situation;
  const steps = plan.steps.filter(({ buttons }) => !buttons?.some((button) => button === "trace"));
  // The advice for expiries only asks for what the trace has answered.
  const hasOtherIssue = issue !== null && issue.kind !== "expiring";
  const isCritical = hasOtherIssue && issue.severity === "critical";
  const isBlocked = facts.isRevoked || facts.fairQueue !== undefined || (situation.isFree && facts.hasSleepers);
  if (isOverriding || isCritical || isBlocked || (hasOtherIssue && plan.action === "force_expire"))
    return { ...plan, steps: steps.length === 0 && plan.steps.length > 0 ? [toStep(fix)] : steps };
  const own = hasOtherIssue && steps.length > 0 ? { ...plan, steps } : investigate("");
  return { ...own, action: "investigate", fact: text, steps: [toStep(fix), ...own.steps] };
}

/** The last step for a lock without a TTL: the library's option that sets one. */
function listTtlSteps({ facts, dataSign }: Situation): Step[] {
  const option = (facts.layout ?? facts.key?.recognition)?.usage?.ttlOption;
  if (option === undefined || !facts.verdict.noExpiry || dataSign !== null) return [];
  return [{ text: `To give later locks a TTL, set ${option} to more than the longest work takes.` }];
}

/** A row that gives the step of the first matching finding about the lock's servers. */
function adviseOnServers(matches: (finding: ServerFinding, situation: Situation) => boolean): AdviceRow {
  const find = (situation: Situation) => situation.facts.serverFindings?.find((each) => matches(each, situation));
  return {
    when: (situation) => find(situation) !== undefined,
    advise: (situation) => ({
      ...investigate("", find(situation)?.nextStep ?? ""),
      fact: `${find(situation)?.headline}.`,
    }),
  };
}

function isAboutSlowWork({ kind }: Condition): boolean {
  return kind === "held_long" || kind === "queue_stalled" || kind === "clients_refused";
}

function only(applies: AdviceRow["when"], rows: readonly AdviceRow[]): AdviceRow[] {
  return rows.map(({ when, advise }) => ({ when: (situation) => applies(situation) && when(situation), advise }));
}

function adviseOn(kind: ConditionKind): AdviceRow["advise"] {
  return ({ facts, conditions }) => findConditionRow({ kind }).advice(facts, conditions);
}

/** The worst condition's own advice, or without one the steps for any held key. */
function adviseOnWorst(situation: Situation): Plan {
  const { facts, series, worst } = situation;
  const condition = (facts.isRevoked ? undefined : series) ?? worst;
  return condition === undefined ? adviseWithSteps(facts, false) : adviseOn(condition.kind)(situation);
}

/** The plan with a further caveat if the hold may be in normal use, or if only its cycles suggest that it is a lock. */
function withDoubt(plan: Plan, { facts, worst }: Situation): Plan {
  if (worst?.severity === null) {
    const doubt = `${describeAgeDoubt(facts)}, so it may be in normal use.`;
    return { ...plan, caveats: [doubt, ONLY_IF_BLOCKED, ...plan.caveats], proviso: ONLY_IF_BLOCKED };
  }
  if (facts.confirmedBy !== "cycles") return plan;
  const caveats = ["It behaves like a lock, but so can a cache's version key.", ...plan.caveats];
  return { ...plan, caveats, proviso: ONLY_IF_LOCK };
}

/** Whether a console has recorded a kind of evidence for this hold that the current assessment lacks. */
function hasUnseenEvidence({ facts, assessment }: Situation): boolean {
  const { recordedEvidence = [], verdict } = facts;
  return recordedEvidence.some((kind) => !listEvidenceKinds(assessment, verdict.votes).includes(kind));
}

function isUnverified({ holder, nodes }: LockFacts): boolean {
  return holder?.client.status === "unknown" && nodes().some(({ reading }) => reading === "unknown");
}

/** Whether too few nodes were read to tell who holds the lock. */
function isUndecided(facts: LockFacts): boolean {
  // A single-server lock only needs its own node.
  if (isHeld(facts)) return false;
  const responding = facts.nodes().filter(({ reading }) => reading !== "unknown").length;
  return responding < (facts.verdict.kind === "possibly_held" ? facts.nodeCount : quorumOf(facts.nodeCount));
}

function expiresSoon(facts: LockFacts): boolean {
  return facts.purpose !== "shared" && !facts.verdict.noExpiry && measureTimeLeft(facts) <= EXPIRES_SOON_MS;
}
