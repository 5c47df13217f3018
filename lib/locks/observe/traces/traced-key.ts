// Who wrote one key on one server, as far as the model of the key can tell. Times are monotonic milliseconds, except in the model.

import { setBounded } from "@/lib/contract";
import {
  hasEffect,
  isOwnAction,
  KeyModel,
  KeyRoles,
  type KeyStep,
  type KeyUse,
  listCompared,
  SECOND_COMMAND_MS,
  type Tenure,
} from "@/lib/masters";

const REMEMBERED_MAX = 32;
/** A server reads its clock once for many commands, so an attempt this close to an expiry may have had either result. */
const EXPIRY_ERROR_MS = 25;
const NO_OUTCOMES = new Map();

/** A connection that acquired or renewed the key. Values are as MONITOR prints them. */
export interface Writer {
  /** A `ttl_change` names no token, and may come from anyone. It is a `plain_renewal` once its connection repeats it. */
  readonly kind: "acquire" | "renewal" | "plain_renewal" | "ttl_change";
  readonly address: string;
  readonly at: number;
  /** One of these is the holder's token. */
  readonly values: readonly string[];
  /** The trace saw the key deleted before, so that the acquire cannot have been refused. */
  readonly followsDelete: boolean;
  readonly wasOnlyIfAbsent: boolean;
}

export type KeyEvent =
  | { readonly kind: "written" | "refused" }
  | { readonly kind: "released"; readonly acquirer: Writer | null; readonly comparesToken: boolean }
  /** The first release of a token whose key had expired. */
  | { readonly kind: "released_late"; readonly token: string; readonly acquiredAt: number };

export class TracedKey {
  /** Of the model's latest hold; null where the trace cannot tell. */
  acquirer: Writer | null = null;
  renewer: Writer | null = null;
  readonly roles = new KeyRoles();
  usedAt = Number.NEGATIVE_INFINITY;
  writtenAt = Number.NEGATIVE_INFINITY;
  /** When each recent token was first released after its last acquire. */
  readonly releasedAt = new Map<string, number>();
  /** Since when the trace has missed no command on this key. */
  completeFrom: number;
  #model: KeyModel;
  /** The model runs on the server's clock, which is this far ahead. */
  #offsetMs: number;
  /** The last expiry that a hold may have followed, and the refusals just before it. */
  #expiredAt = Number.NEGATIVE_INFINITY;
  #refusedNearExpiry: readonly KeyUse[] = [];
  #isKnownAbsent = false;
  /** When the trace began to follow the model's latest hold; infinite before the first use, and after a reset. */
  #followedSince = Number.POSITIVE_INFINITY;
  #deletedAt = Number.NEGATIVE_INFINITY;

