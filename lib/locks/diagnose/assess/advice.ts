// Advice has three steps: what comes before any condition, the escalation against a holder that blocks others, and the worst condition's own advice.
// Following advice that has no `check` never changes a key.

import { type Advice, capitalize, expectsRenewal, PURPOSES, RESTART_WAITERS } from "@/lib/contract";
import { quorumOf } from "@/lib/engine/core";
import { measureHolderValidityMs } from "../../holds/validity";
import { listActions } from "./actions";
import { findRow } from "./assess";
import { type Assessment, type Condition, has, isHeld, isSilent, type LockFacts, measureTimeLeft } from "./facts";
import { findHolderState } from "./holder-state";
import { listHolderSteps } from "./holder-steps";
import { hasBaseline } from "./limits";
import { offerRules } from "./offer-rules";
import {
  addStep,
  describeRemoval,
  EXPIRES_SOON_MS,
  explainFairQueue,
  investigate,
  nameHolder,
  none,
  restate,
  type SafeAdvice,
  toText,
  wait,
  withoutCode,
  workStopped,
} from "./phrases";
import { describeAgeDoubt } from "./stated-age";

/** How long a holder gets to clean up before a release request counts as ignored. */
const CLEANUP_MS = 10_000;

export function advise(facts: LockFacts, assessment: Assessment): Advice {
  const advice = chooseAdvice(facts, assessment);
  const refusal = advice.check === null ? undefined : facts.layout?.refusal;
  const allowed = refusal === undefined ? advice : investigate("", advice.check ?? "", refusal);
  const raised = assessment.conditions.filter(({ severity, explainedBy }) => severity !== null && explainedBy === null);
  const rules = assessment.issue !== null && facts.areRulesLoaded ? offerRules(facts, raised) : null;
  return rules === null ? allowed : addStep(allowed, rules);
}

function chooseAdvice(facts: LockFacts, { conditions, issue }: Assessment): SafeAdvice {
  const active = conditions.filter(({ explainedBy }) => explainedBy === null);
  const raised = active.filter(({ kind, severity }) => severity !== null && kind !== "force_expire_unfinished");
  const series = raised.find((condition) => findRow(condition).isOfSeries);
  // What is wrong with the current hold comes before what was wrong with earlier ones, and that before a node's failure.
  const worstRaised = raised.find((each) => !findRow(each).isOfSeries && !(series && findRow(each).followsNodes));
  const adviseOn = (condition: Pick<Condition, "kind">): SafeAdvice => findRow(condition).advice(facts, conditions);
  if (facts.isData)
    return investigate(
      "A trace found that this key is data.",
      "If clients mean to lock it, give the lock another name. Deleting the key would lose that data.",
    );
  if (issue?.isForceExpireUnfinished) return adviseOn({ kind: "force_expire_unfinished" });
  // The risk of two holders comes before any wait.
  if (issue?.kind === "lost" || (issue?.kind === "expiring" && issue.severity === "critical" && !facts.isRevoked))
    return adviseOn({ kind: issue.kind });
  if (issue?.kind === "two_holders" || issue?.kind === "different_masters") return adviseOn({ kind: issue.kind });
  if (facts.wrongServer)
    return investigate("A node's address does not lead to a master.", `${capitalize(withoutCode(facts.wrongServer))}.`);
  if (isUndecided(facts))
    return wait(
      facts.nodeCount === 1
        ? "The server cannot be read, so the holder is unknown. Restore the connection first."
        : `Too few nodes are available to tell who holds the lock. ${adviseOnRestoring(facts)}`,
    );
  if (facts.fairQueue !== undefined)
    return wait(`No key, but the lock is not available. ${explainFairQueue(facts.fairQueue)}`);
  if (facts.hasSleepers && facts.verdict.kind === "free")
    return investigate(
      "No key, but a force-expire failed to wake the waiters, and no client was seen to acquire since.",
      RESTART_WAITERS,
    );
  if (series !== undefined && worstRaised === undefined && !facts.isRevoked) return adviseOn(series);
  if (facts.vacancy !== null)
    return investigate(
      "No process holds this leader's lock.",
      "Unless a standby is about to take over, start the leader.",
    );
  if (facts.verdict.kind === "free" && facts.mayLackHolder)
    return investigate(
      "No key with this name, but more locks lost their keys than the console can follow, so a holder may still rely on this one.",
      "Look in History for the event, and check the job before you acquire the lock.",
    );
  if (facts.verdict.kind === "free")
    return none(
      "No key with this name. Some libraries keep a lock elsewhere: if a client is blocked, trace the keys that it is refused.",
    );
  if (facts.isRevoked && !facts.verdict.noExpiry)
    return wait("The lock was revoked. Wait until it expires: the old holder may consider it valid until then.");
  if (facts.rule?.kind === "not_locks") return none("A rule marks this key as not a lock.");
  // A key of unknown age may be an orphan, and a command cannot watch it until that shows.
  const mayBeOrphan = facts.verdict.noExpiry && (!facts.hold.isStartExact || facts.certainty === "possible");
  const worst = worstRaised ?? (mayBeOrphan ? active.find(({ kind }) => kind === "no_expiry") : undefined);
  if (worst === undefined) return has(active, "leftover") ? adviseOn({ kind: "leftover" }) : adviseWithoutIssue(facts);
  if (expiresSoon(facts) && !facts.hasReturned && !expectsRenewal(findHolderState(facts)))
    return wait("Wait: the lock is about to expire, and no recent renewal was seen.");
  if (facts.certainty === "possible" && facts.nodes().some(({ type }) => type !== null))
    return investigate("This key may not be a lock.", "Find out which application writes it.");
  if (!facts.areRulesLoaded)
    return investigate(
      "Rules are not loaded, and one may allow this hold or mark the key as not a lock.",
      `Check whether ${nameHolder(facts)} is making progress.`,
    );
  if (has(raised, "connection_closed") && !facts.hasReturned && facts.purpose !== "unique")
    return adviseOn({ kind: "connection_closed" });
  // Whatever became of the process that took a unique lock, the job is in the queue.
  const isAboutQueue = facts.purpose === "unique" && ["stuck", "client", "deadlock"].includes(findRow(worst).issue);
  const advice = isAboutQueue
    ? investigate("", ...listHolderSteps(facts))
    : (escalate(facts, conditions) ?? adviseOn(worst));
  if (worstRaised === undefined) return addDoubt(advice, `${describeAgeDoubt(facts)}, so it may be in normal use.`);
  return facts.confirmedBy === "cycles"
    ? addDoubt(advice, "It behaves like a lock, but so can a cache's version key.")
    : advice;
}

