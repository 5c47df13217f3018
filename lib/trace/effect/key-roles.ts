// Decides which connections hold one key and which wait for it. Timed and continuous traces both use it.
//
// A *use* is what one command or script did to the key, as a list of *effects*, such as `create` (write if absent) or
// `compare` (read the holder). A *step* is the inferred outcome of a use, and its field `hold` is the hold that
// it concerns. The step is `missed` if it is a release or renewal that came too late. Some steps mislead: a client
// that sends `SETNX` and then `EXPIRE` whatever the reply seems to renew the lock, although it is waiting. `KeyRoles`
// ignores such steps.

import { setBounded } from "@/lib/engine/core";
import { hasEffect, type KeyUse, mayBeToken } from "../parse/key-uses";
import type { ReplayedHold, Step } from "./key-model";
import { Retries } from "./retries";

const CONNECTIONS_MAX = 1000;
/**
 * The longest delay between a refused `SETNX` and the `EXPIRE` that its client sends anyway, possibly over another
 * connection of its pool.
 */
export const SECOND_COMMAND_MS = 1000;

export type Role = "holder" | "waiter" | "other";

/** Times are milliseconds on any one clock. */
export class KeyRoles {
  /** The calls that keep being refused; null until the first refusal. */
  retries: Retries | null = null;
  refusedAt = Number.NEGATIVE_INFINITY;
  /**
   * The state of each connection, by its address:
   * - absent: it has not been refused since its last acquire.
   * - true: it was refused, and is waiting.
   * - false: it was refused, but has since renewed or deleted the key, so it is no longer waiting. Its renewals must
   *   still compare a token (`mayRenew`).
   */
  #refused: Map<string, boolean> | null = null;
  /** When an attempt without a TTL, such as `SETNX`, was last refused. */
  #refusedWithoutTtlAt = Number.NEGATIVE_INFINITY;
  /** The connections whose acquire or renewal of the latest hold was accepted. */
  #holders: { readonly hold: ReplayedHold; readonly addresses: Map<string, true> } | null = null;

  /**
   * Updates the roles with one step.
   *
   * @returns false if the step must be ignored: a refusal of the holder's own attempt, or a renewal that may be a
   * refused client's `EXPIRE`
   */
  add({ kind, use, hold, withdrawsRefusal }: Step, at: number): boolean {
    const { address } = use;
    // Only a renewal has `withdrawsRefusal`. Its holder renews by trying to acquire, reading the value and setting the
    // TTL. The attempt was counted as a refusal before it was known to be the holder's, and that is undone here.
    if (withdrawsRefusal && this.#refused?.delete(address)) this.retries?.noteAcquire(address, null);
    if (kind === "refused") return this.#noteRefusal(use, hold, at);
    if (kind === "renewed" && !this.mayRenew(use, at)) return false;
    if (kind === "acquired") this.noteAcquire(address, [...hold.values]);
    else if (kind !== "missed" && this.#refused?.has(address)) this.#refused.set(address, false);
    if (kind === "acquired" || kind === "renewed") this.#addHolder(address, hold);
    return true;
  }

  /** Whether a connection was refused since its last acquire, even if it is no longer waiting. */
  wasRefused(address: string): boolean {
    return this.#refused?.has(address) === true;
  }

  /** Ends the wait of a connection that has written these values. */
  noteAcquire(address: string, values: readonly string[]): void {
    this.#refused?.delete(address);
    this.retries?.noteAcquire(address, values.find(mayBeToken) ?? null);
  }

  /**
   * Whether a change of the TTL can be a renewal. It must have compared a token if it may come from a refused client:
   * the same use also tried to create the key, its connection was refused, or a `SETNX` was just refused.
   */
  mayRenew(use: KeyUse, at: number): boolean {
    const mayBeRefused =
      hasEffect(use, "create") ||
      this.#refused?.has(use.address) ||
      at - this.#refusedWithoutTtlAt <= SECOND_COMMAND_MS;
    return !mayBeRefused || listCompared(use).length > 0;
  }

  /**
   * A connection that acquired or renewed the current hold is its holder, unless it is waiting and `add` accepted
   * none of those steps. Any other connection is a waiter if it is waiting.
   *
   * @param current the hold that has the key now; undefined while the key is free
   */
  findRole(address: string, current: ReplayedHold | undefined): Role {
    const isWaiting = this.#refused?.get(address) === true;
    // `current.addresses` can include connections whose renewal `add` ignored; `#holders` has only the accepted ones.
    // Threads can share a connection, so an accepted holder may also be refused.
    const isAccepted = this.#holders?.hold === current && this.#holders?.addresses.has(address);
    // All connections over a Unix socket have one address, so the refusal may have been another client's.
    const isShared = address.startsWith("unix:");
    if (current?.addresses.has(address) && (isAccepted || isShared || !isWaiting)) return "holder";
    return isWaiting ? "waiter" : "other";
  }

  #addHolder(address: string, hold: ReplayedHold): void {
    if (this.#holders?.hold !== hold) this.#holders = { hold, addresses: new Map() };
    setBounded(this.#holders.addresses, address, true, CONNECTIONS_MAX);
  }

  /** Marks a connection as waiting. @returns false, and marks nothing, if the attempt was the holder's own */
  #noteRefusal(use: KeyUse, hold: ReplayedHold, at: number): boolean {
    const created = use.effects.find(({ kind }) => kind === "create");
    const token = (created ? [created.value ?? ""] : use.script?.tokens)?.find(mayBeToken) ?? null;
    // Some holders renew by trying to acquire first. Here the token and the connection already show the holder.
    if (token !== null && hold.values.has(token) && hold.addresses.has(use.address)) return false;
    if (created?.ttlMs === Number.POSITIVE_INFINITY) this.#refusedWithoutTtlAt = at;
    this.#refused ??= new Map();
    setBounded(this.#refused, use.address, true, CONNECTIONS_MAX);
    this.retries ??= new Retries();
    this.retries.noteRefusal(use.address, token, at);
    this.refusedAt = at;
    return true;
  }
}

/**
 * The tokens that a command or a script may have compared with the key's value. MONITOR does not show the comparisons
 * within a script, so they are inferred. The cases, in order:
 *
 * 1. A single command: the value that it requires the key to have (`only`), as with `SET ... IFEQ`.
 * 2. A script that neither read the holder nor removed a member: none.
 * 3. A script without a `create` whose reads or writes of this key contain tokens (`named`): those tokens. For example,
 *    BullMQ renews with `GET key` and then `SET key <token>`, so the token that it writes is the one that it compared.
 * 4. Any other script: its arguments that may be tokens.
 */
export function listCompared(use: KeyUse): readonly string[] {
  if (use.script === null)
    return use.effects.flatMap(({ only }) => (typeof only === "string" && mayBeToken(only) ? only : []));
  // `leave` removes one member, as `HDEL` and `SREM` do.
  if (!hasEffect(use, "compare", "leave")) return [];
  // A script that renews many locks has all their tokens as arguments, or packed into one argument. Its commands show
  // which token belongs to this key.
  const named = use.effects.flatMap(({ kind, value = "" }) =>
    (kind === "compare" || kind === "write") && mayBeToken(value) ? value : [],
  );
  return named.length > 0 && !hasEffect(use, "create") ? named : use.script.tokens;
}
