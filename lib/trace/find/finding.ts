// What the rules are given, what they find, and the phrases of which their sentences are made.

import { capitalize, countOf, joinWithAnd, type LockFinding, type Rising } from "@/lib/contract";
import type { CommandRow, KeyTraceSummary } from "../effect";
import type { KeyReading } from "../effect/key-reading";
import type { Join } from "../join/join";

const NAMED_MAX = 3;

/** What one node's trace counted. */
export interface NodeTotals extends KeyTraceSummary {
  /** The key as read after the trace; null if it could not be read. */
  readonly reading: KeyReading | null;
  readonly commands: readonly (CommandRow & { readonly name: string | null })[];
}

export interface TraceFacts {
  readonly join: Join;
  /** The node of `totals`. */
  readonly node: string;
  /** Null while the trace runs. Unlike the join, they cover every command. */
  readonly totals: NodeTotals | null;
  readonly durationMs: number;
  readonly rising: Rising;
  /** The nodes with a replica that does not keep up, each with the number of those that do. */
  readonly laggingNodes: readonly { readonly node: string; readonly replicasInSync: number }[];
}

/** The facts of one finding. Each rule says in its sentence what they stand for. */
export interface Found {
  /** Replaces the level of the rule. */
  readonly level?: LockFinding["level"] | undefined;
  /** The labels of the clients that cause it, and of those that it affects. Null stands for a withheld label. */
  readonly clients?: readonly (string | null)[] | undefined;
  readonly others?: readonly (string | null)[] | undefined;
  readonly nodes?: readonly string[] | undefined;
  readonly count?: number | undefined;
  readonly ms?: number | undefined;
  readonly ttlMs?: number | undefined;
  /** Selects one of the rule's wordings. */
  readonly variant?: string | undefined;
  /** Items of a list, such as error codes or the TTL on some nodes. They name no client, key or database. */
  readonly items?: readonly string[] | undefined;
  readonly names?: readonly string[] | undefined;
  readonly databases?: readonly number[] | undefined;
  /** Two holds certainly overlapped. Such a finding leads, and none supersedes it. */
  readonly provesOverlap?: boolean | undefined;
  /** The times of the commands on which it rests, in milliseconds since the start of the trace. */
  readonly moments?: readonly number[] | undefined;
}

export interface Finding extends Found {
  readonly kind: string;
  readonly level: LockFinding["level"];
}

/** A finding for a sentence. A phrase with a capital letter begins one; a client's own name keeps its case. */
export interface Phrases extends Omit<Finding, "count" | "items"> {
  readonly count: number;
  readonly items: readonly string[];
  readonly who: string;
  readonly Who: string;
  readonly whom: string;
  /** Such as "the keys of B". */
  readonly keys: string;
  readonly where: string;
  readonly Where: string;
  /** The first word for one client, and the second for several. */
  pick(one: string, several: string): string;
}

export function toPhrases(finding: Finding): Phrases {
  const { clients = [], others = [], nodes = [], count = 0, items = [] } = finding;
  const who = listNames(clients, "a client");
  const isOwn = others.length === 1 && others[0] !== null && clients.includes(others[0] ?? "");
  const whom = isOwn ? `another token of ${others[0]}` : listNames(others, "another client");
  const isMutual = clients.length > 1 && others.some((each) => each !== null && clients.includes(each));
  const where = nameNodes(nodes);
  return {
    ...finding,
    count,
    items,
    who,
    Who: who === "a client" ? capitalize(who) : who,
    whom,
    keys: isMutual ? "each other's keys" : `the keys of ${whom}`,
    where,
    Where: capitalize(where),
    pick: (one, several) => (clients.length > 1 ? several : one),
  };
}

/** @param unnamed stands for one client without a label */
export function listNames(labels: readonly (string | null)[], unnamed: string): string {
  const names = labels.filter((label) => label !== null);
  if (names.length > 0 && names.length === labels.length && names.length <= NAMED_MAX) return joinWithAnd(names);
  return labels.length > 1 ? countOf(labels.length, "client") : unnamed;
}

export function nameNodes(nodes: readonly string[]): string {
  return `${nodes.length === 1 ? "node" : "nodes"} ${joinWithAnd(nodes)}`;
}

export function distinct<Item>(items: readonly Item[]): Item[] {
  return [...new Set(items)];
}