  /** @param expiresAt of the key as the mirror has it; null without one */
  constructor(expiresAt: number | null, offsetMs: number, completeFrom: number) {
    this.completeFrom = completeFrom;
    this.#offsetMs = offsetMs;
    this.#model = this.#createModel(expiresAt);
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
   * @param readExpiry from a fresh reading, see `KeyQuery`
   */
  findFate(since: number, readExpiry: number | null): "ended" | "kept" | null {
    if (this.#deletedAt > since) return "ended";
    const { until, isDeleted = true } = this.#model.latest ?? {};
    if (isDeleted || until === undefined || readExpiry === null || this.#followedSince > since) return null;
    const agrees =
      readExpiry < 0 ? until === Number.POSITIVE_INFINITY : Math.abs(until - readExpiry) <= EXPIRY_ERROR_MS;
    return agrees ? "kept" : null;
  }

  /** Continues from a reading that contradicts the model, as after an eviction. */
  reset(expiresAt: number | null): void {
    this.#model = this.#createModel(expiresAt);
    this.acquirer = null;
    this.renewer = null;
    this.#isKnownAbsent = false;
    this.#followedSince = Number.POSITIVE_INFINITY;
  }

  #createModel(expiresAt: number | null): KeyModel {
    return new KeyModel(
      expiresAt === null ? null : { values: [], expiresAt: expiresAt + this.#offsetMs },
      REMEMBERED_MAX,
    );
  }

  /** @param use dated by the server's clock @param at the same moment on the console's */
  add(use: KeyUse, at: number): KeyEvent[] {
    const { acquirer } = this;
    const before = this.#model.latest;
    const { until = Number.NEGATIVE_INFINITY, isDeleted = true } = before ?? {};
    const steps = this.#model.replay([use], NO_OUTCOMES);
    const { latest } = this.#model;
    this.#offsetMs = use.at - at;
    this.usedAt = at;
    this.#followedSince = latest === before ? Math.min(this.#followedSince, at) : at;
    const isDelete = ({ kind, use: { effects } }: KeyStep): boolean =>
      kind === "deleted" && effects.some((effect) => effect.kind === "delete");
    if (steps.some(isDelete)) this.#deletedAt = at;
    const events: KeyEvent[] = [];
    if (latest !== before) {
      if (!isDeleted) this.#expiredAt = Math.min(until, use.at);
      else if (before !== undefined) this.#model.forget(before);
      this.#noteNewHold(use, steps, isDeleted || until <= use.at);
    }
    if (latest !== before || (latest !== undefined && latest.until !== until)) {
      this.writtenAt = at;
      events.push({ kind: "written" });
    }
    if (use.effects.some(({ kind, only }) => kind === "delete" && only === undefined))
      this.#isKnownAbsent = this.expiresAt === null || this.expiresAt <= at;
    if (isOwnAction(use)) return events;
    for (const step of steps) {
      const event = this.#noteStep(step, step.tenure === before ? acquirer : this.acquirer);
      if (event !== null) events.push(event);
    }
    return events;
  }

  #noteNewHold(use: KeyUse, steps: readonly KeyStep[], wasFree: boolean): void {
    const { latest } = this.#model;
    const values = [...(latest?.values ?? [])];
    const isAcquire = steps.some(({ kind, tenure }) => kind === "acquired" && tenure === latest);
    // An unconditional write over a held key may come from a client that is then refused, as with GETSET.
    const isWrite = wasFree && use.script === null && hasEffect(use, "write", "join");
    const rivals = this.#refusedNearExpiry;
    this.#refusedNearExpiry = [];
    const followsDelete = this.#isKnownAbsent;
    this.#isKnownAbsent = false;
    this.acquirer = null;
    this.renewer = null;
    this.roles.newRefusals = 0;
    if (!(isAcquire || isWrite) || isOwnAction(use)) return;
    const { address } = use;
    this.acquirer = {
      kind: "acquire",
      address,
      at: this.usedAt,
      values,
      followsDelete,
      wasOnlyIfAbsent: hasEffect(use, "create", "probe"),
    };
    for (const value of values) this.releasedAt.delete(value);
    // The model has no step for a write without any condition.
    if (!isAcquire) this.roles.noteAcquire(address, values);
    for (const rival of rivals) this.#doubtAcquirer(rival);
  }

  /** Near an expiry, only the value shows which of two attempts has won. */
  #doubtAcquirer(rival: KeyUse): void {
    const { address, values = [] } = this.acquirer ?? {};
    const isSameValue = rival.effects.some(({ kind, value = "" }) => kind === "create" && values.includes(value));
    if (isSameValue && rival.address !== address) this.acquirer = null;
  }

  #noteStep(step: KeyStep, acquirer: Writer | null): KeyEvent | null {
    const { kind, use, tenure } = step;
    const isReentry = kind === "acquired" && this.acquirer?.at !== this.usedAt && use.script !== null;
    const mayRenew = isReentry && this.roles.mayRenew(use, this.usedAt);
    const isAccepted = this.roles.add(step, this.usedAt);
    if (kind === "refused") {
      this.#noteRefusalNearExpiry(use, tenure);
      return { kind };
    }
    if (mayRenew || (kind === "renewed" && isAccepted)) this.#noteRenewal(use);
    if (kind === "renewed" || kind === "acquired") return null;
    const compared = listCompared(use);
    const token = compared.find((each) => tenure.values.has(each));
    const isRelease = kind === "deleted" || !(use.script?.hasTtl ?? hasEffect(use, "update"));
    const isFirst = token !== undefined && isRelease && !this.releasedAt.has(token);
    if (isFirst) setBounded(this.releasedAt, token, this.usedAt, REMEMBERED_MAX);
    if (kind === "deleted") return { kind: "released", acquirer, comparesToken: compared.length > 0 };
    return isFirst && !tenure.isDeleted
      ? { kind: "released_late", token, acquiredAt: tenure.from - this.#offsetMs }
      : null;
  }

  #noteRefusalNearExpiry(use: KeyUse, tenure: Tenure): void {
    if (tenure.until - use.at <= EXPIRY_ERROR_MS)
      this.#refusedNearExpiry = [...this.#refusedNearExpiry.slice(-REMEMBERED_MAX), use];
    if (tenure.from - this.#expiredAt <= EXPIRY_ERROR_MS && use.at - tenure.from <= SECOND_COMMAND_MS)
      this.#doubtAcquirer(use);
  }

  #noteRenewal(use: KeyUse): void {
    const { address } = use;
    const values = listCompared(use);
    const kind = values.length > 0 ? "renewal" : this.renewer?.address === address ? "plain_renewal" : "ttl_change";
    this.renewer = { kind, address, at: this.usedAt, values, followsDelete: false, wasOnlyIfAbsent: false };
  }
}
