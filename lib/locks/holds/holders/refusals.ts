import { type HoldRecord, hostOf } from "@/lib/contract";
import type { TracedKey } from "../../observe/traces/traced-key";
import type { Observation } from "../observation";

const HOSTS_MAX = 5;

/**
 * The refusals of a hold since the last call, and its waiters; null if there is nothing new. A client tries every master, so the one with the
 * most speaks for all.
 */
export function takeRefusals(
  hold: HoldRecord,
  keys: readonly TracedKey[],
  isWaiter: (token: string | null) => boolean,
  now: number,
): Extract<Observation, { kind: "refusals" }> | null {
  const roles = keys.map((key) => key.roles);
  const [waits = []] = roles
    .map(({ retries }) => retries?.listWaiting(now).filter(({ token }) => isWaiter(token)) ?? [])
    .sort((a, b) => b.length - a.length);
  const count = Math.max(0, ...roles.map(({ newRefusals }) => newRefusals));
  if (count + waits.length === 0 && !hold.refusals?.waiting) return null;
  for (const each of roles) each.newRefusals = 0;
  const since = Math.max(hold.startedAt, Math.min(now, ...waits.map((each) => each.since)));
  return {
    kind: "refusals",
    count,
    lastAt: Math.max(hold.refusals?.lastAt ?? hold.startedAt, ...roles.map(({ refusedAt }) => refusedAt)),
    waiting: waits.length === 0 ? null : { count: waits.length, longestMs: Math.max(0, Math.round(now - since)) },
    hosts: [...new Set(waits.map(({ address }) => hostOf(address)))].sort().slice(0, HOSTS_MAX),
    extendsTtl: keys.some(({ latest }) => latest?.end === null && latest.keptAliveAt !== null) || undefined,
  };
}
