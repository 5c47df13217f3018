// Turns the steps of one key's model into holds. Times are monotonic milliseconds, except in the model.

import { setBounded } from "@/lib/contract";
import {
  hasEffect,
  isOwnAction,
  KeyModel,
  KeyRoles,
  type KeyStep,
  type KeyUse,
  listCompared,
  mayBeToken,
  SECOND_COMMAND_MS,
  type Tenure,
} from "@/lib/masters";
import { parseThread, type Thread } from "@/lib/masters/layouts";
import { EntryCount } from "../../holds/holders/entry-count";
import { ThreadWaits } from "./thread-waits";
import { createTracedHold, isFromHostOf, type TracedEnd, type TracedHold } from "../../holds/holders/traced-hold";
import { type UnreleasedHold, UnreleasedHolds } from "../../holds/holders/unreleased-holds";

const REMEMBERED_MAX = 32;
/** A reading is matched with its hold within this time, and among so many holds. */
const RECENT_MS = 5000;
const RECENT_MAX = 64;
/** So many renewals can arrive between a reading and the trace's catching up. */
const EXPIRIES_MAX = 8;
/** A server reads its clock once for many commands, so an attempt this close to an expiry may have had either result. */
const EXPIRY_ERROR_MS = 25;
/** A TTL that a client computes from a deadline differs from the first one by less than this. */
const SAME_DEADLINE_MS = 500;
const NO_OUTCOMES = new Map();

export type KeyEvent =
  | { readonly kind: "acquired" | "written" | "refused" | "thread_refused" }
  | { readonly kind: "thread_seen"; readonly thread: Thread; readonly address: string }
  /** `release` is null unless a command deleted the key. */
  | { readonly kind: "ended"; readonly hold: TracedHold; readonly end: TracedEnd; readonly release: KeyUse | null }
  /** The first release of a hold whose key had gone. `token` is null for a plain `DEL`, which may be another client's. */
  | ({ readonly kind: "released_late"; readonly token: string | null } & UnreleasedHold);

interface TracedKeySetup {
  /** Of the key as the mirror has it; null without one. */
  readonly expiresAt: number | null;
  /** The time of the first use, and how far the server's clock is ahead. */
  readonly at: number;
  readonly offsetMs: number;
  readonly completeFrom: number;
  /** Whether the clients that write this value release by setting a last TTL. */
  releasesByTtl(value: string): boolean;
}

export class TracedKey {
  /** The hold of the model's latest tenure, which may have ended. */
  latest: TracedHold | undefined;
  /** The latest holds, oldest first. */
  readonly recent: TracedHold[] = [];
  readonly roles = new KeyRoles();
  /** Null until a thread is refused. */
  threadWaits: ThreadWaits | null = null;
  usedAt = Number.NEGATIVE_INFINITY;
  writtenAt = Number.NEGATIVE_INFINITY;
  /** The trace has seen an acquire or a renewal, and since then no write that it does not understand. */
  isUnderstood = false;
  /** When each recent token was first released after its last acquire. */
  readonly releasedAt = new Map<string, number>();
  /** Since when the trace has missed no command on this key. */
  completeFrom: number;
  #model = new KeyModel(null, REMEMBERED_MAX);
  readonly #releasesByTtl: TracedKeySetup["releasesByTtl"];
  /** The model runs on the server's clock, which is this far ahead. */
  #offsetMs: number;
  /** The earlier expiry times of the latest hold, on the server's clock. */
  #expiries: number[] = [];
  #unreleased: UnreleasedHolds | null = null;
  /** The last expiry that a hold may have followed, and the refusals just before it. */
  #expiredAt = Number.NEGATIVE_INFINITY;
  #refusedNearExpiry: readonly KeyUse[] = [];
  #isKnownAbsent = false;
  #deletedAt = Number.NEGATIVE_INFINITY;

  constructor({ expiresAt, at, offsetMs, completeFrom, releasesByTtl }: TracedKeySetup) {
    this.completeFrom = completeFrom;
    this.#offsetMs = offsetMs;
    this.#releasesByTtl = releasesByTtl;
    if (expiresAt !== null) this.reset(expiresAt, at);
  }

  /** When the model's key expires or has expired; null if it has none. */
  get expiresAt(): number | null {
    const { latest } = this.#model;
    return latest?.isDeleted === false ? latest.until - this.#offsetMs : null;
  }

  /** When a hold last ended with its TTL, or will. */
  get lapsedAt(): number {
    const { expiresAt } = this;
    return expiresAt !== null && Number.isFinite(expiresAt) ? expiresAt : this.#expiredAt - this.#offsetMs;
  }

