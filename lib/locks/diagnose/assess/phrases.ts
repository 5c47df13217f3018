// Phrases that several pieces of advice share. An issue shows the same steps for one lock or many, so a step that removes
// locks does not say how many.

import {
  countOf,
  describeClient,
  escapeInvisible,
  formatDuration,
  hostOf,
  PURPOSES,
  readableKey,
} from "@/lib/contract";
import { findForceExpire, listForced } from "../../holds/removals/forced-tokens";
import type { FairQueue } from "../waits/fair-queues";
import { findRefusal } from "./actions";
import type { LockFacts } from "./facts";
import { isRenewed } from "./holder-state";
import { formatCheck, investigate, type Plan, type Step } from "./plan";
import { describeRestoring } from "./restoring";

/** Waiting this long for a key to expire is quicker and safer than any action. */
export const EXPIRES_SOON_MS = 10_000;

/**
 * The step that removes a lock whose work has ended. It never names an action that the console refuses. In order:
 * 1. The console refuses, and the lock's library has no way of its own (`howToClear`): the step only says why.
 * 2. A force-expire is allowed, but the value has been changing or the lock is shared: pause new attempts first.
 * 3. Otherwise: force-expire if that is allowed, or use the library's way. Without `howToClear`, the alternative is to
 *    wait for the TTL, provided that there is one and nothing is likely to keep extending it.
 */
export function describeRemoval(facts: LockFacts, check: string, note?: string): Step {
  const { layout, verdict, refusals } = facts;
  // `refusal` is why the console does not remove this key; `refusals` are the failed attempts of other clients.
  const refusal = findRefusal(facts);
  const { howToClear, tip } = layout?.usage ?? {};
  if (refusal !== undefined && howToClear === undefined)
    return { text: `The console does not remove this key. ${refusal}` };
  // A force-expire compares the value with that of the preview. New attempts can change the value in between, or give a
  // shared lock the same reader count with other readers.
  if (refusal === undefined && (facts.hold.hasChangedValue || facts.purpose === "shared"))
    return {
      check,
      action: `${PAUSE_ATTEMPTS}, and then preview and force-expire`,
      note: "Allow attempts again afterward.",
      buttons: ["force_expire"],
    };
  // A missing unlock leaves a re-entered lock renewed for as long as its process runs.
  const mayNeverExpire =
    verdict.noExpiry || refusals?.extendsTtl || layout?.holdCount !== undefined || isRenewed(facts);
  const ways = [refusal === undefined ? "force-expire" : [], howToClear ?? (mayNeverExpire ? [] : "wait for the TTL")];
  return {
    check,
    action: ways.flat().join(" or "),
    note: tip ?? note,
    buttons: refusal === undefined ? ["force_expire"] : [],
  };
}

/** What a long hold means for the application; null if that is unknown, or there may have been many holds. */
export function describeImpact({ purpose, hold }: LockFacts): string | null {
  return hold.maybeRetakenAt === undefined ? PURPOSES[purpose].impact : null;
}

/** How to keep a value from changing between the preview and the action. */
export const PAUSE_ATTEMPTS = "stop new attempts on this lock, let running ones finish";

export const CHECK_UNIT =
  "The TTL is over a year. Check its unit, and whether the client passes a timestamp instead of a duration.";

export const WHO_KEEPS_RENEWING = "A hung job keeps renewing, and so does a leader, or code that skipped its release.";
export const ONLY_IF_BLOCKED = "Act only if work is blocked.";
export const ONLY_IF_LOCK = "Act only if this key is a lock, and work is blocked.";

/** The check before a force-expire. It asks about the work, since a healthy process can leak a lock. */
export function hasEnded(work: string): string {
  return `${work} has ended, and no other process continues it`;
}

/** The check before a lock is taken from a holder that may still run. */
export function isStoppedOrFenced(holder: string): string {
  return `the work of ${holder} has stopped, or a fencing token protects its writes`;
}

export function workStopped(holder: string): string {
  return formatCheck(isStoppedOrFenced(holder));
}

export function workEnded(holder: string): string {
  return formatCheck(hasEnded(`the work of ${holder}`));
}

