// The sentences before the table. Each states what was seen, and healthy contention gets none of them.

import {
  capitalize,
  countOf,
  groupedBy,
  hideUnknownCodes,
  type JoinedTrace,
  joinWithAnd,
  type Rising,
} from "@/lib/contract";
import { quorumOf } from "@/lib/engine/core";
import { formatMs, formatTtl, listDifferentTtls, measureDelays, measureKeptMs } from "../answer/rows";
import type { Join, JoinedClient } from "../join/join";
import { findObstacles, isLeft } from "../join/obstacles";
import type { JoinedHold, JudgedRound } from "../join/outcomes";
import { findMedian, findTtlMs, listDone } from "../join/rounds";
import { CLOCK_ERROR_MS } from "../join/timeline";

const FINDINGS_MAX = 3;
const NAMED_MAX = 3;
/** These cannot explain why a node runs only some of a client's commands. */
const LOGIN_ERROR = /WRONGPASS|NOAUTH/;

type Finding = JoinedTrace["findings"][number];
type Rule = (client: JoinedClient, join: Join, rising: Rising) => string | null;

/** Each is asked for each client. */
const RULES: readonly (readonly [Finding["kind"], Rule])[] = [
  ["databases", usesOtherDatabase],
  ["nodes_missed", missesNodes],
  ["nodes_missed", missesGrantedNodes],
  ["too_late", isTooLate],
  ["no_quorum", isBlockedWithoutHolder],
  ["keys_left", leavesKeys],
  ["ttls", setsDifferentTtls],
];

export function listFindings(join: Join, rising: Rising): Finding[] {
  if (join.nodes.length === 1) return [];
  const overlap = describeOverlap(join);
  const found = RULES.map(([kind, rule]) =>
    join.clients.flatMap((client): Finding | [] => {
      const text = rule(client, join, rising);
      return text === null ? [] : { kind, text };
    }),
  );
  // One finding of each rule comes before the same for further clients.
  const ordered = [...found.flatMap((each) => each.slice(0, 1)), ...found.flatMap((each) => each.slice(1))];
  return [...(overlap === null ? [] : [{ kind: "overlap", text: overlap } as const]), ...ordered].slice(
    0,
    FINDINGS_MAX,
  );
}

export function summarize(join: Join): string {
  const isSingle = join.nodes.length === 1;
  // The counts are those of the table. A hold from before the trace is named only if no other followed it.
  const acquired = join.clients
    .flatMap(listAttempts)
    .flatMap(({ outcome, hold }) => (outcome === "quorum" && hold) || []);
  const holds = acquired.length > 0 ? acquired : join.holds.filter(({ outcome }) => outcome === "quorum").slice(-1);
  const holders = [...new Set(holds.map((hold) => nameHolder(hold, join)))].sort();
  const had = isSingle ? "had the lock" : "had a quorum";
  const sentences: string[] = [];
  if (holders.length > 1)
    sentences.push(`${capitalizeLabel(listNames(holders))} took turns, and ${had} ${countOf(holds.length, "time")}.`);
  else if (holders.length === 1)
    sentences.push(`${capitalizeLabel(listNames(holders))} ${had}${holds.length > 1 ? ` ${holds.length} times` : ""}.`);
  const refused = join.clients.flatMap((client) => {
    const count = listAttempts(client).filter(hasFailed).length;
    return count === 0 ? [] : { label: client.label, count };
  });
  const total = refused.reduce((sum, { count }) => sum + count, 0);
  const who = listNames(refused.map(({ label }) => label));
  if (total > 0)
    sentences.push(
      `${who} ${refused.length > 1 ? "were" : "was"} refused ${total === 1 ? "once" : countOf(total, "time")}.`,
    );
  const untraced = join.nodes.flatMap(({ node, isTracedThroughout }) => (isTracedThroughout ? [] : node));
  const unknown = join.clients.flatMap(listAttempts).filter(({ outcome }) => outcome === "unknown").length;
  if (unknown > 0)
    sentences.push(
      `Without ${nameNodes(untraced)}, it is unknown whether ${countOf(unknown, sentences.length > 0 ? "other attempt" : "attempt")} had a quorum.`,
    );
  return sentences.join(" ") || "No attempt to acquire the lock was seen.";
}

/** A hold lasts until its release, or else until its TTL has passed. */
export function findOverlaps({ holds }: Join): { first: JoinedHold; second: JoinedHold }[] {
  const findEnd = ({ isReleased, usedAt, validUntil }: JoinedHold): number =>
    isReleased ? usedAt : Math.max(usedAt, validUntil);
  let first: JoinedHold | undefined;
  return holds.flatMap((second) => {
    if (second.outcome === "unknown") return [];
    const earlier = first;
    if (first === undefined || first.token === second.token || findEnd(second) > findEnd(first)) first = second;
    const isOverlap =
      earlier !== undefined &&
      earlier.token !== second.token &&
      // The holders of a semaphore or a read lock share one key.
      !second.keys.some((key) => earlier.keys.includes(key)) &&
      Math.max(second.from, second.keys[0]?.from ?? 0) + CLOCK_ERROR_MS < findEnd(earlier);
    return isOverlap ? { first: earlier, second } : [];
  });
}

