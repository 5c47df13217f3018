// After a restart or failover, an engine client writes its lost keys again, and the console may read the node first.
// A hold ends only once, so the observations that would end it are postponed until the time for a reclaim is over.

import { GRACE_PERIOD_MS } from "@/lib/engine/core";
import type { ServerDisruption } from "../../observe/servers/server-disruption";
import type { Observation } from "../observation";
import { type HoldState, hasEngineToken, isLasting } from "../state";
import { step } from "../step";

/** The grace period, and the time that the first client needs to reconnect and begin it. */
const RECLAIM_WITHIN_MS = GRACE_PERIOD_MS + 1000;

/** Whether the observation would end an engine client's hold in a way that a reclaim can undo. */
export function mayBeReclaimed(
  hold: HoldState,
  observation: Observation,
  disruptions: readonly ServerDisruption[],
): boolean {
  const { record, keys } = hold;
  if (record.kind !== "hold" || !isLasting(hold) || record.actions.length > 0 || hold.finishedAt !== null) return false;
  const isInterrupted = disruptions.length > 0 || keys.some(({ silent }) => silent !== null);
  if (!isInterrupted || !hasEngineToken(hold)) return false;
  const { end, lostBy, mayBeLostBy } = step(hold, observation, disruptions).hold.record;
  // The end is unknown if a key is read as missing before the restart is detected.
  const cause = lostBy ?? mayBeLostBy ?? end;
  return cause === "restart" || cause === "failover" || cause === "unknown";
}

/** By lock, the observations that wait for a reclaim. Times are monotonic milliseconds. */
export class AwaitedReclaims {
  readonly #byResource = new Map<string, { readonly until: number; readonly steps: (() => void)[] }>();

  has(resource: string): boolean {
    return this.#byResource.has(resource);
  }

  list(): Iterable<string> {
    return this.#byResource.keys();
  }

  postpone(resource: string, now: number, apply: () => void): void {
    const awaited = this.#byResource.getOrInsertComputed(resource, () => ({
      until: now + RECLAIM_WITHIN_MS,
      steps: [],
    }));
    awaited.steps.push(apply);
  }

  /** The hold has its quorum again. */
  discard(resource: string): void {
    this.#byResource.delete(resource);
  }

  /** Applies the postponed observations, in order. */
  giveUp(resource: string): void {
    const awaited = this.#byResource.get(resource);
    this.#byResource.delete(resource);
    for (const apply of awaited?.steps ?? []) apply();
  }

  /** The locks whose time is over, oldest first. */
  *listOverdue(now: number): Iterable<string> {
    for (const [resource, { until }] of this.#byResource) {
      if (until > now) return;
      yield resource;
    }
  }
}
