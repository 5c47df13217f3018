// Applies one *observation* to a recorded hold: a reading of its keys, a report of its client, a traced command, an
// operator's action, and so on (`observation.ts` describes each kind). `step` returns a changed copy of the hold, and
// the *events* on which the caller acts, such as `lost`. Every observation goes through this one function. A hold ends
// once: later observations may explain its end, but never reopen it.

import type { Hold, HoldRecord } from "@/lib/contract";
import type { ServerDisruption } from "../observe/servers/server-disruption";
import { applyAbsence, applyDisruptions, applyReading, explainEnd } from "./apply/apply-readings";
import { applyAssessment, applyClaim, applyLateRelease, applySettling, applyWaiters } from "./apply/apply-reports";
import { applyConnections, applyRefusals, applyTracedStart, findAlarmingClose } from "./apply/apply-traces";
import { copyState } from "./apply/copy";
import type { Observation } from "./observation";
import { proveActivity, proveByReport } from "./overlaps/proven-span";
import { append, CLAIMS_FOR_PROOF, type HoldDraft, type HoldState, isLasting } from "./state";

export type HoldEvent =
  | { readonly kind: keyof typeof EVENTS }
  /** `open` is the condition as it was while it lasted. */
  | { readonly kind: "condition_ended"; readonly open: Hold["conditions"][number]; readonly until: number };

export interface Step {
  readonly hold: HoldState;
  readonly events: readonly HoldEvent[];
}

/** @param disruptions what is known to have happened to the servers */
export function step(before: HoldState, observation: Observation, disruptions: readonly ServerDisruption[]): Step {
  const hold = copyState(before);
  apply(hold, observation, disruptions);
  const events: HoldEvent[] = [];
  for (const { event, hasHappened } of TESTS) if (hasHappened(before, hold)) events.push(event);
  const open = before.record.conditions.at(-1);
  if (open?.until === null && hold.record.conditions.at(-1) !== open) {
    const until = hold.record.conditions.findLast((each) => each.until !== null)?.until ?? open.from;
    events.push({ kind: "condition_ended", open, until });
  }
  return { hold, events };
}

function apply(hold: HoldDraft, observation: Observation, disruptions: readonly ServerDisruption[]): void {
  switch (observation.kind) {
    case "reading":
      applyReading(hold, observation, disruptions);
      break;
    case "absence":
      applyAbsence(hold, observation, disruptions);
      break;
    case "assessment":
      applyAssessment(hold, observation);
      break;
    case "waiters":
      applyWaiters(hold, observation.waiters, observation.at);
      break;
    case "action":
      if (observation.action) hold.record.actions = append(hold.record.actions, observation.action);
      if (observation.tokenRemoval) hold.tokenRemovals = append(hold.tokenRemovals, observation.tokenRemoval);
      explainEnd(hold, disruptions);
      break;
    case "claim":
      // A *claim* is a client's report that it still holds the lock. The hold may lack its client, because whatever
      // removed the lock's keys may also have removed the client's record from Redis.
      hold.record.client ??= observation.client;
      proveByReport(hold, observation);
      applyClaim(hold, observation.at);
      explainEnd(hold, disruptions);
      break;
    case "loss":
      hold.record.client ??= observation.client;
      hold.claims = Math.max(hold.claims, CLAIMS_FOR_PROOF);
      explainEnd(hold, disruptions);
      break;
    case "late_release":
      proveByReport(hold, observation);
      applyLateRelease(hold, observation);
      break;
    case "connections":
      applyConnections(hold, observation.connections);
      break;
    case "refusals":
      applyRefusals(hold, observation);
      break;
    case "traced_start":
      applyTracedStart(hold, observation.at);
      break;
    case "traced_end":
      hold.tracedEnd = observation.end;
      explainEnd(hold, disruptions);
      break;
    case "traced_release":
      hold.isReleasedAfterLastTtl = observation.followsLastTtl;
      // A trace saw a release after the keys had gone. With `followsLastTtl`, the holder had shortened the TTL before.
      // It may have finished then and left the key as a cooldown, so the release does not prove that it still worked.
      if (observation.followsLastTtl) explainEnd(hold, disruptions);
      else if (observation.comparesToken) proveActivity(hold.record, observation.at);
      applyLateRelease(hold, { at: observation.at, latestAt: observation.at });
      break;
    case "timing":
      hold.record.startedAt = Math.round(Math.min(observation.startedAt, hold.record.firstSeenAt));
      hold.record.endedAt = Math.round(observation.endedAt);
      hold.record.seenAt = hold.record.endedAt;
      break;
    case "disruptions":
      applyDisruptions(hold, observation.at, disruptions);
      break;
    case "settled":
      if (observation.isAttempt) hold.record.kind = "keys";
      applySettling(hold, observation.holder, observation.at);
      break;
    case "family":
      Object.assign(hold.record, observation.fields);
      break;
    default:
      observation satisfies never;
  }
}

type Test = (before: HoldState, after: HoldState) => boolean;

/** The events that `step` emits, each with a test on the hold before and after the observation. */
const EVENTS = {
  confirmed: (before, after) => after.isConfirmed && !before.isConfirmed,
  /** It was not observed for a while, and has lasted. */
  resumed: (before, after) => isLasting(after) && !before.isObserved,
  /** It has ended, or is no longer observed. */
  left: (before, after) => isLasting(before) && !isLasting(after),
  lost: (before, after) => isLost(after) && !isLost(before),
  /** Its client has reported the hold again after it was lost. */
  claimed: (before, after) => isLost(after) && after.claimedAt !== before.claimedAt,
  /** `provenFrom`, the time by which the hold had certainly begun, has changed. */
  start_proven: (before, after) => after.record.provenFrom !== before.record.provenFrom,
  /** Its holder is now known to have released it after its keys had gone. */
  released_late: (before, after) => after.record.releasedAt !== before.record.releasedAt,
  /** Its holder has crashed, has not after all, or is now known to have kept others waiting. */
  crash: ({ record: before }, { record }) =>
    record.isCrash !== before.isCrash || (record.isCrash && before.waits.length === 0 && record.waits.length > 0),
  /** It was renewed after its connection had closed. */
  outlasted_connection: ({ record: before }, { record }) =>
    record.connections !== before.connections &&
    record.renewals > before.renewals &&
    findAlarmingClose(before) !== null,
  /** It has ended, and is now passed on to the statistics and baselines. */
  counted: (before, after) => after.isCounted && !before.isCounted,
  /** It has changed in a way that is stored at once. */
  revised: ({ record: before }, { record, isNotable }) =>
    record.actions !== before.actions ||
    // A CLI command learns of holders and waiters only from the stored hold. A hold gets its `pattern` (its family)
    // before it is first stored.
    (record.pattern !== "" &&
      (record.connections !== before.connections ||
        record.refusals?.waiting?.count !== before.refusals?.waiting?.count)) ||
    (isNotable && record.conditions !== before.conditions) ||
    ((before.end !== null || record.end === "lost") && !hasSameEnd(before, record)),
} satisfies Record<string, Test>;

const TESTS = Object.entries<Test>(EVENTS).map(([kind, hasHappened]) => ({
  event: { kind } as HoldEvent,
  hasHappened,
}));

function isLost({ record: { kind, end }, isConfirmed }: HoldState): boolean {
  return end === "lost" && kind === "hold" && isConfirmed;
}

function hasSameEnd(one: HoldRecord, other: HoldRecord): boolean {
  return one.end === other.end && one.lostBy === other.lostBy && one.mayBeLostBy === other.mayBeLostBy;
}