export function nameHolder({ holder }: LockFacts): string {
  return holder === null ? "the holder" : escapeClientText(describeClient(holder.client));
}

export function nameHost({ connection, showsAddresses }: LockFacts): string {
  if (!connection || !showsAddresses) return "the holder's host";
  return `${hostOf(connection.address)}${connection.name === null ? "" : ` (${escapeClientText(connection.name)})`}`;
}

/** Escapes text that a client chose, and replaces its backticks, which would make it appear as a command to run. */
export function escapeClientText(text: string): string {
  return escapeInvisible(text).replaceAll("`", "'");
}

export function hasLastingKey({ nodes }: Pick<LockFacts, "nodes">): boolean {
  return nodes().some(
    ({ type, remainingMs }) => type !== null && (remainingMs === null || remainingMs > EXPIRES_SOON_MS),
  );
}

/** Advice for a force-expired token beside another client's keys. */
export const LEAVE_NEW_HOLDER: Plan = investigate(
  "Some nodes still have a token that was force-expired.",
  "Leave the current holder alone. Finish the force-expire, or wait for the old token to expire.",
);

/**
 * Advice for a condition that the nodes cause, not the holder. It names the first cause that applies: unreadable nodes,
 * a single server that is a cut-off replica, agreeing nodes whose votes do not all count, a force-expired token that is
 * left on some nodes, or any other disagreement.
 *
 * @param areTtlsUneven makes the nodes count as disagreeing even if they have the same key
 */
export function adviseOnNodes(facts: LockFacts, areTtlsUneven = false): Plan {
  const nodes = facts.nodes();
  const read = nodes.filter(({ reading }) => reading !== "unknown");
  const differ = areTtlsUneven || new Set(read.map(({ fingerprint, type }) => fingerprint ?? type)).size > 1;
  if (read.length < nodes.length)
    return investigate(
      `Some nodes are down or cannot be read.${differ ? " The other nodes do not all report the same key and TTL." : ""}`,
      describeRestoring(facts),
    );
  // A single server counts unless it is a replica without a link to its primary.
  if (nodes.length === 1 && nodes[0]?.notCounted !== undefined)
    return investigate(
      "The server is a replica with no link to its primary, so its keys may be out of date.",
      "Restore replication, or connect to the primary.",
    );
  if (!differ && nodes.some(({ notCounted, quarantined }) => notCounted !== undefined || quarantined))
    return investigate("The nodes agree, but not all of their votes count.", "Check the condition of each node.");
  const forced = listForced(facts.holds);
  if (
    nodes.some(
      ({ fingerprint }) =>
        fingerprint && fingerprint !== facts.verdict.fingerprint && findForceExpire(forced, fingerprint),
    )
  )
    // Only a key that is known to be old can be finished.
    return facts.missedKeys === undefined
      ? {
          ...LEAVE_NEW_HOLDER,
          steps: [{ text: "Leave the current holder alone. Check that the old one has stopped." }],
        }
      : LEAVE_NEW_HOLDER;
  return investigate(
    "The nodes do not all report the same key and TTL.",
    "Check the nodes and the client's connections.",
  );
}

/** Says who is first in a fair lock's queue. It omits the timeout, which would be wrong a second later. */
export function describeFairQueue({ key, dead }: FairQueue): string {
  const head =
    dead === 0 ? "a connected waiter, which acquires next" : `${countOf(dead, "waiter")} with no known connection`;
  return `The fair lock queue ${escapeClientText(readableKey(key))} is headed by ${head}.`;
}

export function explainFairQueue(queue: FairQueue): string {
  if (queue.dead === 0) return describeFairQueue(queue);
  const end = queue.clearsInMs === null ? "at an unknown time" : `in ${formatDuration(queue.clearsInMs)}`;
  return `${describeFairQueue(queue)} Clients of the fair lock are refused until these entries time out, ${end}.`;
}

/** Rounded down to seconds, and then to minutes, so that a text stays true for a while. */
export function formatAge(ms: number | null | undefined): string {
  const ageMs = Math.max(0, ms ?? 0);
  return formatDuration(ageMs < 1000 ? ageMs : ageMs - (ageMs % (ageMs < 60_000 ? 1000 : 60_000)));
}
