// What the tests of several rules share.

import { hideUnknownCodes } from "@/lib/contract";
import type { Join, JoinedClient } from "../../join/join";
import type { JudgedRound } from "../../join/outcomes";
import { listRefused } from "../../join/rounds";
import { distinct, type Found, type TraceFacts } from "../finding";

export type Test = (facts: TraceFacts) => readonly Found[];

/** Tests each client. Clients with the same level, nodes and wording share one finding, whose count is their sum. */
export function eachClient(test: (client: JoinedClient, facts: TraceFacts) => Found | null): Test {
  return (facts) => {
    const all = facts.join.clients.flatMap((client) => {
      const found = test(client, facts);
      return found === null ? [] : { ...found, clients: [client.label] };
    });
    const groups = Map.groupBy(all, ({ level, nodes, variant, items, databases, provesOverlap, count }) =>
      JSON.stringify([level, nodes, variant, items, databases, provesOverlap, count === 0]),
    );
    return Array.from(groups.values(), (alike) => ({
      ...alike[0],
      clients: alike.flatMap(({ clients }) => clients),
      others: distinct(alike.flatMap(({ others = [] }) => others)),
      moments: alike.flatMap(({ moments = [] }) => moments),
      count: alike.reduce((sum, { count = 0 }) => sum + count, 0),
    }));
  };
}

export function listRounds({ rounds }: JoinedClient, kind: JudgedRound["kind"]): JudgedRound[] {
  return rounds.filter((round) => round.kind === kind);
}

export function hasFailed({ outcome }: JudgedRound): boolean {
  return outcome === "failed" || outcome === "too_late";
}

/** Whether an attempt failed because keys were in its way, and not because it reached too few nodes, or too late. */
export function isRefused(round: JudgedRound): boolean {
  return round.kind === "attempt" && hasFailed(round) && 2 * listRefused(round).length >= round.commands.size;
}

/** Null for a holder that sent no command, and has no known name. */
export function nameOwner(token: string, { owners, findEngineClient }: Join): string | null {
  return owners.get(token)?.label ?? findEngineClient(token)?.name ?? null;
}

/** Findings are kept for other readers of the lock, so they have no error code that may be a key's name. */
export function listErrorCodes(nodes: readonly string[], { rising }: TraceFacts): string[] {
  const errors = rising.filter(({ node, counter }) => nodes.includes(node) && counter.startsWith("errorstat_"));
  return distinct(hideUnknownCodes(errors).map(({ counter }) => counter.replace("errorstat_", "")));
}
