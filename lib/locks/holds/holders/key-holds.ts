// Turns the events of one traced key into holds. `key-events.ts` describes each kind of event. A *late release* is one
// that was sent after the hold's key had gone. A *last TTL* is one that a holder sets in place of deleting its key.
// Times are monotonic milliseconds.

import { setBounded } from "@/lib/contract";
import type { Layouts } from "@/lib/masters/layouts";
import { unescapeBytes } from "@/lib/trace/effect";
import type { EventOf, KeyEvent } from "../../observe/traces/key-events";
import { findValueScope } from "../../recognize/value-scope";
import { isLastTtl } from "../ending/ending";
import { describeValue } from "./attribution";
import { EntryCount } from "./entry-count";
import { createTracedHold, isFromHostOf, type TracedEnd, type TracedHold } from "./traced-hold";
import { type UnreleasedHold, UnreleasedHolds } from "./unreleased-holds";

const RENEWERS_MAX = 32;
/**
 * An ended hold is kept for this long, and at most `RECENT_MAX` holds are, so that a reading can be matched with them.
 */
const RECENT_MS = 5000;
const RECENT_MAX = 64;
/** A TTL that a client computes from a deadline differs from the first one by less than this. */
const SAME_DEADLINE_MS = 500;

export type Deletion = EventOf<"deleted">;

/** A result of one command that `Holders` must handle: a hold ended, or a late release arrived. */
export type Outcome =
  | { readonly kind: "ended"; readonly hold: TracedHold; readonly end: TracedEnd; readonly deletion: Deletion | null }
  /**
   * The first release that was sent for a hold after its key was gone. `token` is null for a plain `DEL`, which may be
   * another client's.
   */
  | ({ readonly kind: "released_late"; readonly token: string | null } & UnreleasedHold);

export class KeyHolds {
  /** The latest hold of the key, which may have ended. */
  latest: TracedHold | undefined;
  /** Oldest first. */
  readonly recent: TracedHold[] = [];
  readonly #resource: string;
  readonly #layouts: Layouts;
  /**
   * The holds whose key expired, or was deleted by a console or an earlier holder, so that their holders may still send
   * a late release; null until there is one.
   */
  #unreleased: UnreleasedHolds | null = null;
  #newRefusals = 0;

  constructor(resource: string, layouts: Layouts) {
    this.#resource = resource;
    this.#layouts = layouts;
  }

  /** @param events those of one command */
  add(events: readonly KeyEvent[], at: number): Outcome[] {
    const outcomes: Outcome[] = [];
    for (const event of events) this.#apply(event, at, outcomes);
    return outcomes;
  }

  /** The number of refusals during the latest hold, since the last call. */
  takeRefusals(): number {
    const count = this.#newRefusals;
    this.#newRefusals = 0;
    return count;
  }

  forgetOld(now: number): void {
    while (this.recent.length > 1 && now - (this.recent[0]?.end?.at ?? now) > RECENT_MS) this.recent.shift();
  }

  #apply(event: KeyEvent, at: number, outcomes: Outcome[]): void {
    const hold = this.latest;
    switch (event.kind) {
      case "found":
        this.#begin(event.values, at);
        break;
      case "acquired":
        this.#acquire(event, at);
        break;
      case "claimed":
        // A client took a key that already had its value, as a fair lock's next waiter does. That counts as an acquire
        // if the key has a single value.
        if (hold) hold.isAcquired ||= hold.values.length === 1;
        break;
      case "values_changed":
        if (hold) hold.values = event.values;
        break;
      case "attempted":
        this.#noteAttempt(event.values, event.address);
        break;
      case "refused":
        this.#newRefusals += Number(event.isByOther);
        if (hold && event.isByOther && event.isOfLatest) hold.wasContended = true;
        break;
      case "refusal_withdrawn":
        this.#newRefusals = Math.max(0, this.#newRefusals - 1);
        break;
      case "raced":
        if (hold) doubtAcquirer(hold, event);
        break;
      case "ttl_set":
        if (hold) this.#noteTtl(hold, event, at);
        break;
      case "renewed":
        if (hold) noteRenewal(hold, event, at);
        break;
      case "extended_by_refused":
        if (hold) hold.keptAliveAt = at;
        break;
      case "thread_wrote":
        if (hold) noteThread(hold, event, at);
        break;
      case "thread_refused":
        break;
      case "release_sent":
        this.#pairLateRelease(event, at, outcomes);
        break;
      case "deleted":
        if (hold) outcomes.push(this.#end(hold, findDeletionCause(event, outcomes), at, event));
        break;
      case "expired":
        if (hold) outcomes.push(this.#end(hold, "expired", event.at, null));
        break;
      case "overwritten":
        if (hold) outcomes.push(this.#end(hold, "unknown", at, null));
        break;
      case "gap":
        if (hold) hold.end ??= { cause: "unknown", at, lastTtlAt: hold.lastTtlAt };
        this.latest = undefined;
        this.#unreleased = null;
        break;
      default:
        event satisfies never;
    }
  }

  #begin(values: readonly string[], at: number): TracedHold {
    this.latest = createTracedHold(at, values);
    this.#newRefusals = 0;
    if (this.recent.push(this.latest) > RECENT_MAX) this.recent.shift();
    return this.latest;
  }

  #acquire({ address, values, wasFree, wasOnlyIfAbsent }: EventOf<"acquired">, at: number): void {
    const hold = this.#begin(values, at);
    hold.isAcquired = true;
    hold.acquirer = { kind: "acquire", address, at, values, isRecorded: false };
    hold.wasFree = wasFree;
    hold.wasOnlyIfAbsent = wasOnlyIfAbsent;
    this.#noteAttempt(values, address);
    this.#unreleased?.noteAcquire(hold, address);
  }

