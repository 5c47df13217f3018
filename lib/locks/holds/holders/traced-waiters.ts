// Finds a lock's waiters in a trace (MONITOR), for clients that do not report their own waits. A *refusal* is a failed
// attempt to acquire, and a client that keeps being refused counts as a waiter. About once a second, `sample` adds the
// refusals and waiters to the lock's current hold. Where the commands name a *thread*, as Redisson's do, `findThreads`
// also tells which threads wait for which. Times are monotonic milliseconds.

import { hostOf } from "@/lib/contract";
import { fingerprintOfBytes, parseToken } from "@/lib/engine/redis";
import { unescapeBytes } from "@/lib/trace/effect";
import type { ThreadsOfLock } from "../../observe/context";
import type { TracedKeyView } from "../../observe/traces/traced-key";
import type { Observation } from "../observation";
import type { HoldState } from "../state";
import { listTraced } from "./matches";
import type { HoldersSetup, HoldsByKey } from "./setup";

const HOSTS_MAX = 5;

export class TracedWaiters {
  readonly #setup: HoldersSetup;
  readonly #byKey: HoldsByKey;
  /** The names of the locks with refused clients. */
  readonly #refusing = new Set<string>();
  /** The names of the locks with refused threads. */
  readonly #awaitedByThreads = new Set<string>();

  constructor(setup: HoldersSetup, byKey: HoldsByKey) {
    this.#setup = setup;
    this.#byKey = byKey;
  }

  /** Whether no lock has refused clients. Refused threads are not considered. */
  get isEmpty(): boolean {
    return this.#refusing.size === 0;
  }

  noteRefusal(resource: string): void {
    this.#refusing.add(resource);
  }

  noteRefusedThread(resource: string): void {
    this.#awaitedByThreads.add(resource);
  }

  /**
   * Resumes sampling a lock whose stored hold has waiters. A CLI command sees no waiters itself, and so keeps the
   * stored ones.
   */
  resumeStored(resource: string): void {
    const { holds, isCliCommand } = this.#setup;
    if (holds.findCurrent(resource)?.refusals?.waiting && !isCliCommand) this.#refusing.add(resource);
  }

  listRefusing(): Iterable<string> {
    return this.#refusing;
  }

  listAwaitedByThreads(): Iterable<string> {
    return this.#awaitedByThreads;
  }

  findThreads(resource: string): ThreadsOfLock | null {
    if (!this.#awaitedByThreads.has(resource)) return null;
    const { clock, holds } = this.#setup;
    const waits = this.#listKeys(resource).flatMap((key) => key.listThreadWaits(clock.now()));
    const held = listTraced(holds.table.current.get(resource)).find(({ isShared, end }) => !isShared && end === null);
    return held?.thread && waits.length > 0 ? { holder: held.thread, waits } : null;
  }

  sample(now: number): void {
    const { holds, reassess } = this.#setup;
    for (const resource of this.#refusing) {
      const entry = holds.table.current.get(resource);
      const refusals = entry && this.#takeRefusals(entry.hold, now);
      if (!refusals?.waiting) this.#refusing.delete(resource);
      if (!entry || !refusals) continue;
      holds.noteTraced(entry, refusals, now);
      reassess(resource);
    }
    for (const resource of this.#awaitedByThreads)
      if (this.#listKeys(resource).every((key) => key.listThreadWaits(now).length === 0))
        this.#awaitedByThreads.delete(resource);
  }

  #listKeys(resource: string): TracedKeyView[] {
    return this.#setup.traces.all.flatMap(({ keys }) => keys?.find(resource) ?? []);
  }

  /**
   * Summarizes a hold's current waiters and its refusals since the last call; null if there is nothing new. A client
   * tries every master, so only the master with the most refusals counts.
   */
  #takeRefusals(
    { record: hold, valueSince }: HoldState,
    now: number,
  ): Extract<Observation, { kind: "refusals" }> | null {
    const { isClient, isSecondHolder, isTraceContinuous } = this.#setup;
    const keys = this.#listKeys(hold.resource);
    const traced = keys.flatMap(({ id }) => this.#byKey.get(id) ?? []);
    // Clients of this project's engine report their own waits. A trace of limited duration lists its waiters in its own
    // result, so only the continuous trace counts here.
    // A second holder's renewals fail on this holder's nodes, and look like refused attempts there.
    const isWaiter = (token: string | null): boolean =>
      isTraceContinuous() &&
      !isClient(parseToken(token ?? "")?.clientId ?? "") &&
      !isSecondHolder(hold.resource, fingerprintOfBytes(unescapeBytes(token ?? "")));
    const [waits = []] = keys
      .map((key) => key.listRetrying(now).filter(({ token }) => isWaiter(token)))
      .sort((a, b) => b.length - a.length);
    const count = Math.max(0, ...traced.map((key) => key.takeRefusals()));
    if (count + waits.length === 0 && !hold.refusals?.waiting) return null;
    // A wait counts at most from the start of this hold, or from `valueSince` if it may continue an earlier one.
    const since = Math.max(valueSince ?? hold.startedAt, Math.min(now, ...waits.map((each) => each.since)));
    return {
      kind: "refusals",
      count,
      lastAt: Math.max(hold.refusals?.lastAt ?? hold.startedAt, ...keys.map(({ refusedAt }) => refusedAt)),
      waiting: waits.length === 0 ? null : { count: waits.length, longestMs: Math.max(0, Math.round(now - since)) },
      hosts: [...new Set(waits.map(({ address }) => hostOf(address)))].sort().slice(0, HOSTS_MAX),
      // The attempts of refused clients have extended the TTL since the holder last renewed it.
      extendsTtl: traced.some(({ latest }) => latest?.end === null && latest.keptAliveAt !== null) || undefined,
    };
  }
}
