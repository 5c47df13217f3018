import { type Connection, keyArgument, resourceOf } from "@/lib/engine/redis/node-api";
import { type KeyReading, type ReadOptions, VALUE_BYTES_MAX } from "../master";
import { CollectionReader } from "./collection-reader";
import { KeySizes, LOCK_BYTES_MAX } from "./key-sizes";
import { type Ask, isCommandRefused, KEY_REFUSED, NoAnswer } from "./no-answer";
import { toRemainingMs } from "./ttl";

/** The time limit of a reading, in limits of one round trip. */
export const PLAIN_ROUND_TRIPS_MAX = 7;

/**
 * Reads keys by ordinary commands, where scripts are refused or unknown. GET, PTTL, TYPE and SCAN are enough for locks in strings. What it
 * answers is what the scripts would, but the keys are not read at one instant, and a reading takes several round trips.
 */
export class PlainReader {
  readonly #connection: Pick<Connection, "send" | "together">;
  readonly #sizes: KeySizes;
  readonly #collections: CollectionReader;
  #unsent: (() => void)[] = [];
  /**
   * Whether a key of another type than string was seen. Until then keys are assumed to be strings, which saves TYPE.
   */
  #isMixed = false;
  /** False once GETRANGE was refused. The fallback is GET, which transfers even a long value whole. */
  #canUseGetRange = true;

  constructor(connection: Pick<Connection, "send" | "together">, sizes: KeySizes = new KeySizes()) {
    this.#sizes = sizes;
    this.#connection = connection;
    this.#collections = new CollectionReader(this.#ask, sizes);
  }

  /** @throws NoAnswer */
  read(resources: readonly string[], { isRequested = false }: ReadOptions = {}): Promise<readonly KeyReading[]> {
    return Promise.all(resources.map((resource) => this.#readKey(resource, isRequested)));
  }

  /** Leaves out missing and forbidden keys. @throws NoAnswer */
  async readExisting(resources: readonly string[]): Promise<readonly KeyReading[]> {
    const pttls = await this.readTtls(resources);
    return this.read(resources.filter((_, index) => pttls[index] !== -2));
  }

  /** The PTTL of each key; -2 also where the server replies with an error. @throws NoAnswer */
  readTtls(resources: readonly string[]): Promise<readonly number[]> {
    const asMissing = (error: unknown): number => {
      if (error instanceof NoAnswer && error.reply.kind === "error") return -2;
      throw error;
    };
    return Promise.all(resources.map((resource) => this.#ask("PTTL", keyArgument(resource)).then(Number, asMissing)));
  }

  async #readKey(resource: string, isRequested: boolean): Promise<KeyReading> {
    const key = keyArgument(resource);
    const reading = { resource, value: null, elements: null, remainingMs: null };
    try {
      const type = this.#isMixed ? String(await this.#ask("TYPE", key)) : "string";
      const content =
        type === "string" ? this.#valueOf(resource, isRequested) : this.#elementsOf(resource, type, isRequested);
      // Value and TTL are requested together, so that they almost always belong to the same hold.
      const [found, pttl] = await Promise.all([content, this.#ask("PTTL", key)]);
      if (pttl === -2 || found === "gone") return { ...reading, type: "none" };
      return { ...reading, type, ...found, remainingMs: toRemainingMs(Number(pttl)) };
    } catch (error) {
      if (!(error instanceof NoAnswer)) throw error;
      if (error.says(KEY_REFUSED)) return { ...reading, type: "unknown" };
      if (!error.says(/^WRONGTYPE/)) throw error;
      this.#isMixed = true;
      return this.#readKey(resource, isRequested);
    }
  }

  async #valueOf(resource: string, isRequested: boolean): Promise<Pick<KeyReading, "value">> {
    const key = keyArgument(resource);
    // Copied, because a refusal for another key may clear the flag while this reply is pending.
    const isPart = this.#canUseGetRange;
    if (!isPart && !isRequested && this.#sizes.wasTooLarge(resource)) return { value: null };
    try {
      const value = await (isPart ? this.#ask("GETRANGE", key, 0, VALUE_BYTES_MAX) : this.#ask("GET", key));
      if (!(value instanceof Buffer)) return { value: null };
      if (!isPart) this.#sizes.noteCopied(resource, value.length > LOCK_BYTES_MAX);
      return { value: value.length <= VALUE_BYTES_MAX ? value.toString("latin1") : null };
    } catch (error) {
      if (!isPart || !isCommandRefused(error)) throw error;
      this.#canUseGetRange = false;
      return this.#valueOf(resource, isRequested);
    }
  }

  async #elementsOf(
    resource: string,
    type: string,
    isRequested: boolean,
  ): Promise<Pick<KeyReading, "elements"> | "gone"> {
    const elements = type === "none" ? "gone" : await this.#collections.read(resource, type, isRequested);
    return elements === "gone" ? elements : { elements };
  }

  /** Sends a command. Commands of the same tick are batched into one socket write. @throws NoAnswer */
  readonly #ask: Ask = (command, ...args) =>
    new Promise((resolve, reject) => {
      if (this.#unsent.length === 0) process.nextTick(() => this.#flush());
      this.#unsent.push(() => {
        void this.#connection
          .send(command, ...args)
          .then((reply) => (reply.kind === "answer" ? resolve(reply.value) : reject(new NoAnswer(reply))));
      });
    });

  #flush(): void {
    const writes = this.#unsent;
    this.#unsent = [];
    this.#connection.together(() => {
      for (const write of writes) write();
    });
  }
}

/** The names in a SCAN reply that have one of the prefixes; all of them if there are no prefixes. */
export function selectNames(keys: readonly Buffer[], prefixes: readonly string[]): readonly string[] {
  const names = keys.map((key) => resourceOf(key.toString("latin1")));
  return prefixes.length === 0 ? names : names.filter((name) => prefixes.some((prefix) => name.startsWith(prefix)));
}
