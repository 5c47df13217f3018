// Turns one client's rounds into the rows of the table.

import { countOf, formatDuration, groupedBy, type JoinedRow, joinWithAnd, type TraceCommand } from "@/lib/contract";
import type { Join, JoinedClient } from "../join/join";
import { findObstacles } from "../join/obstacles";
import type { JudgedRound } from "../join/outcomes";
import { findMedian, findTtlMs, listDone } from "../join/rounds";
import type { TimedCommand } from "../join/timeline";

const GROUPS_MAX = 8;
/** A smaller difference between the nodes is ordinary. */
const DELAY_MS_MIN = 20;
const TTL_RATIO_MIN = 2;
const NOUNS = { attempt: "attempt", extension: "extension", release: "release", clean_up: "clean-up" } as const;
const KINDS: readonly string[] = Object.keys(NOUNS);

export interface RowSetup {
  readonly join: Join;
  /** Converts the join's clock to Unix time. */
  toUnixTime(at: number): number;
  toCommand(command: TimedCommand): TraceCommand | null;
}

export function listRows(client: JoinedClient, setup: RowSetup): JoinedRow[] {
  const { join } = setup;
  const rank = (label: string): number => (KINDS.includes(label) ? KINDS.indexOf(label) : KINDS.length);
  const byLabel = groupedBy(client.rounds, ({ kind, commands }) =>
    kind === "write" ? ([...commands.values()][0]?.name ?? kind) : kind,
  );
  return [...byLabel]
    .sort(([a], [b]) => rank(a) - rank(b))
    .map(([label, rounds], index) => {
      const kind = rounds[0].kind as JoinedRow["kind"];
      const nodes = join.nodes.map(({ node, isTracedThroughout }) => {
        const ran = rounds.flatMap(({ commands }) => commands.get(node) ?? []);
        const done = ran.filter(({ isDone }) => isDone).length;
        return ran.length > 0 || isTracedThroughout ? { ran: ran.length, done } : null;
      });
      return {
        kind,
        label: kind === "write" ? `${rounds.length} ${label}` : countOf(rounds.length, NOUNS[kind]),
        count: rounds.length,
        quorums: rounds.filter(({ outcome }) => outcome === "quorum").length,
        nodes,
        result: describeResult(rounds, join),
        differences: index === 0 ? listDifferences(rounds, join) : [],
        groups: listGroups(client, rounds, setup),
      };
    });
}

function describeResult(rounds: readonly JudgedRound[], join: Join): string {
  const select = (outcome: JudgedRound["outcome"]) => rounds.filter((round) => round.outcome === outcome);
  const kind = rounds[0]?.kind;
  if (kind === "release") {
    const late = rounds.flatMap(({ hold, at }) =>
      hold !== undefined && at > hold.validUntil ? at - hold.validUntil : [],
    );
    return late.length === 0 ? "" : `${late.length} came about ${formatMs(findMedian(late) ?? 0)} after the TTL's end`;
  }
  if (kind !== "attempt" && kind !== "extension") return "";
  const [quorums, possible, unknown] = [select("quorum"), select("may_hold"), select("unknown")];
  const parts = [
    quorums.length > 0 && `${quorums.length} ${join.nodes.length === 1 ? "granted" : "had a quorum"}`,
    possible.length > 0 && `${possible.length} had a majority of the nodes that it asks`,
    unknown.length > 0 && `quorum unknown for ${unknown.length}`,
  ].filter(Boolean);
  if (parts.length === 0) parts.push(describeFailure(join, select("too_late").length > 0));
  const keptMs =
    kind === "attempt" ? measureKeptMs([quorums, possible].find((each) => each.length > 0) ?? rounds, join) : undefined;
  const ttlMs = findMedian(rounds.flatMap((round) => findTtlMs(round) ?? []));
  if (keptMs !== undefined) parts.push(`kept for ${keptMs.isOpen ? "at least " : ""}${formatMs(keptMs.ms)}`);
  if (ttlMs !== undefined) parts.push(formatTtl(ttlMs));
  return parts.join(", ");
}

function describeFailure({ nodes }: Join, isLate: boolean): string {
  if (nodes.length === 1) return "refused";
  return isLate ? "no quorum in time" : "no quorum";
}

/** The median time for which the attempts kept a key. `isOpen` if none of the keys had gone by the end. */
export function measureKeptMs(
  rounds: readonly JudgedRound[],
  { until }: Join,
): { ms: number; isOpen: boolean } | undefined {
  const grants = rounds.flatMap(listDone).flatMap(({ at, key }) => (key ? { at, end: key.until } : []));
  const ended = grants.filter(({ end }) => end <= until);
  const ms = findMedian((ended.length > 0 ? ended : grants).map(({ at, end }) => Math.min(end, until) - at));
  return ms === undefined ? undefined : { ms: Math.max(0, ms), isOpen: ended.length === 0 };
}