  /**
   * What the commands since some time show about the hold of that time; null if they do not tell.
   *
   * @param readExpiry from a fresh reading, see `KeyQuery`. The hold may have been renewed since.
   */
  findFate(since: number, readExpiry: number | null): "ended" | "kept" | null {
    if (this.#deletedAt > since) return "ended";
    const { until } = this.#model.latest ?? {};
    if (this.latest?.end !== null || this.latest.seenFrom > since || until === undefined || readExpiry === null)
      return null;
    const agrees = (expiry: number): boolean =>
      readExpiry < 0 ? expiry === Number.POSITIVE_INFINITY : Math.abs(expiry - readExpiry) <= EXPIRY_ERROR_MS;
    return agrees(until) || this.#expiries.some(agrees) ? "kept" : null;
  }

  /** Continues from a reading that contradicts the model, as after an eviction. */
  reset(expiresAt: number | null, at: number): void {
    if (this.latest) this.latest.end ??= { kind: "unknown", at };
    const first = expiresAt === null ? null : { values: [], expiresAt: expiresAt + this.#offsetMs };
    this.#model = new KeyModel(first, REMEMBERED_MAX);
    this.#isKnownAbsent = false;
    this.#unreleased = null;
    this.isUnderstood = false;
    this.#begin(at);
  }

  /** No command marks an expiry. @param readUntil the trace has shown every command until then */
  expire(readUntil: number): KeyEvent | null {
    const { latest, expiresAt } = this;
    if (latest?.end !== null || expiresAt === null || readUntil <= expiresAt + EXPIRY_ERROR_MS) return null;
    return this.#endByExpiry(latest, expiresAt);
  }

  forgetOld(now: number): void {
    this.roles.retries?.forgetOld(now);
    while (this.recent.length > 1 && now - (this.recent[0]?.end?.at ?? now) > RECENT_MS) this.recent.shift();
  }

  /** @param use dated by the server's clock @param at the same moment on the console's */
  add(use: KeyUse, at: number): KeyEvent[] {
    this.#offsetMs = use.at - at;
    this.usedAt = at;
    const expiry = this.expire(at);
    const events: KeyEvent[] = expiry === null ? [] : [expiry];
    const [before, held] = [this.#model.latest, this.latest];
    const { until = Number.NEGATIVE_INFINITY, isDeleted = true } = before ?? {};
    const steps = this.#model.replay([use], NO_OUTCOMES);
    const { latest } = this.#model;
    const isOwn = isOwnAction(use);
    const isNew = latest !== before;
    const deletes = hasEffect(use, "delete");
    if (deletes && steps.some(({ kind }) => kind === "deleted")) this.#deletedAt = at;

    if (!isOwn) this.#pairLateRelease(use, steps, events);
    if (held?.end === null && before?.isDeleted) events.push(this.#endByDeletion(held, use, events));
    else if (held?.end === null && isNew)
      events.push(
        until <= use.at + EXPIRY_ERROR_MS
          ? this.#endByExpiry(held, Math.min(at, until - this.#offsetMs))
          : this.#end(held, { kind: "unknown", at }, null),
      );
    if (isNew) {
      if (!isDeleted) this.#expiredAt = Math.min(until, use.at);
      else if (before !== undefined) this.#model.forget(before);
      this.#noteNewHold(use, steps, isDeleted || until <= use.at);
      if (this.latest?.isAcquired) events.push({ kind: "acquired" });
    } else if (held?.end === null && latest !== undefined && latest.until !== until) this.#noteTtl(held, use, until);
    if (isNew || (latest !== undefined && latest.until !== until)) {
      this.writtenAt = at;
      events.push({ kind: "written" });
    }
    if (deletes && use.effects.some(({ kind, only }) => kind === "delete" && only === undefined))
      this.#isKnownAbsent = this.expiresAt === null || this.expiresAt <= at;
    if (isOwn) return events;
    for (const step of steps) this.#noteStep(step, isNew, events);
    if (use.script !== null) this.#noteThread(use, isNew, events);
    return events;
  }

  #begin(at: number): TracedHold | undefined {
    const tenure = this.#model.latest;
    this.latest = tenure && createTracedHold(at, tenure.values);
    this.#expiries = [];
    if (this.latest && this.recent.push(this.latest) > RECENT_MAX) this.recent.shift();
    return this.latest;
  }

  #end(hold: TracedHold, end: TracedEnd, release: KeyUse | null): KeyEvent {
    hold.end = end;
    if (hold.isAcquired && (end.kind === "expired" || end.kind === "deleted" || (release && isOwnAction(release)))) {
      this.#unreleased ??= new UnreleasedHolds();
      this.#unreleased.add(hold);
    }
    return { kind: "ended", hold, end, release };
  }

  #endByExpiry(hold: TracedHold, at: number): KeyEvent {
    return this.#end(hold, { kind: hold.shortenedAt === null ? "expired" : "released", at }, null);
  }

  /** @param events of this use so far */
  #endByDeletion(hold: TracedHold, use: KeyUse, events: readonly KeyEvent[]): KeyEvent {
    const isLate = events.some((event) => event.kind === "released_late" && event.token === null);
    const kind = isOwnAction(use) ? "unknown" : isLate ? "deleted" : "released";
    return this.#end(hold, { kind, at: this.usedAt }, use);
  }

