// Finds clients that take a lock with a plain write, one over the other's value. A holder's heartbeat is such a write
// too, and behind several proxies it comes from several hosts. So the connections alone prove nothing.

import { setBounded } from "@/lib/engine/core";
import { hasEffect, isWrite } from "../../parse/key-uses";
import type { InferredCommand } from "../command-effect";
import { areDifferentClients, compareHolders, type FindName } from "../same-holder";

export interface UnconditionalWrites {
  readonly kind: "unconditional_write";
  /** The times of the latest overwrites, in milliseconds since the start of the trace. */
  readonly moments: readonly number[];
}

interface Write {
  readonly address: string;
  readonly value: string | undefined;
  /** The value that it replaced. */
  readonly replaced: string | undefined;
  /** The key has had only unconditional writes since it was last absent. */
  readonly lacksAcquire: boolean;
}

const KEPT_MAX = 1000;

export class UnconditionalWriteFinder {
  /** An unconditional write replaced another holder's token, however that was written. */
  hasReplacedToken = false;
  readonly #overwrites: { readonly at: number; readonly writer: string; readonly earlierWriter: string }[] = [];
  /** The write of the key's current value, if that was unconditional. */
  #latest: Write | null = null;
  /** By address: what the connection has done since its last write. */
  readonly #checks = new Map<string, "watched" | "found_free">();

  /** Whether two connections wrote like two holders, even if they may belong to one client. */
  get hasOverwrites(): boolean {
    return this.#overwrites.length > 0;
  }

  add({ use, sent, held, value: replaced, isStateKnown }: InferredCommand): void {
    const { address, at } = use;
    const check = this.#checks.get(address);
    const isFree = held === undefined && isStateKnown;
    if (held === undefined) this.#latest = null;
    this.#checks.delete(address);
    if (!use.effects.some(isWrite)) {
      const isWatching = check === "watched" || sent.name === "WATCH";
      if (isWatching || isFree) setBounded(this.#checks, address, isWatching ? "watched" : "found_free", KEPT_MAX);
      return;
    }
    const write = use.effects.find(({ kind }) => kind === "write");
    if (write === undefined || write.isSwap || use.script !== null || check === "watched") {
      if (hasEffect(use, "write", "update")) this.#latest = null;
      return;
    }
    const [earlier, { value }] = [this.#latest, write];
    this.hasReplacedToken ||= compareHolders(replaced, value) === "different";
    this.#latest = { address, value, replaced, lacksAcquire: earlier?.lacksAcquire ?? isFree };
    if (earlier === null || earlier.address === address) return;
    const holders = compareHolders(earlier.value, value);
    // A time or a count never returns to its previous value, as the names of two rivals do.
    const alternates = value === earlier.replaced && value !== earlier.value;
    const isRival =
      holders === "different" ||
      (earlier.lacksAcquire && check === "found_free") ||
      (holders === "unknown" && (earlier.lacksAcquire || alternates));
    if (isRival && this.#overwrites.push({ at, writer: address, earlierWriter: earlier.address }) > KEPT_MAX)
      this.#overwrites.shift();
  }

  judge(findName: FindName): UnconditionalWrites | null {
    const found = this.#overwrites.filter((each) => areDifferentClients(each.writer, each.earlierWriter, findName));
    return found.length === 0 ? null : { kind: "unconditional_write", moments: found.map(({ at }) => at) };
  }
}
