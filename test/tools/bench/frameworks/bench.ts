// What the phases of the benchmark share.

import { resourceIdOf } from "@/lib/contract";
import { toConfirmation } from "../../../support/console/confirmed";
import { sleep } from "../support/bench";
import type { Application } from "./application";
import type { KeyTest, Observer } from "./observer";
import type { Processes } from "./processes";
import type { Recorder } from "./recorder";
import type { Rig } from "./rig";
import type { Subject } from "./subjects";

export interface Trial extends Subject {
  readonly application: Application;
  readonly isOwn: KeyTest;
}

export interface Bench extends Rig {
  readonly observer: Observer;
  /** One for each server. */
  readonly recorders: readonly Recorder[];
  readonly trials: readonly Trial[];
  readonly signal: AbortSignal;
}

export function listProcesses({ trials }: Pick<Bench, "trials">): Processes[] {
  return [...new Set(trials.map(({ application }) => application.processes))];
}

export async function watch(
  { runtime, observer, trials, signal }: Bench,
  minutes: number,
  isDone = () => false,
): Promise<void> {
  for (const endAt = Date.now() + 60_000 * minutes; Date.now() < endAt && !isDone(); await sleep(500)) {
    signal.throwIfAborted();
    for (const { application } of trials) application.checkFault();
    await observer.sample(runtime);
  }
}

/** Samples the console until the work is done. */
export async function watchDuring<Result>(bench: Bench, work: Promise<Result>): Promise<Result> {
  let isDone = false;
  const done = work.finally(() => {
    isDone = true;
  });
  return (await Promise.all([done, watch(bench, Number.POSITIVE_INFINITY, () => isDone)]))[0];
}

type Finding<Found> = Found | undefined | false | null;

/** @returns null if it found nothing in that time */
export async function waitFor<Found>(
  { signal }: Bench,
  minutes: number,
  find: () => Promise<Finding<Found>> | Finding<Found>,
): Promise<Found | null> {
  for (const endAt = Date.now() + 60_000 * minutes; Date.now() < endAt; await sleep(100)) {
    signal.throwIfAborted();
    const found = await find();
    if (found) return found;
  }
  return null;
}

/** The listed keys of a job, whose name is its key or the group of `keys`. Under any other name, it has all keys of its subject. */
export function listKeys({ observer }: Bench, { isOwn, keys }: Trial, job: string): string[] {
  if (isOwn(job)) return [job];
  return [...observer.listed.keys()].filter((key) => isOwn(key) && (keys?.exec(key)?.[1] ?? job) === job);
}

/** As a page does it: a preview, then one try. @returns what happened */
export async function forceExpire({ call }: Bench, key: string, confirmAfterMs = 0): Promise<string> {
  const params = { id: resourceIdOf(key) };
  const { holder } = await call("GET /locks/{id}", { params });
  const body = { fingerprint: holder?.fingerprint ?? "", reason: "Its job is gone." };
  try {
    const preview = await call("POST /locks/{id}/force-expire", { params, body: { ...body, dryRun: true } });
    await sleep(confirmAfterMs);
    await call("POST /locks/{id}/force-expire", { params, body: { ...body, ...toConfirmation(preview) } });
    return "force-expire";
  } catch (error) {
    return `refused: ${(error as Error).message}`;
  }
}
