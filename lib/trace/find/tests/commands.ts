// The tests for what one node's list of commands shows, such as a rejected command. They do not decide who held the lock.

import { type Mistake, toHost } from "../../effect";
import type { Join } from "../../join/join";
import { distinct, type Found, type NodeTotals, type TraceFacts } from "../finding";
import { listErrorCodes, type Test } from "./each-client";
import { listExpired } from "./holders";

/** Errors count as a script's if they come at least half as often as it runs, and at most twice as often. */
const RATE_RATIO_MAX = 2;
const SCRIPT_RUNS_MIN = 3;

export function ofTotals(test: (totals: NodeTotals, facts: TraceFacts) => Found | false): Test {
  return (facts) => [(facts.totals && test(facts.totals, facts)) || []].flat();
}

export function ofMistake<Kind extends Mistake["kind"]>(
  kind: Kind,
  describe: (mistake: Extract<Mistake, { kind: Kind }>, facts: TraceFacts) => Found | false = () => ({}),
): Test {
  return ofTotals(({ mistakes }, facts) => {
    const mistake = mistakes.find((each): each is Extract<Mistake, { kind: Kind }> => each.kind === kind);
    return mistake !== undefined && describe(mistake, facts);
  });
}

/** A holder also shortens the TTL instead of a release, to keep the lock for a least time. */
export const hasShortenedTtl = ofTotals(({ commands }, facts) => {
  const expired = commands.some(({ effect }) => effect?.kind === "shortened_ttl") ? listExpired(facts) : [];
  return (
    expired.length > 0 && { count: expired.length, level: expired.some(({ lapse }) => lapse) ? "fault" : "remark" }
  );
});

/** PERSIST is deliberate, and a client may set the TTL again with its next command. */
export const hasRemovedTtl = ofTotals(({ commands }) => {
  const removals = commands.filter(
    ({ effect, sent }) => effect?.kind === "removed_ttl" && [sent, ...sent.inner].some(({ name }) => name === "SET"),
  );
  const isSetAgain = commands.some(({ sent }) => [sent, ...sent.inner].some(({ name }) => name.includes("EXPIRE")));
  return removals.length > 0 && !isSetAgain && { clients: listSenders(removals) };
});

export const isRejected = ofTotals(({ commands }) => {
  const rows = commands.filter(({ effect }) => effect?.kind === "invalid");
  const calls = rows.map(({ sent }) => sent.inner.find(({ isInvalid }) => isInvalid) ?? sent);
  const compares = calls.some(({ args }) => args.some((each) => each.kind === "keyword" && /^if/i.test(each.text)));
  const items = distinct(calls.map(({ name }) => name));
  return rows.length > 0 && { clients: listSenders(rows), items, variant: compares ? "comparison" : undefined };
});

/** A script that changes the key, or is refused by it, does not fail before that. */
export const mayFailInScript = ofTotals(({ commands }, facts) => {
  const scripts = commands.filter(({ sent }) => /^(EVAL|FCALL)/.test(sent.name));
  const count = scripts.reduce((sum, row) => sum + row.count, 0);
  if (count < SCRIPT_RUNS_MIN || scripts.some(({ effect }) => effect !== null && effect.kind !== "no_key"))
    return false;
  const rising = facts.rising.filter((errors) => {
    const ratio = errors.count / errors.withinMs / (count / facts.durationMs);
    return ratio <= RATE_RATIO_MAX && ratio >= 1 / RATE_RATIO_MAX;
  });
  const items = listErrorCodes([facts.node], { ...facts, rising });
  return items.length > 0 && { clients: listSenders(scripts), items, count };
});

/** Whether a hold was re-entered, and then not fully released. */
export const endsReentered = ofTotals(({ commands }) => {
  let isReentered = false;
  for (const { effect } of commands) {
    if (effect?.kind === "reentered" || effect?.kind === "released_entry") isReentered = true;
    else if (effect?.kind === "deleted") isReentered = false;
    else if (effect?.kind === "acquired" && isReentered) return {};
  }
  return isReentered && {};
});

/** The connections that act as the holder of a key that kept its value; null if it is no hold, or changed hands. */
export function listHolders(totals: NodeTotals, { join, node }: TraceFacts): NodeTotals["clients"] | null {
  const isData = totals.mistakes.some(({ kind }) => kind === "data_key") || isQueue(totals);
  if (!totals.hasSameHolder || totals.isCounter || isData || findLastKey(join, node) !== "held") return null;
  return totals.clients.filter(({ role }) => role === "holder");
}

/** What the join shows of a node's key at the end. Without a key, it counts as held. */
export function findLastKey(join: Join, node: string): "held" | "failed_attempt" | "leftover" {
  if (join.nodes.length === 1 || join.omittedCommands > 0) return "held";
  const commands = join.clients.flatMap(({ rounds }) => rounds.flatMap((round) => round.commands.get(node) ?? []));
  const last = [...join.startKeys, ...commands.flatMap((each) => (each.database === null && each.key) || [])].findLast(
    (each) => each.node === node && each.until > join.until,
  );
  if (last === undefined || join.heldKeys.has(last)) return "held";
  return commands.some(({ role, token }) => role === "attempt" && token === last.token) ? "failed_attempt" : "leftover";
}

/** No known library keeps a lock in a list or a stream. */
export function isQueue({ reading }: NodeTotals): boolean {
  return reading?.type === "list" || reading?.type === "stream";
}

function listSenders(rows: NodeTotals["commands"]): string[] {
  return distinct(rows.map(({ name, address }) => name ?? toHost(address)));
}
