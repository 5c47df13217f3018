// Says who had the lock, for a trace without a finding.

import { capitalize, countOf } from "@/lib/contract";
import { distinct, type Finding, listNames, nameNodes, type TraceFacts } from "../find/finding";
import { hasFailed, isRefused, listRounds, nameOwner } from "../find/tests/each-client";
import type { Join, JoinedClient } from "../join/join";
import type { JoinedHold, JudgedRound } from "../join/outcomes";
import { findEnd } from "../join/overlaps";
import { listDone } from "../join/rounds";
import { compareSenders } from "../join/senders";
import { CLOCK_ERROR_MS } from "../join/timeline";

const UNFOLLOWED = ["counter", "uncertain"];
/** A command this early may belong to an attempt from before the trace. */
const EDGE_MS = 100;

/** Why holds may have overlapped although none is proven to, as a clause; null if each ended before the next began. */
export function findDoubt({ join }: TraceFacts): string | null {
  const doubts = join.clients.flatMap(({ rounds }) =>
    rounds.flatMap(({ at, doubt, hold }) => (hold === undefined && at < join.from + EDGE_MS ? [] : (doubt ?? []))),
  );
  const isOpen = ({ isReleased, keys }: JoinedHold): boolean =>
    !isReleased && !keys.some(({ hasLastTtl, isTakenOver }) => hasLastTtl || isTakenOver);
  const open = join.holds.filter((hold, index) => isOpen(hold) && join.holds[index + 1] !== undefined).length;
  if (join.omittedCommands > 0) return "the later commands were too many to judge";
  if (join.clients.some(mayShareToken)) return "several requests may use the holder's token at once";
  // Two processes can share a name as their value.
  const isPooled = ({ isUnique, sender, uses }: JoinedHold): boolean =>
    !isUnique && uses.some((use) => compareSenders(use, sender ?? use) === "unnamed");
  if (doubts.includes("unnamed") || join.holds.some(isPooled))
    return "unnamed connections of one host cannot be told apart";
  if (open > 0) return `${countOf(open, "hold")} had no release by its holder before the next began`;
  if (doubts.length > 0) return "some commands may belong to another hold";
  // Its client may ask fewer nodes. The commands of two clients with one value can also look like one slow attempt.
  const mayCount = (round: JudgedRound): boolean =>
    hasFailed(round) && 2 * listDone(round).length > round.commands.size;
  if (join.clients.some((client) => listRounds(client, "attempt").some(mayCount)))
    return "an attempt without a quorum may have counted as a hold for its client";
  if (join.otherDatabases.size > 0) return "the name is also used in another database";
  return join.overlaps.length + join.deletions.length > 0 ? "a holder lost its keys, or shared the lock" : null;
}

/** One script can both acquire and renew. That is harmless if its client has a new token for each hold. */
function mayShareToken(client: JoinedClient): boolean {
  const held = listRounds(client, "attempt").flatMap(({ hold }) => hold?.token ?? []);
  const hasNewTokens = held.length > 1 && distinct(held).length === held.length;
  return client.rounds.some(
    (round) => round.outcome === "own_token" || (round.mayShareToken && (round.kind === "attempt" || !hasNewTokens)),
  );
}

/** Whether the trace saw every node for its whole duration, and could infer the effect of each command. */
export function isComplete({ join, totals }: TraceFacts, findings: readonly Finding[]): boolean {
  const isTraced = join.nodes.every(({ isTracedThroughout, period }) => isTracedThroughout && period?.isComplete);
  return isTraced && totals !== null && join.omittedCommands === 0 && isFollowed(findings);
}

export function isFollowed(findings: readonly Finding[]): boolean {
  return !findings.some(({ kind }) => UNFOLLOWED.includes(kind));
}

export function summarize(facts: TraceFacts, findings: readonly Finding[]): string {
  const { join } = facts;
  const attempts = join.clients.flatMap((client) => listRounds(client, "attempt"));
  const doubt = findDoubt(facts);
  const isHarmless = findings.every(({ level }) => level !== "harm");
  const isHealthy = isHarmless && doubt === null && isFollowed(findings);
  const refused = join.clients.filter((client) => listRounds(client, "attempt").some(isRefused));
  const refusals = attempts.filter(isRefused).length;
  const failures = attempts.filter(hasFailed).length - refusals;
  const unknown = attempts.filter(({ outcome }) => outcome === "unknown").length;
  const repeated = attempts.filter(({ outcome }) => outcome === "own_token").length;
  const untraced = join.nodes.flatMap(({ node, isTracedThroughout }) => (isTracedThroughout ? [] : node));
  // The counts are those of the table. A hold from before the trace is named only if no other followed it.
  const acquired = attempts.flatMap(({ outcome, hold }) => (outcome === "quorum" && hold) || []);
  const holds = acquired.length > 0 ? acquired : join.holds.filter(({ outcome }) => outcome === "quorum").slice(-1);
  const isExclusive = isHealthy && !isShared(join.holds);
  const who = listNames(
    refused.map(({ label }) => label),
    "",
  );
  const sentences = [
    holds.length > 0 && describeHolders(holds, join, isExclusive),
    refusals > 0 &&
      `${who} ${refused.length > 1 ? "were" : "was"} refused ${refusals === 1 ? "once" : countOf(refusals, "time")}.`,
    failures > 0 &&
      `${countOf(failures, refusals > 0 ? "other attempt" : "attempt")} ${join.nodes.length === 1 ? "failed" : "had no quorum"}.`,
    repeated > 0 && `${countOf(repeated, "attempt")} had the holder's own token, and may have been granted.`,
    unknown > 0 &&
      `Without ${nameNodes(untraced)}, it is unknown whether ${countOf(unknown, unknown < attempts.length ? "other attempt" : "attempt")} had a quorum.`,
    acquired.length > 0 && isExclusive && isComplete(facts, findings) && "No overlap was seen.",
    acquired.length > 0 && isHarmless && doubt !== null && `Whether holds overlapped is unknown: ${doubt}.`,
  ];
  return sentences.filter(Boolean).join(" ") || "No attempt to acquire the lock was seen.";
}

function describeHolders(holds: readonly JoinedHold[], join: Join, isExclusive: boolean): string {
  const holders = distinct(holds.map(({ token }) => nameOwner(token, join))).sort();
  const [{ keys = [] } = {}] = holds;
  if (holders[0] === null && holders.length === 1)
    return `The lock ${keys.some(({ until }) => until > join.until) ? "is held" : "was held at the start"}, and its holder sent no command with its token.`;
  const who = listNames(holders, capitalize("a client"));
  const had = `${join.nodes.length === 1 ? "had the lock" : "had a quorum"}${holds.length > 1 ? ` ${holds.length} times` : ""}`;
  if (holders.length > 1 && isExclusive) return `${who} took turns, and ${had}.`;
  const extensions = holds.flatMap(({ uses }) => uses).filter(({ outcome }) => outcome === "quorum").length;
  return `${who} ${had}${extensions > 0 ? `, and extended it ${extensions === 1 ? "once" : countOf(extensions, "time")}` : ""}.`;
}

/** Whether two holds had one key at the same time, as those of a semaphore or a read lock do. */
function isShared(holds: readonly JoinedHold[]): boolean {
  return holds.some((hold, index) => {
    const before = holds[index - 1];
    return (
      before !== undefined &&
      hold.from + CLOCK_ERROR_MS < findEnd(before) &&
      hold.keys.some((key) => before.keys.includes(key))
    );
  });
}
