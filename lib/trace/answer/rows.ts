// Turns one client's rounds into the rows of the table.

import { countOf, type JoinedRow, type JoinedTrace, joinWithAnd, type TraceCommand } from "@/lib/contract";
import { distinct, listNames, type TraceFacts } from "../find/finding";
import { isRefused, nameOwner } from "../find/tests/each-client";
import type { Join, JoinedClient } from "../join/join";
import { formatMs, formatTtl, listDifferentTtls, measureDelays, measureKeptMs } from "../join/measures";
import { findObstacles } from "../join/obstacles";
import type { JoinedHold, JudgedRound } from "../join/outcomes";
import { findMedian, findTtlMs, listDone } from "../join/rounds";
import { CLOCK_ERROR_MS, type TimedCommand } from "../join/timeline";

export const CLIENTS_MAX = 20;
const GROUPS_MAX = 8;
const NOUNS = { attempt: "attempt", extension: "extension", release: "release", clean_up: "clean-up" } as const;
const KINDS: readonly string[] = Object.keys(NOUNS);

export interface RowSetup {
  readonly facts: TraceFacts;
  /** Converts the join's clock to Unix time. */
  toUnixTime(at: number): number;
  toCommand(command: TimedCommand): TraceCommand | null;
}

/** The busiest clients, in the order of their labels. */
export function listClients(setup: RowSetup): JoinedTrace["clients"] {
  const { clients, deletions } = setup.facts.join;
  const listed = clients.toSorted((a, b) => b.rounds.length - a.rounds.length).slice(0, CLIENTS_MAX);
  const victims = new Map(deletions.flatMap(({ round, hold, level }) => (level === "guess" ? [] : [[round, hold]])));
  return clients
    .filter((client) => listed.includes(client))
    .map((client) => {
      const { label, host, isInferred } = client;
      return { label, host, isInferred, rows: listRows(client, victims, setup) };
    });
}

/** @param victims the hold whose keys a round deleted */
function listRows(client: JoinedClient, victims: ReadonlyMap<JudgedRound, JoinedHold>, setup: RowSetup): JoinedRow[] {
  const { join } = setup.facts;
  const rank = (label: string): number => (KINDS.includes(label) ? KINDS.indexOf(label) : KINDS.length);
  const byLabel = Map.groupBy(client.rounds, ({ kind, commands }) =>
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
      const deleted = distinct(
        rounds.flatMap((round) => victims.get(round) ?? []).map(({ token }) => nameOwner(token, join)),
      );
      return {
        kind,
        label: kind === "write" ? `${rounds.length} ${label}` : countOf(rounds.length, NOUNS[kind]),
        count: rounds.length,
        quorums: rounds.filter(({ outcome }) => outcome === "quorum").length,
        nodes,
        result:
          deleted.length > 0 ? `deleted the keys of ${listNames(deleted, "the holder")}` : describeResult(rounds, join),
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
      hold?.keys.some(({ isDeleted }) => !isDeleted) && at > hold.validUntil + CLOCK_ERROR_MS
        ? at - hold.validUntil
        : [],
    );
    if (late.length > 0) return `${late.length} came about ${formatMs(findMedian(late) ?? 0)} after the TTL's end`;
    return rounds.some((round) => listDone(round).length > 0) ? "" : "found no key of its own";
  }
  if (kind !== "attempt" && kind !== "extension") return "";
  const [quorums, possible, unknown] = [select("quorum"), select("may_hold"), select("unknown")];
  const repeated = select("own_token").length;
  const parts = [
    quorums.length > 0 && `${quorums.length} ${join.nodes.length === 1 ? "granted" : "had a quorum"}`,
    possible.length > 0 && `${possible.length} had no quorum, but may have counted as held`,
    unknown.length > 0 && `quorum unknown for ${unknown.length}`,
    repeated > 0 && `${repeated} found its own token, and may have been granted`,
  ].filter(Boolean);
  if (parts.length === 0) parts.push(describeFailure(rounds, join));
  else if (kind === "extension" && select("failed").length > 0) parts.push(`${select("failed").length} failed`);
  const keptMs =
    kind === "attempt" ? measureKeptMs([quorums, possible].find((each) => each.length > 0) ?? rounds, join) : undefined;
  const ttlMs = findMedian(rounds.flatMap((round) => findTtlMs(round) ?? []));
  if (keptMs !== undefined) parts.push(`kept for ${keptMs.isOpen ? "at least " : ""}${formatMs(keptMs.ms)}`);
  if (ttlMs !== undefined) parts.push(formatTtl(ttlMs));
  return parts.join(", ");
}

function describeFailure(rounds: readonly JudgedRound[], { nodes }: Join): string {
  if (nodes.length === 1) return rounds.some(isRefused) ? "refused" : "failed";
  return rounds.some(({ outcome }) => outcome === "too_late") ? "no quorum in time" : "no quorum";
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

function listGroups(client: JoinedClient, rounds: readonly JudgedRound[], setup: RowSetup): JoinedRow["groups"] {
  const { toUnixTime, toCommand } = setup;
  const { join } = setup.facts;
  const listStates = ({ commands }: JudgedRound): JoinedRow["groups"][number]["nodes"] =>
    join.nodes.map(({ node, isTracedThroughout }) => {
      const command = commands.get(node);
      if (command === undefined) return isTracedThroughout ? "none" : "untraced";
      return command.isDone ? "done" : "no_effect";
    });
  const groups = [...Map.groupBy(rounds, (round) => `${listStates(round)} ${round.outcome}`).values()];
  return groups
    .toSorted((a, b) => b.length - a.length)
    .slice(0, GROUPS_MAX)
    .sort(([a], [b]) => a.at - b.at)
    .map((alike) => {
      const [first] = alike;
      const all = first.outcome === "failed" ? findObstacles(client, alike, join) : [];
      const holders = all.filter(({ kind }) => kind === "holder");
      const obstacles = (holders.length > 0 ? holders : all).map(({ label }) => label);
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