function describeOverlap(join: Join): string | null {
  const overlaps = findOverlaps(join);
  const [{ first, second } = {}] = overlaps;
  if (first === undefined || second === undefined) return null;
  const [one, other] = [nameHolder(first, join), nameHolder(second, join)];
  const both = capitalizeLabel(one === other ? `two tokens of ${one}` : `${one} and ${other}`);
  const listNodes = ({ keys }: JoinedHold): string => joinWithAnd([...new Set(keys.map(({ node }) => node))].sort());
  const lost = first.keys.filter(({ until }) => until <= second.from + CLOCK_ERROR_MS);
  const removers = join.clients.filter(({ rounds }) =>
    rounds.some(
      (round) => round.token !== first.token && listDone(round).some(({ key }) => key?.isDeleted && lost.includes(key)),
    ),
  );
  const cause = removers.length === 0 ? "" : `: ${listNames(removers.map(({ label }) => label))} deleted it`;
  let how = `Both kept keys at once, on ${listNodes(first)}, and on ${listNodes(second)}.`;
  if (second.from >= first.validUntil - CLOCK_ERROR_MS)
    how = "The first one's TTL had passed, but it extended or released the lock only after the second had acquired it.";
  else if (lost.length > 0)
    how = `The first had lost its key on ${nameNodes([...new Set(lost.map(({ node }) => node))].sort())} within its TTL${cause}.`;
  return `${both} may have held the lock at the same time${overlaps.length > 1 ? `, in ${overlaps.length} overlaps` : ""}. ${how}`;
}

function usesOtherDatabase({ label, rounds }: JoinedClient): string | null {
  const commands = rounds.flatMap((round) => [...round.commands.values()]).filter(({ database }) => database !== null);
  if (commands.length === 0) return null;
  const nodes = [...new Set(commands.map(({ node }) => node))].sort();
  return `${label} uses database ${commands[0]?.database} on ${nameNodes(nodes)}, where its keys do not exclude the clients of the configured database.`;
}

function missesNodes(client: JoinedClient, join: Join, rising: Rising): string | null {
  const attempts = listAttempts(client);
  const missed = listMissedNodes(client.rounds, join);
  const spare = join.nodes.length - quorumOf(join.nodes.length);
  // A client may stop asking once a quorum is impossible.
  const isHopeless = ({ commands }: JudgedRound): boolean =>
    [...commands.values()].filter(({ isDone }) => !isDone).length > spare;
  if (missed.length === 0 || client.isOneServer || attempts.every(isHopeless)) return null;
  const isCause = missed.length > spare;
  const all =
    attempts.length === 1 ? "its attempt had no quorum" : `none of its ${attempts.length} attempts had a quorum`;
  const mayHold = attempts.some(({ outcome }) => outcome === "may_hold")
    ? " It kept its keys, so it may count only the other nodes."
    : "";
  return `${capitalize(nameNodes(missed))} ran no command of ${client.label}${isCause ? `, so ${all}` : ""}.${mayHold}${describeErrors(missed, rising)}`;
}

/** A client's extensions or releases, and the nodes that had granted the lock but ran none of them. */
export function findMissedGrants(
  client: JoinedClient,
  kind: "extension" | "release",
  join: Join,
): { readonly rounds: readonly JudgedRound[]; readonly missed: readonly string[] } {
  const rounds = client.rounds.filter((round) => round.kind === kind && round.hold !== undefined);
  const wasGranted = (node: string): boolean => rounds.some(({ hold }) => hold?.keys.some((key) => key.node === node));
  return { rounds, missed: listMissedNodes(rounds, join).filter(wasGranted) };
}

function missesGrantedNodes(client: JoinedClient, join: Join, rising: Rising): string | null {
  for (const kind of ["extension", "release"] as const) {
    const { rounds, missed } = findMissedGrants(client, kind, join);
    if (missed.length === 0) continue;
    const asked = join.nodes.flatMap(({ node }) => (rounds.some(({ commands }) => commands.has(node)) ? node : []));
    const they = missed.length === 1 ? "it" : "they";
    return `${capitalize(nameNodes(missed))} ran no ${kind} of ${client.label}, although ${they} had granted it the lock. Its ${kind}s reached only ${joinWithAnd(asked)}.${describeErrors(
      missed,
      rising.filter(({ counter }) => !LOGIN_ERROR.test(counter)),
    )}`;
  }
  return null;
}

