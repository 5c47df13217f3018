// Tells the keys of an *attempt* from those of a hold. A client of several masters asks each for one token, and may get
// too few for a quorum. Some libraries keep those keys while they retry, and set their TTL again. Times are monotonic
// milliseconds.

import { RecentMap } from "../../common/recent-map";
import type { ViewContext } from "../../observe/context";
import type { NodeKeyState } from "../../observe/mirror/key-state";
import type { HoldState } from "../state";

/** Keys on a minority are an attempt until they have lasted this long. */
export const ATTEMPT_MS = 5000;
/** The writes of one attempt reach the nodes within this time. */
export const SKEW_MS = 100;
/** The first scan of a node finds its keys within this time of the start of its watch. */
const FIRST_SCAN_MS = 1000;
/** An attempt's key is on a single node for less than this. */
const LONE_ATTEMPT_MS = 1000;
const NAMES_MAX = 2000;
const PERIODS_MAX = 20;

interface JointPeriod {
  readonly from: number;
  until: number;
  readonly nodes: Set<string>;
}

export type AgeContext = Pick<ViewContext, "now" | "findKeyTimes" | "findWatchedSince">;

/** How long a node has had its key with this value; infinite if the key was there when the console began to watch. */
export function measureKeyAgeMs(resource: string, { node, key }: NodeKeyState, context: AgeContext): number {
  const times = context.findKeyTimes?.(node, resource);
  if (times === undefined) return Number.POSITIVE_INFINITY;
  if (times.key?.fingerprint !== (key?.ownFingerprint ?? key?.fingerprint)) return 0;
  const watchedSince = context.findWatchedSince?.(node) ?? Number.POSITIVE_INFINITY;
  const wasThere = times.key?.isFound === true && times.since <= watchedSince + FIRST_SCAN_MS;
  return wasThere ? Number.POSITIVE_INFINITY : context.now - times.since;
}

/** The age of a token's oldest key on a node that can be read. */
export function measureTokenAgeMs(
  resource: string,
  states: readonly NodeKeyState[],
  fingerprint: string,
  context: AgeContext,
): number {
  const own = states.filter(({ key, silent }) => silent === null && key?.fingerprint === fingerprint);
  return Math.max(0, ...own.map((state) => measureKeyAgeMs(resource, state, context)));
}

/** What tracking messages and the readings that follow them show of attempts. */
export class Attempts {
  /** For a library that writes another owner to each node: by an owner's fingerprint, an ID that its client's owners share. */
  readonly clients = new RecentMap<string>(NAMES_MAX);
  /** By name, the latest periods in which the key changed on several nodes together. */
  readonly #joint = new RecentMap<JointPeriod[]>(NAMES_MAX);
  /** By token and name, those that had a majority only with the keys of an earlier attempt. */
  readonly #refused = new RecentMap<true>(NAMES_MAX);

  /** By `group` and name, the tokens with another owner on each node that have had a majority. */
  readonly #majorities = new RecentMap<true>(NAMES_MAX);

  noteMajority(resource: string, group: string): void {
    this.#majorities.set(`${group} ${resource}`, true);
  }

  hadMajority(resource: string, group: string | undefined): boolean {
    return group !== undefined && this.#majorities.get(`${group} ${resource}`) === true;
  }

  noteJointWrite(resource: string, one: string, other: string, now: number): void {
    const periods = this.#joint.get(resource) ?? [];
    const last = periods.at(-1);
    if (last !== undefined && now - last.until <= SKEW_MS) {
      last.until = now;
      last.nodes.add(one).add(other);
    } else
      this.#joint.set(resource, [
        ...periods.slice(1 - PERIODS_MAX),
        { from: now, until: now, nodes: new Set([one, other]) },
      ]);
  }

  /** Whether a node's key changed together with another node's at about this time. A client of one server writes one node. */
  isWrittenJointly(resource: string, node: string, at: number, since: number = at): boolean {
    const periods = this.#joint.get(resource) ?? [];
    return periods.some(
      ({ from, until, nodes }) => from - SKEW_MS <= at && since <= until + SKEW_MS && nodes.has(node),
    );
  }

  setRefused(resource: string, fingerprint: string, isRefused: boolean): void {
    if (isRefused) this.#refused.set(`${fingerprint} ${resource}`, true);
    else this.#refused.delete(`${fingerprint} ${resource}`);
  }

  isRefused(resource: string, fingerprint: string | null): boolean {
    return this.#refused.get(`${fingerprint} ${resource}`) === true;
  }

  /** Whether a hold that has ended was only an attempt. One that was stored, renewed or acted on stays a hold. */
  hasFailed({ record, quorum, ending }: HoldState): boolean {
    const { resource, fingerprint, startedAt, seenAt, pattern, renewals, actions, end } = record;
    if (pattern !== "" || renewals > 0 || actions.length > 0 || end !== "released") return false;
    if (quorum > 1) return seenAt - startedAt < ATTEMPT_MS && this.isRefused(resource, fingerprint);
    // A client removes the keys of its attempt together.
    const isCleanedUp = (ending?.departures ?? []).some(({ node, at }) => this.isWrittenJointly(resource, node, at));
    return isCleanedUp && seenAt - startedAt < LONE_ATTEMPT_MS;
  }
}