  #pairLateRelease(use: KeyUse, steps: readonly KeyStep[], events: KeyEvent[]): void {
    const { latest, usedAt } = this;
    if (this.#unreleased === null) return;
    if (steps.some(({ kind }) => kind === "acquired" || kind === "refused") || hasEffect(use, "create")) {
      this.#unreleased.noteAttempt(listOffered(use), use.address);
      return;
    }
    const compared = listCompared(use);
    if (compared.length > 0) {
      const found = isRelease(use) ? this.#unreleased.takeByToken(compared, usedAt) : undefined;
      const token = compared.find((each) => found?.hold.values.has(each));
      if (found && token !== undefined) events.push({ kind: "released_late", token, ...found });
      return;
    }
    const mayBeOwn = latest?.end === null && (latest.acquirer === null || isFromHostOf(latest, use.address));
    const found = hasEffect(use, "delete") && !mayBeOwn ? this.#unreleased.takeByHost(use.address, usedAt) : undefined;
    // On one host, it cannot be told from a second delete by the successor.
    if (found?.isFollowedElsewhere || found?.hold.end?.kind === "deleted")
      events.push({ kind: "released_late", token: null, ...found });
  }

  #noteNewHold(use: KeyUse, steps: readonly KeyStep[], wasFree: boolean): void {
    const tenure = this.#model.latest;
    const hold = this.#begin(this.usedAt);
    const isAcquire = steps.some((step) => step.kind === "acquired" && step.tenure === tenure);
    // An unconditional write over a held key may come from a client that is then refused, as with GETSET.
    const isWrite = wasFree && use.script === null && hasEffect(use, "write", "join");
    const rivals = this.#refusedNearExpiry;
    this.#refusedNearExpiry = [];
    const followsDelete = this.#isKnownAbsent;
    this.#isKnownAbsent = false;
    this.roles.newRefusals = 0;
    if (hold === undefined || hasEffect(use, "count", "change")) this.isUnderstood = false;
    if (hold === undefined || !(isAcquire || isWrite) || isOwnAction(use)) return;
    const { address } = use;
    const values = [...hold.values];
    // A script shows by its write that its check has passed.
    const isChecked = use.script !== null && wasFree && hasEffect(use, "probe", "compare") && !hasEffect(use, "create");
    this.isUnderstood = true;
    hold.isAcquired = true;
    hold.acquirer = { kind: "acquire", address, at: this.usedAt, values };
    hold.wasFree = followsDelete || isChecked;
    hold.wasOnlyIfAbsent = isChecked || hasEffect(use, "create", "probe");
    for (const value of values) this.releasedAt.delete(value);
    this.#unreleased?.noteAttempt(values, address);
    this.#unreleased?.noteAcquire(hold, address);
    // The model has no step for a write without any condition.
    if (!isAcquire) this.roles.noteAcquire(address, values);
    for (const rival of rivals) this.#doubtAcquirer(rival);
  }

  /** @param before the expiry until now, on the server's clock */
  #noteTtl(hold: TracedHold, use: KeyUse, before: number): void {
    if (this.#expiries.push(before) > EXPIRIES_MAX) this.#expiries.shift();
    const movedMs = (this.#model.latest?.until ?? before) - before;
    // A first TTL shortens nothing, and neither does leaving a level of a reentrant lock.
    const isShortened = movedMs < -SAME_DEADLINE_MS && Number.isFinite(before) && hold.thread === null;
    const isLastTtl =
      movedMs <= SAME_DEADLINE_MS &&
      use.effects.some(({ kind, value = "" }) => kind === "update" && this.#releasesByTtl(value));
    if (isShortened || isLastTtl) hold.shortenedAt ??= this.usedAt;
    else if (movedMs > 0) hold.shortenedAt = null;
  }

  /** Near an expiry, only the value shows which of two attempts has won. */
  #doubtAcquirer(rival: KeyUse): void {
    const { address, values = [] } = this.latest?.acquirer ?? {};
    const isSameValue = rival.effects.some(({ kind, value = "" }) => kind === "create" && values.includes(value));
    if (this.latest && isSameValue && rival.address !== address) this.latest.acquirer = null;
  }

  /** @param isNew its use began the latest hold */
  #noteStep(step: KeyStep, isNew: boolean, events: KeyEvent[]): void {
    const { kind, use, tenure } = step;
    const hold = tenure === this.#model.latest ? this.latest : undefined;
    const isReentry = kind === "acquired" && !(isNew && hold?.isAcquired) && use.script !== null;
    const mayRenew = isReentry && this.roles.mayRenew(use, this.usedAt);
    const isAccepted = this.roles.add(step, this.usedAt);
    if (kind === "deleted" || (kind === "missed" && isRelease(use))) {
      const token = listCompared(use).find((each) => tenure.values.has(each) && !this.releasedAt.has(each));
      if (token !== undefined) setBounded(this.releasedAt, token, this.usedAt, REMEMBERED_MAX);
    } else if (kind === "refused") {
      if (hold && isAccepted) hold.wasContended = true;
      this.#noteRefusalNearExpiry(use, tenure);
      events.push({ kind });
    } else if (hold && (mayRenew || (kind === "renewed" && isAccepted))) this.#noteRenewal(hold, use);
    else if (hold && kind === "renewed") hold.keptAliveAt = this.usedAt;
    // The release of a fair lock can write the token of the next waiter, who then claims it.
    if (hold && kind === "acquired") hold.isAcquired ||= hold.values.size === 1;
  }

  #noteRefusalNearExpiry(use: KeyUse, tenure: Tenure): void {
    if (tenure.until - use.at <= EXPIRY_ERROR_MS)
      this.#refusedNearExpiry = [...this.#refusedNearExpiry.slice(-REMEMBERED_MAX), use];
    if (tenure.from - this.#expiredAt <= EXPIRY_ERROR_MS && use.at - tenure.from <= SECOND_COMMAND_MS)
      this.#doubtAcquirer(use);
  }

  #noteRenewal(hold: TracedHold, use: KeyUse): void {
    const { address } = use;
    const values = listCompared(use);
    const kind = values.length > 0 ? "renewal" : hold.renewer?.address === address ? "plain_renewal" : "ttl_change";
    hold.renewer = { kind, address, at: this.usedAt, values };
    hold.keptAliveAt = null;
    if (kind === "ttl_change") return;
    this.isUnderstood = true;
    hold.renewers ??= new Map();
    setBounded(hold.renewers, address, this.usedAt, REMEMBERED_MAX);
  }

  /** Follows the holders and waiters whose tokens name a thread. Those are fields of a hash. */
  #noteThread(use: KeyUse, isNew: boolean, events: KeyEvent[]): void {
    const { address, effects, script } = use;
    const { latest, usedAt } = this;
    const field = effects.find(({ kind, value }) => (kind === "join" || kind === "compare") && value?.includes(":"));
    const isReadWrite = effects[0]?.value === "mode";
    const token = field?.value ?? (isReadWrite ? script?.tokens[0] : undefined);
    const thread = token === undefined ? null : parseThread(token);
    if (thread === null) return;
    events.push({ kind: "thread_seen", thread, address });
    if (hasEffect(use, "expire") && latest?.end === null) {
      this.threadWaits?.noteEnd(thread);
      latest.thread = thread;
      latest.isShared ||= isReadWrite && isNew && !token?.includes(":write");
      const entries = isNew || latest.isShared ? undefined : effects.find((each) => each.entries)?.entries;
      if (entries === undefined) return;
      latest.count ??= new EntryCount();
      latest.count.add(entries, usedAt);
    } else if (!script?.isUnlock && hasEffect(use, "other")) {
      // The script has returned the key's TTL, which is how it refuses.
      this.threadWaits ??= new ThreadWaits();
      this.threadWaits.noteRefusal(thread, address, usedAt, this.expiresAt ?? usedAt);
      this.#unreleased?.noteAttempt(script?.tokens ?? [], address);
      events.push({ kind: "thread_refused" });
    }
  }
}

/** The values with which a command or a script tried to acquire. */
function listOffered({ effects, script }: KeyUse): readonly string[] {
  return script?.tokens ?? effects.flatMap(({ value = "" }) => (mayBeToken(value) ? value : []));
}

/** Whether a use that compares a token was meant to delete the key, and not to renew it. */
function isRelease(use: KeyUse): boolean {
  return use.script === null ? !hasEffect(use, "update") : use.script.isUnlock || !use.script.hasTtl;
}
