// Advice on the errors that keep occurring on the nodes. Redis counts them for a whole server, so they are offered as a
// possible cause, and only where the lock itself shows that a write may have failed.

import { joinWithAnd } from "@/lib/contract";
import type { LockFacts, ServerError } from "./facts";
import { findHolderState } from "./holder-state";
import { countExpiries } from "./past-advice";
import { type Plan, toStep } from "./plan";
import type { Situation } from "./situation";

/** One step for each error that may keep a client from acquiring a free lock. */
export function listAcquireRemedies({ serverErrors = [] }: LockFacts): string[] {
  return listRemedies(serverErrors.filter(({ mayBeHarmless }) => !mayBeHarmless));
}

/** Puts the errors that may fail a renewal or a release first, since a longer TTL or a removal would not cure them. */
export function addServerErrors(plan: Plan, situation: Situation): Plan {
  const errors = selectErrors(situation);
  if (errors.length === 0) return plan;
  const places = errors.map(({ code, nodes }) =>
    situation.facts.nodeCount > 1 ? `${code} errors on ${joinWithAnd(nodes)}` : `${code} errors`,
  );
  const caveat = `${joinWithAnd(places)} keep occurring. They may not concern this lock, or may be why a renewal or release fails.`;
  return {
    ...plan,
    action: plan.action === "none" || plan.action === "wait" ? "investigate" : plan.action,
    caveats: [caveat, ...plan.caveats],
    steps: [...listRemedies(errors).map(toStep), ...plan.steps],
  };
}

function selectErrors({ facts, issue, dataSign, isFree }: Situation): readonly ServerError[] {
  const { serverErrors = [] } = facts;
  if (serverErrors.length === 0 || dataSign !== null || facts.isRevoked || facts.purpose === "expire") return [];
  const renewal = findHolderState(facts)?.renewal;
  const hasExpired = issue?.kind === "expiring" || (isFree && countExpiries(facts) > 0);
  if (hasExpired || renewal === "stopped") return serverErrors;
  // Healthy holders are late too.
  if (renewal === "late") return serverErrors.filter(({ mayBeHarmless }) => !mayBeHarmless);
  // A release that some nodes refuse leaves the key on those, and removes it from the others.
  const keyless = facts.nodes().flatMap(({ node, reading }) => (reading === "free" ? node : []));
  if (isFree || keyless.length === 0) return [];
  return serverErrors.filter(({ nodes }) => !nodes.some((node) => keyless.includes(node)));
}

function listRemedies(errors: readonly ServerError[]): string[] {
  return [...new Set(errors.map(({ remedy }) => remedy))];
}