function addDoubt(advice: SafeAdvice, doubt: string): SafeAdvice {
  const summary = advice.steps && `${doubt} ${advice.summary}`.trim();
  return { ...advice, reason: `${doubt} ${advice.reason}`, summary };
}

/** Against a running holder that blocks others: ask it, stop it, and only then revoke. */
function escalate(facts: LockFacts, conditions: readonly Condition[]): SafeAdvice | null {
  const isOverdue = conditions.some(
    ({ kind, status, explainedBy }) => kind === "held_long" && status === "stuck" && explainedBy === null,
  );
  // A trace shows a few seconds, so it only counts against a holder that is overdue anyway.
  const isBlocking = has(conditions, "queue_stalled", "deadlock") || (has(conditions, "clients_refused") && isOverdue);
  if (!isBlocking || facts.verdict.noExpiry || has(conditions, "token_returned")) return null;
  const isDeadlock = has(conditions, "deadlock");
  const actions = listActions(facts);
  const askedMsAgo = facts.holder?.client.status === "responsive" ? facts.holder.releaseRequestedMsAgo : null;
  const steps = listHolderSteps(facts);
  if (askedMsAgo === null && actions.request_release.allowed) {
    const text = `If the logs of these processes show no progress, request a release from ${nameHolder(facts)}: that interrupts its job, and breaks the cycle.`;
    const advice = isDeadlock
      ? restate("Possible deadlock.", investigate("", { text, buttons: ["request_release"] }))
      : restate("The holder responds, but has kept others waiting for a long time.", investigate("", ...steps));
    return { ...advice, action: "request_release" };
  }
  if (askedMsAgo !== null && askedMsAgo < CLEANUP_MS)
    return wait("A release was requested. Give the holder time to clean up.");
  // A revoke only ends renewals: a lock that nobody renews is not free any sooner.
  if (!actions.revoke.allowed || !expectsRenewal(findHolderState(facts))) return null;
  const check = workStopped(nameHolder(facts));
  const stopOrRevoke = (summary: string): SafeAdvice => ({
    ...investigate(summary, ...steps, {
      text: `If you cannot stop it: ${check} Then revoke the lock.`,
      buttons: ["revoke"],
    }),
    action: "revoke",
    check,
  });
  if (askedMsAgo !== null) return stopOrRevoke("The holder has ignored a release request.");
  if (isDeadlock)
    return restate(
      "Possible deadlock.",
      stopOrRevoke("The holder cannot be asked to release. Ending one hold breaks the cycle."),
    );
  return isOverdue
    ? restate("The lock has been renewed for unusually long while others wait.", stopOrRevoke(""))
    : null;
}