function isTooLate(client: JoinedClient, join: Join): string | null {
  const attempts = listAttempts(client);
  const late = attempts.filter(({ outcome }) => outcome === "too_late");
  const delays = measureDelays(late, join);
  const slow = join.nodes.flatMap(({ node }, index) => (delays[index] ? node : []));
  if (slow.length === 0) return null;
  const [least, most] = [Math.min, Math.max].map((pick) => pick(...delays.flatMap((ms) => ms || []))) as [
    number,
    number,
  ];
  const delay = most > 1.2 * least ? `up to ${formatMs(most)}` : formatMs(most);
  const ttlMs = findMedian(late.flatMap((round) => findTtlMs(round) ?? [])) ?? Number.POSITIVE_INFINITY;
  const limit =
    most >= ttlMs
      ? `which exceeds its ${formatTtl(ttlMs)}`
      : `and its release followed after ${formatMs(measureKeptMs(late, join)?.ms ?? 0)}`;
  return `The commands of ${client.label} reached ${nameNodes(slow)} ${delay} later than the first node, ${limit}. So ${late.length} of its ${countOf(attempts.length, "attempt")} had no quorum in time.`;
}

function isBlockedWithoutHolder(client: JoinedClient, join: Join): string | null {
  const attempts = listAttempts(client);
  if (attempts.length < 2 || !attempts.every(({ outcome }) => outcome === "failed")) return null;
  if (client.rounds.some(({ kind, hold }) => kind === "extension" && hold !== undefined)) return null;
  const obstacles = findObstacles(client, attempts, join);
  if (obstacles.length === 0 || obstacles.some(({ kind }) => kind === "holder")) return null;
  const causes = obstacles.slice(0, NAMED_MAX).map(({ label, nodes }) => `${label} on ${[...nodes].sort().join(", ")}`);
  return `None of the ${attempts.length} attempts of ${client.label} had a quorum, although no holder was in the way: it was refused by ${causes.join(", and by ")}.`;
}

function leavesKeys(client: JoinedClient, join: Join): string | null {
  const left = listAttempts(client)
    .filter(hasFailed)
    .flatMap(listDone)
    .flatMap(({ key }) => (key !== undefined && isLeft(key, join) ? key : []));
  if (left.length === 0) return null;
  const nodes = [...groupedBy(left, ({ node }) => node).keys()].sort();
  return `Failed attempts of ${client.label} left their keys on ${nameNodes(nodes)}, where they refuse every client until they expire.`;
}

function setsDifferentTtls(client: JoinedClient, join: Join): string | null {
  const ttls = listDifferentTtls(listAttempts(client), join);
  if (ttls === null) return null;
  const asked = join.nodes.flatMap(({ node }, index) => (ttls[index] ? { node, ttl: ttls[index] } : []));
  const parts = Array.from(
    groupedBy(asked, ({ ttl }) => ttl),
    ([ttl, own]) => `${ttl} on ${own.map(({ node }) => node).join(", ")}`,
  );
  return `${client.label} sets different TTLs: ${parts.join(", and ")}.`;
}

/**
 * MONITOR omits what Redis rejects, so a node's errors may explain why it ran nothing. Findings are kept for other
 * readers of the lock, so they have no error code that may be a key's name.
 */
function describeErrors(nodes: readonly string[], rising: Rising): string {
  const errors = rising.filter(({ node, counter }) => nodes.includes(node) && counter.startsWith("errorstat_"));
  const codes = [...new Set(hideUnknownCodes(errors).map(({ counter }) => counter.replace("errorstat_", "")))];
  const where = [...new Set(errors.map(({ node }) => node))];
  return codes.length === 0
    ? ""
    : ` ${joinWithAnd(codes)} errors are rising on ${joinWithAnd(where)}, from this or another client.`;
}

function listMissedNodes(rounds: readonly JudgedRound[], { nodes }: Join): string[] {
  return nodes.flatMap(({ node, isTracedThroughout }) =>
    isTracedThroughout && !rounds.some(({ commands }) => commands.has(node)) ? node : [],
  );
}

function listAttempts({ rounds }: JoinedClient): JudgedRound[] {
  return rounds.filter(({ kind }) => kind === "attempt");
}

function hasFailed({ outcome }: JudgedRound): boolean {
  return outcome === "failed" || outcome === "too_late";
}

const SILENT_HOLDER = "a client that sent no command";

function nameHolder({ token }: JoinedHold, { owners, findEngineClient }: Join): string {
  return owners.get(token)?.label ?? findEngineClient(token)?.name ?? SILENT_HOLDER;
}

/** A client's own name keeps its case. */
function capitalizeLabel(text: string): string {
  return text.startsWith(SILENT_HOLDER) || text.startsWith("two tokens of ") ? capitalize(text) : text;
}

function listNames(labels: readonly string[]): string {
  return labels.length > NAMED_MAX ? countOf(labels.length, "client") : joinWithAnd(labels);
}

function nameNodes(nodes: readonly string[]): string {
  return `${nodes.length === 1 ? "node" : "nodes"} ${joinWithAnd(nodes)}`;
}
