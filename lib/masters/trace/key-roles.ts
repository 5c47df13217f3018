// Decides which acquires, renewals and refusals of one key count, and so who holds and who waits. Timed and continuous traces both use it.

import { setBounded } from "@/lib/engine/core";
import type { ReplayedHold, Step } from "./key-model";
import { hasEffect, type KeyUse, mayBeToken } from "./key-uses";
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
  /** The connections that were refused since their last acquire, and whether that was their latest step. */
  #refused: Map<string, boolean> | null = null;
  #refusedWithoutTtlAt = Number.NEGATIVE_INFINITY;
  /** The connections whose acquire or renewal of the latest hold was accepted. */
  #holders: { readonly tenure: ReplayedHold; readonly addresses: Map<string, true> } | null = null;

  /**
   * Updates the roles with one step.
   *
   * @returns false if the step must be ignored: a refusal of the holder's own attempt, or a renewal that may be a
   * refused client's `EXPIRE`
   */
  add({ kind, use, tenure, withdrawsRefusal }: Step, at: number): boolean {
    const { address } = use;
    if (withdrawsRefusal && this.#refused?.delete(address)) this.retries?.noteAcquire(address, null);
    if (kind === "refused") return this.#noteRefusal(use, tenure, at);
    if (kind === "renewed" && !this.mayRenew(use, at)) return false;
    if (kind === "acquired") this.noteAcquire(address, [...tenure.values]);
    else if (kind !== "missed" && this.#refused?.has(address)) this.#refused.set(address, false);
    if (kind === "acquired" || kind === "renewed") this.#addHolder(address, tenure);
    return true;
  }

  /** Whether a connection was refused since its last acquire. */
  wasRefused(address: string): boolean {
    return this.#refused?.has(address) === true;
  }

  /** Ends the wait of a connection that has written these values. */
  noteAcquire(address: string, values: readonly string[]): void {
    this.#refused?.delete(address);
    this.retries?.noteAcquire(address, values.find(mayBeToken) ?? null);
  }

  /** Whether a change of the TTL can be a renewal. Without a token it may also come from a client that was just refused. */
  mayRenew(use: KeyUse, at: number): boolean {
    const mayBeRefused =
      hasEffect(use, "create") ||
      this.#refused?.has(use.address) ||
      at - this.#refusedWithoutTtlAt <= SECOND_COMMAND_MS;
    return !mayBeRefused || listCompared(use).length > 0;
  }

  /** @param current the hold that lasts; undefined while the key is free */
  findRole(address: string, current: ReplayedHold | undefined): Role {
    const isWaiting = this.#refused?.get(address) === true;
    // Threads can share a connection, so an accepted holder may also be refused.
    const isAccepted = this.#holders?.tenure === current && this.#holders?.addresses.has(address);
    // All connections over a Unix socket have one address, so the renewal need not be the refused client's.
    const isShared = address.startsWith("unix:");
    if (current?.addresses.has(address) && (isAccepted || isShared || !isWaiting)) return "holder";
    return isWaiting ? "waiter" : "other";
  }

  #addHolder(address: string, tenure: ReplayedHold): void {
    if (this.#holders?.tenure !== tenure) this.#holders = { tenure, addresses: new Map() };
    setBounded(this.#holders.addresses, address, true, CONNECTIONS_MAX);
  }

  #noteRefusal(use: KeyUse, tenure: ReplayedHold, at: number): boolean {
    const created = use.effects.find(({ kind }) => kind === "create");
    const token = (created ? [created.value ?? ""] : use.script?.tokens)?.find(mayBeToken) ?? null;
    // Some holders renew by trying to acquire first.
    if (token !== null && tenure.values.has(token) && tenure.addresses.has(use.address)) return false;
    if (created?.ttlMs === Number.POSITIVE_INFINITY) this.#refusedWithoutTtlAt = at;
    this.#refused ??= new Map();
    setBounded(this.#refused, use.address, true, CONNECTIONS_MAX);
    this.retries ??= new Retries();
    this.retries.noteRefusal(use.address, token, at);
    this.refusedAt = at;
    return true;
  }
}

/** The tokens that a command or a script may have compared with the key's value. */
export function listCompared(use: KeyUse): readonly string[] {
  if (use.script === null)
    return use.effects.flatMap(({ only }) => (typeof only === "string" && mayBeToken(only) ? only : []));
  if (!hasEffect(use, "compare", "leave")) return [];
  // A script that renews many locks has all their tokens as arguments, or packed into one. Its commands show that of this key.
  const named = use.effects.flatMap(({ kind, value = "" }) =>
    (kind === "compare" || kind === "write") && mayBeToken(value) ? value : [],
  );
  return named.length > 0 && !hasEffect(use, "create") ? named : use.script.tokens;
}
