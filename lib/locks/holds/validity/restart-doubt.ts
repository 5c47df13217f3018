// Finds a token on a minority that may have lost its quorum in a restart, so that its holder may still rely on the lock.
// It needs only the uptimes, and so also works without a record of the hold. A failed acquire looks the same.

import type { Reading } from "@/lib/contract";
import { quorumOf, type Verdict } from "@/lib/engine/core";
import { REVOKED_LAYOUT_ID } from "@/lib/masters/layouts";
import type { ViewContext } from "../../observe/context";
import type { NodeKeyState } from "../../observe/mirror/key-state";
import { measureRecentMs, SAME_START_MS } from "../../observe/servers/replacement";

/** An uptime is as old as the last probe, so it can be this much too short. */
const UPTIME_LAG_MS = 5000;

export interface RestartDoubt {
  readonly fingerprint: string;
  /** The nodes that have the token. */
  readonly nodes: readonly string[];
  /** The nodes that started last among those that lack the token, as many as it needs for a quorum. */
  readonly restarted: readonly string[];
  /** The longest uptime of those nodes. */
  readonly uptimeMs: number;
  /** They started later than a node that has the token. Otherwise this may be the first start of all nodes. */
  readonly isLater: boolean;
  /** The time until that start is no longer recent. */
  readonly endsInMs: number;
}

interface Subject {
  readonly resource: string;
  readonly verdict: Verdict;
  readonly states: readonly NodeKeyState[];
  /** The states of the lock's row. Unlike a fresh reading, they tell which keys a scan has found. */
  readonly listed: readonly NodeKeyState[];
  /** The longest TTL that earlier readings have shown. */
  readonly knownTtlMs: number;
  readings(): readonly Reading[];
  /** Whether the missing keys of a token have a known cause. */
  isExplained(fingerprint: string): boolean;
}

/** @returns undefined if there are none */
export function findRestartDoubts(subject: Subject, context: ViewContext): RestartDoubt[] | undefined {
  const { verdict, states, knownTtlMs } = subject;
  // Nearly every lock ends at one of the next two tests.
  const hasOtherToken = states.some(({ key }) => key !== null && key.fingerprint !== verdict.fingerprint);
  if (context.singleServer || !(hasOtherToken || (verdict.votes > 0 && verdict.votes < verdict.quorum)))
    return undefined;
  const findUptimeMs = (node: string): number =>
    context.findUptimeMs?.(node, subject.resource) ?? Number.POSITIVE_INFINITY;
  const recentMs = measureRecentMs(Math.max(knownTtlMs, ...states.map(({ key }) => key?.remainingMs ?? 0)));
  if (!states.some(({ node, silent }) => silent === null && findUptimeMs(node) < recentMs)) return undefined;

  // A node that had its present key before its start did not have another token then.
  const hasKeptKey = (node: string): boolean => {
    const { key, since = context.now } = context.findKeyTimes?.(node, subject.resource) ?? {};
    return Boolean(key) && context.now - since > findUptimeMs(node) + UPTIME_LAG_MS;
  };
  const read = subject.readings().filter(({ reading, notCounted }) => reading !== "unknown" && !notCounted);
  const doubts = [...new Set(read.flatMap(({ fingerprint }) => fingerprint ?? []))].flatMap((fingerprint) => {
    const own = read.filter((reading) => reading.fingerprint === fingerprint);
    const missing = quorumOf(states.length) - own.length;
    if (missing <= 0 || own.some(({ isEnough }) => isEnough) || subject.isExplained(fingerprint)) return [];
    const nodes = own.map(({ node }) => node);
    const keys = states.filter(({ node }) => nodes.includes(node));
    if (keys.some(({ key }) => key?.recognition?.id === REVOKED_LAYOUT_ID)) return [];
    const others = read.map(({ node }) => node).filter((node) => !nodes.includes(node) && !hasKeptKey(node));
    const uptimeMs = others.map(findUptimeMs).sort((a, b) => a - b)[missing - 1] ?? Number.POSITIVE_INFINITY;
    const ageMs = Math.max(...keys.map((state) => measureKeyAgeMs(subject, state, context)));
    if (uptimeMs >= Math.min(recentMs, ageMs - UPTIME_LAG_MS)) return [];
    // Keys cannot be older than the start of nodes that loaded no data.
    const isYounger = (node: string): boolean =>
      context.hasStartedEmpty?.(node) === true && findUptimeMs(node) <= uptimeMs + SAME_START_MS;
    if (nodes.every(isYounger)) return [];
    const restarted = others.filter((node) => findUptimeMs(node) <= uptimeMs);
    const isLater = nodes.some((node) => findUptimeMs(node) > uptimeMs);
    return { fingerprint, nodes, restarted, uptimeMs, isLater, endsInMs: recentMs - uptimeMs };
  });
  return doubts.length === 0 ? undefined : doubts;
}

/** How long ago a key was seen being written; infinite if it was not. */
function measureKeyAgeMs(
  { resource, listed }: Subject,
  { node, key }: NodeKeyState,
  { now, findKeyTimes }: ViewContext,
): number {
  const known = listed.find((state) => state.node === node)?.key;
  const isFound = key?.isFound || (known?.fingerprint === key?.fingerprint && known?.isFound);
  const since = isFound ? undefined : findKeyTimes?.(node, resource)?.since;
  return since === undefined ? Number.POSITIVE_INFINITY : now - since;
}