  /**
   * Tells the unreleased holds of an attempt to acquire. The callback says whether a value is a constant, such as `1`.
   */
  #noteAttempt(values: readonly string[], address: string): void {
    this.#unreleased?.noteAttempt(values, address, (value) => {
      const { valueKind, recognition, clientTag, fingerprint } = describeValue(this.#resource, value, this.#layouts);
      return (
        findValueScope({ valueKind, recognition, clientTag, fingerprint, owner: unescapeBytes(value) }) === "constant"
      );
    });
  }

  /** Marks the hold if this change looks like a last TTL. A later extension removes the mark. */
  #noteTtl(hold: TracedHold, { movedMs, hadTtl, rewritten }: EventOf<"ttl_set">, at: number): void {
    const change = { movedMs, hadTtl, errorMs: SAME_DEADLINE_MS, rewritesValue: rewritten !== undefined };
    // Only Redisson's tokens name a thread, and it releases by deleting.
    const releasesByTtl = hold.thread === null ? this.#releasesByTtl(rewritten) : false;
    if (isLastTtl(change, releasesByTtl)) hold.lastTtlAt ??= at;
    else if (movedMs > 0) hold.lastTtlAt = null;
  }

  /**
   * Whether the library that wrote this value releases by a last TTL; undefined if the value or layout does not say.
   */
  #releasesByTtl(value: string | undefined): boolean | undefined {
    return value === undefined
      ? undefined
      : describeValue(this.#resource, value, this.#layouts).recognition?.releasesByTtl;
  }

  #end(hold: TracedHold, cause: TracedEnd["cause"], at: number, deletion: Deletion | null): Outcome {
    hold.end = { cause, at, lastTtlAt: hold.lastTtlAt };
    // Its holder has not deleted the key, and so may still try to.
    if (hold.isAcquired && (cause === "expired" || cause === "deleted_by_earlier_holder" || deletion?.isByConsole)) {
      this.#unreleased ??= new UnreleasedHolds();
      this.#unreleased.add(hold);
    }
    return { kind: "ended", hold, end: hold.end, deletion };
  }

  /**
   * Decides whether a release belongs to an earlier, unreleased hold, and if so adds a `released_late` outcome.
   * - A release that compares a token belongs to the unreleased hold with that token.
   * - A plain `DEL` is ignored if it may be the current holder's (`mayBeOwn`). Otherwise it is paired with the latest
   *   unreleased hold of the sender's host.
   */
  #pairLateRelease({ address, compared }: EventOf<"release_sent">, at: number, outcomes: Outcome[]): void {
    const { latest } = this;
    if (this.#unreleased === null) return;
    if (compared.length > 0) {
      const found = this.#unreleased.takeByToken(compared, at);
      const token = compared.find((each) => found?.hold.values.includes(each));
      if (found && token !== undefined) outcomes.push({ kind: "released_late", token, ...found });
      return;
    }
    const mayBeOwn = latest?.end === null && (latest.acquirer === null || isFromHostOf(latest, address));
    const found = mayBeOwn ? undefined : this.#unreleased.takeByHost(address, at);
    // The `DEL` counts as late if another host has acquired since, or if an earlier holder deleted this hold's key.
    // Otherwise it may be a second `DEL` by a later holder on the same host.
    if (found?.isFollowedElsewhere || found?.hold.end?.cause === "deleted_by_earlier_holder")
      outcomes.push({ kind: "released_late", token: null, ...found });
  }
}

/** @param outcomes the earlier outcomes of the same command */
function findDeletionCause({ isByConsole }: Deletion, outcomes: readonly Outcome[]): TracedEnd["cause"] {
  if (isByConsole) return "unknown";
  const isLate = outcomes.some((outcome) => outcome.kind === "released_late" && outcome.token === null);
  return isLate ? "deleted_by_earlier_holder" : "deleted";
}

/**
 * Forgets the acquirer if a rival connection tried with the same value. Near an expiry, only the value shows which of
 * two attempts has won.
 */
function doubtAcquirer(hold: TracedHold, rival: EventOf<"raced">): void {
  const { address, values = [] } = hold.acquirer ?? {};
  if (rival.address !== address && rival.values.some((value) => values.includes(value))) hold.acquirer = null;
}

function noteRenewal(hold: TracedHold, { address, compared, isRepeated }: EventOf<"renewed">, at: number): void {
  const kind = compared.length > 0 ? "renewal" : isRepeated ? "plain_renewal" : "ttl_change";
  hold.renewer = { kind, address, at, values: compared, isRecorded: false };
  hold.keptAliveAt = null;
  if (kind === "ttl_change") return;
  hold.renewers ??= new Map();
  setBounded(hold.renewers, address, at, RENEWERS_MAX);
}

function noteThread(hold: TracedHold, { thread, createsReadLock, entries }: EventOf<"thread_wrote">, at: number): void {
  hold.thread = thread;
  hold.isShared ||= createsReadLock;
  if (entries === undefined || hold.isShared) return;
  hold.count ??= new EntryCount();
  hold.count.add(entries, at);
}
