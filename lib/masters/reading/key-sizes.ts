import { setBounded } from "@/lib/engine/core";
import type { Argument } from "@/lib/engine/redis/node-api";
import { globMatcher } from "@/lib/masters/layouts";
import { ELEMENT_BYTES_MAX, ELEMENTS_MAX } from "../master";
import { type Ask, isCommandRejected } from "./no-answer";

/** No elements are read if the first `ELEMENTS_MAX` take more memory than this: a lock is small. */
export const LOCK_BYTES_MAX = ELEMENTS_MAX * ELEMENT_BYTES_MAX;

/**
 * A hash, set or sorted set that was trimmed keeps its large table for a time, and MEMORY USAGE cannot tell that from a
 * large element. Up to this memory, enough for 130,000 former elements, one element is therefore copied to find out.
 */
export const TRIMMED_BYTES_MAX = 2 * 1024 * 1024;

export const COLLECTION_SIZE_COMMANDS: Readonly<Record<string, string>> = {
  hash: "HLEN",
  zset: "ZCARD",
  list: "LLEN",
  set: "SCARD",
};

/** A refused command is not sent again for this time, since each refusal adds to the server's ACL log. */
const REFUSED_MS = 10 * 60_000;
/** A name that held large data can hold a lock later, so it is read again after this time. */
const TOO_LARGE_MS = 10 * 60_000;
const TOO_LARGE_KEYS_MAX = 10_000;
/** The server uses these encodings only for collections with few and short elements. */
const COMPACT_ENCODING = /^(?:listpack(?:ex)?|ziplist|intset)$/;

/**
 * Measures the keys of one node, so that no reading copies large data. Where the server cannot measure a key, a reader
 * must copy an element to learn its size. This class remembers the keys that were too large then, so that the copy is
 * not repeated at each write.
 */
export class KeySizes {
  readonly #declaredHashes: readonly ((resource: string) => boolean)[];
  /** By command, monotonic milliseconds. */
  readonly #refusedUntil = new Map<string, number>();
  /** By key name, monotonic milliseconds. */
  readonly #tooLargeUntil = new Map<string, number>();

  /** @param declaredHashes the key patterns of declared layouts that are hashes */
  constructor(declaredHashes: readonly string[] = []) {
    this.#declaredHashes = declaredHashes.map(globMatcher);
  }

  /** Whether a hash of this name may be a lock although one of its fields is large. No built-in layout has such a field. */
  mayHaveLargeField(resource: string): boolean {
    return this.#declaredHashes.some((matches) => matches(resource));
  }

  wasTooLarge(resource: string): boolean {
    return performance.now() < (this.#tooLargeUntil.get(resource) ?? 0);
  }

  /** Records the result of copying elements that could not be measured. */
  noteCopied(resource: string, isTooLarge: boolean): void {
    if (isTooLarge) setBounded(this.#tooLargeUntil, resource, performance.now() + TOO_LARGE_MS, TOO_LARGE_KEYS_MAX);
    else this.#tooLargeUntil.delete(resource);
  }

  /**
   * Sends a command that an ACL or a managed server may lack.
   *
   * @returns null if it is refused
   * @throws NoAnswer
   */
  async askOptional(ask: Ask, command: string, ...args: readonly Argument[]): Promise<unknown> {
    if (performance.now() < (this.#refusedUntil.get(command) ?? 0)) return null;
    try {
      return await ask(command, ...args);
    } catch (error) {
      if (!isCommandRejected(error)) throw error;
      this.#refusedUntil.set(command, performance.now() + REFUSED_MS);
      return null;
    }
  }

  /**
   * The bytes of memory that a key takes; null where the server does not tell.
   *
   * @param samples how many elements the server measures to estimate the rest; 0 for all
   * @throws NoAnswer
   */
  async measure(ask: Ask, key: Argument, samples: number): Promise<number | null> {
    const bytes = await this.askOptional(ask, "MEMORY", "USAGE", key, "SAMPLES", samples);
    return bytes === null ? null : Number(bytes);
  }

  /** Whether a collection's encoding shows that it is small. @throws NoAnswer */
  async isCompact(ask: Ask, key: Argument): Promise<boolean> {
    return COMPACT_ENCODING.test(String(await this.askOptional(ask, "OBJECT", "ENCODING", key)));
  }
}