function adviseWithoutIssue(facts: LockFacts): SafeAdvice {
  const { holder } = facts;
  const { meaning, ignores, age, firstStep } = PURPOSES[facts.purpose];
  if (facts.isInOutage)
    return wait("Too few nodes accept writes for the holder to renew or release the lock. Restore the nodes first.");
  if (ignores.includes("holder_disconnected")) return none(meaning);
  if (isSilent(facts) && expiresSoon(facts))
    return wait(`The holder is ${holder?.client.status}. Wait: the lock expires soon unless it is renewed.`);
  const isUnverified =
    holder?.client.status === "unknown" && facts.nodes().some(({ reading }) => reading === "unknown");
  if (isSilent(facts) || (isUnverified && !expiresSoon(facts)))
    return investigate(
      "The holder cannot be reached, possibly only for a moment.",
      `Check whether ${nameHolder(facts)} is still running.`,
    );
  if (facts.connection?.status === "closed" && !ignores.includes("connection_closed"))
    return investigate(
      "The holder disconnected, which also happens to holders that are still working. Act only if others are blocked.",
      ...listHolderSteps(facts),
    );
  if (ignores.includes("held_long")) return none(meaning);
  if (!facts.areRulesLoaded) return none("Rules are not loaded, so the expected hold time is unknown.");
  const isAgeKnown = facts.hold.isStartExact || holder?.heldMs != null;
  if (hasBaseline(facts.hold) && !isAgeKnown)
    return none(
      `${describeAgeDoubt(facts)}, so it may have been held for too long. If clients are blocked, check whether ${nameHolder(facts)} is making progress.`,
    );
  if (age === null && hasBaseline(facts.hold)) return none(`${meaning} None was seen to exceed the rule's hold time.`);
  if (hasBaseline(facts.hold)) return none("No sign of a stuck lock was observed.");
  if (age === null) return none(`${meaning} A holder that hangs is found only by a rule with a hold time.`);
  if (firstStep !== null && !facts.hold.isStartExact)
    return none(
      `${describeAgeDoubt(facts)}, so it may be in use or left behind. ${firstStep} ${describeRemoval(facts, "Only if its work is gone").text}`,
    );
  if (firstStep !== null)
    return none(`${meaning} Too few holds were observed to tell whether this one is unusually long.`);
  const steps =
    facts.certainty === "possible" || holder?.client.status === "responsive"
      ? ""
      : ` Act only if others are blocked. ${listHolderSteps(facts).map(toText).join(" ")}`;
  const doubt = isAgeKnown ? "" : ` ${describeAgeDoubt(facts)}.`;
  return none(
    `No baseline yet: too few holds were observed to tell whether this one is unusually long.${doubt}${steps}`,
  );
}

/** A holder's token that is missing from a node may have no quorum left, which only the outage hides from other clients. */
function adviseOnRestoring(facts: LockFacts): string {
  const empty = facts.nodes().flatMap(({ node, reading }) => (reading === "free" ? node : []));
  if (empty.length === 0 || !measureHolderValidityMs(facts)) return "Restore the nodes first.";
  return `Its holder may still rely on it, but has no key on ${empty.join(", ")}, so a second client may acquire it when the other nodes return. Let its validity end, or check that its work has stopped, and then restore the nodes.`;
}

function isUndecided(facts: LockFacts): boolean {
  // A single-server lock only needs its own node.
  if (isHeld(facts)) return false;
  const responding = facts.nodes().filter(({ reading }) => reading !== "unknown").length;
  return responding < (facts.verdict.kind === "possibly_held" ? facts.nodeCount : quorumOf(facts.nodeCount));
}

function expiresSoon(facts: LockFacts): boolean {
  return facts.purpose !== "shared" && !facts.verdict.noExpiry && measureTimeLeft(facts) <= EXPIRES_SOON_MS;
}