/** By node: how much later than the first node it usually ran the rounds; 0 if that is within the clocks' error. */
export function measureDelays(rounds: readonly JudgedRound[], { nodes }: Join): (number | undefined)[] {
  const medians = nodes.map(({ node }) =>
    findMedian(
      rounds.flatMap(({ at, commands }) => (commands.get(node)?.at ?? Number.NaN) - at).filter(Number.isFinite),
    ),
  );
  const first = Math.min(...medians.flatMap((ms) => ms ?? []));
  const firstErrorMs = nodes[medians.indexOf(first)]?.errorMs ?? 0;
  return medians.map((ms, index) =>
    ms === undefined || ms - first >= DELAY_MS_MIN + firstErrorMs + (nodes[index]?.errorMs ?? 0) ? ms && ms - first : 0,
  );
}

function listDifferences(rounds: readonly JudgedRound[], join: Join): JoinedRow["differences"] {
  const byNode = join.nodes.map(({ node }) => rounds.flatMap(({ commands }) => commands.get(node) ?? []));
  const delays = measureDelays(rounds, join);
  const databases = byNode.map((own) => own.find(({ database }) => database !== null)?.database);
  const ttls = listDifferentTtls(rounds, join);
  const lines: JoinedRow["differences"] = [];
  if (delays.some(Boolean)) lines.push({ label: "later by", nodes: delays.map((ms) => (ms ? formatMs(ms) : "")) });
  if (databases.some((each) => each !== undefined))
    lines.push({ label: "in database", nodes: databases.map((each) => `${each ?? ""}`) });
  if (ttls !== null) lines.push({ label: "TTL", nodes: ttls });
  return lines;
}

/** The usual TTL on each node, as text; null if the nodes agree. Only rounds that set a TTL on several nodes count. */
export function listDifferentTtls(rounds: readonly JudgedRound[], { nodes }: Join): string[] | null {
  const listTtls = ({ commands }: JudgedRound): number[] => [...commands.values()].flatMap(({ ttlMs }) => ttlMs ?? []);
  const uneven = rounds.filter((round) => Math.max(...listTtls(round)) > TTL_RATIO_MIN * Math.min(...listTtls(round)));
  if (2 * uneven.length <= rounds.filter((round) => listTtls(round).length > 1).length) return null;
  return nodes.map(({ node }) => {
    const ms = findMedian(uneven.flatMap(({ commands }) => commands.get(node)?.ttlMs ?? []));
    return ms === undefined ? "" : formatTtl(ms).replace("TTL ", "");
  });
}

function listGroups(client: JoinedClient, rounds: readonly JudgedRound[], setup: RowSetup): JoinedRow["groups"] {
  const { join, toUnixTime, toCommand } = setup;
  const listStates = ({ commands }: JudgedRound): JoinedRow["groups"][number]["nodes"] =>
    join.nodes.map(({ node, isTracedThroughout }) => {
      const command = commands.get(node);
      if (command === undefined) return isTracedThroughout ? "none" : "untraced";
      return command.isDone ? "done" : "no_effect";
    });
  const groups = [...groupedBy(rounds, (round) => `${listStates(round)} ${round.outcome}`).values()];
  return groups
    .toSorted((a, b) => b.length - a.length)
    .slice(0, GROUPS_MAX)
    .sort(([a], [b]) => a.at - b.at)
    .map((alike) => {
      const [first] = alike;
      const obstacles = first.outcome === "failed" ? findObstacles(client, alike, join).map(({ label }) => label) : [];
      const result = [
        first.outcome !== undefined && join.nodes.length > 1 && `${listDone(first).length} of ${join.nodes.length}`,
        first.outcome === "too_late" && "too late",
        obstacles.length > 0 && `refused by ${joinWithAnd(obstacles.slice(0, 3))}`,
      ];
      return {
        at: toUnixTime(first.at),
        until: toUnixTime(alike.at(-1)?.at ?? first.at),
        count: alike.length,
        nodes: listStates(first),
        result: result.filter(Boolean).join(", "),
        commands: join.nodes.flatMap(({ node }) => {
          const sent = first.commands.get(node);
          const command = sent === undefined ? null : toCommand(sent);
          return command === null ? [] : { node, command };
        }),
      };
    });
}

export function formatMs(ms: number): string {
  return ms < 1 ? "under 1ms" : formatDuration(Math.round(ms));
}

export function formatTtl(ms: number): string {
  return Number.isFinite(ms) ? `TTL ${formatMs(ms)}` : "no TTL";
}
