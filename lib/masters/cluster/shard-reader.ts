import { keyArgument, type TimeLimits, wholeMicroseconds, withinLimit } from "@/lib/engine/redis/node-api";
import type { KeyReading, ReadAnswer, ReadOptions, ScanAnswer, ScanStep } from "../master";
import type { KeySizes } from "../reading/key-sizes";
import { NoAnswer } from "../reading/no-answer";
import { PLAIN_ROUND_TRIPS_MAX, PlainReader, selectNames } from "../reading/plain-reader";
import { selectAll, selectByTtl } from "../reading/scan-selection";
import type { Member } from "./member";
import type { Members } from "./members";
import { REDIRECTION, type Router } from "./router";
import { hashSlot } from "./topology";

const OUTAGE_CHECK_MS = 250;

/** Reads the keys of all shards with single-key commands: unlike a script, each is redirected when its key has moved. */
export class ShardReader {
  readonly #members: Members;
  readonly #router: Router;
  readonly #limits: TimeLimits;
  readonly #sizes: KeySizes;
  readonly #readers = new WeakMap<Member, PlainReader>();

  constructor(members: Members, router: Router, limits: TimeLimits, sizes: KeySizes) {
    this.#sizes = sizes;
    this.#members = members;
    this.#router = router;
    this.#limits = limits;
  }

  async read(resources: readonly string[], options?: ReadOptions): Promise<ReadAnswer> {
    const answer = await this.readAvailable(resources, options);
    if (answer.readings.length === resources.length) return answer;
    const gap = this.#members.listGaps().find(({ covers }) => resources.some(covers));
    return { kind: "unreachable", reason: gap?.reason ?? "a shard could not be read" };
  }

  async readAvailable(
    resources: readonly string[],
    options?: ReadOptions,
  ): Promise<Extract<ReadAnswer, { kind: "readings" }>> {
    await this.#members.ready;
    const sentAt = performance.now();
    const groups = new Map<Member, string[]>();
    for (const resource of resources) {
      const owner = this.#members.findOwner(hashSlot(keyArgument(resource)));
      if (owner === undefined || owner.outage !== null) continue;
      groups.getOrInsert(owner, []).push(resource);
    }
    const parts = await Promise.all(
      [...groups].map(([owner, keys]) => this.#readShard(owner, (reader) => this.#readKeys(reader, keys, options))),
    );
    const found = new Map(parts.flatMap((part) => part ?? []).map((reading) => [reading.resource, reading]));
    const readings = resources.flatMap((resource) => found.get(resource) ?? []);
    return { kind: "readings", readings, roundTripMs: wholeMicroseconds(performance.now() - sentAt) };
  }

  /** Scans the readable shards in the order of their IDs. The cursor is `ID:cursor`. */
  async scan(step: ScanStep): Promise<ScanAnswer> {
    await this.#members.ready;
    const [id, position = "0"] = step.cursor.split(":");
    const { readable } = this.#members;
    // The successor of a replaced primary may come earlier in the order, so the scan starts over.
    const shard = readable.find(({ info }) => info.id === id) ?? readable[0];
    if (shard === undefined) return { kind: "unreachable", reason: this.#members.listGaps()[0]?.reason ?? "no shard" };
    const cursor = shard.info.id === id ? position : "0";
    const page = await this.#readShard(shard, async (reader) => {
      const reply = await shard.reads.send("SCAN", cursor, "MATCH", step.match, "COUNT", step.count);
      if (reply.kind !== "answer") throw new NoAnswer(reply);
      const [next, keys] = reply.value as [Buffer, Buffer[]];
      const names = selectNames(keys, step.prefixes ?? []).filter((name) => !step.isKnown?.(name));
      // With `CLIENT NO-TOUCH`, a read leaves the key's idle time unchanged, so all keys can be read.
      const { wanted, listSkipped } =
        step.needsContent === undefined || shard.noTouch.isOn
          ? selectAll(names)
          : selectByTtl(names, await reader.readTtls(names), step.needsContent);
      const readings = await this.#readKeys(reader, wanted);
      return { cursor: String(next), readings, skipped: listSkipped(readings) };
    });
    const found = { readings: page?.readings.filter(({ type }) => type !== "none") ?? [], skipped: page?.skipped };
    if (page !== null && page.cursor !== "0")
      return { kind: "page", cursor: `${shard.info.id}:${page.cursor}`, ...found };
    const next = this.#members.readable.find(({ info }) => info.id > shard.info.id);
    return { kind: "page", cursor: next === undefined ? "0" : `${next.info.id}:0`, ...found };
  }

  /**
   * Reads keys on one shard. A redirection that cannot be followed marks only that key's slot as unread, not the whole
   * shard.
   */
  async #readKeys(
    reader: PlainReader,
    resources: readonly string[],
    options?: ReadOptions,
  ): Promise<readonly KeyReading[]> {
    const { unreadSlots } = this.#members;
    const skip = (resource: string, error: unknown): readonly KeyReading[] => {
      if (!(error instanceof NoAnswer && error.says(REDIRECTION))) throw error;
      unreadSlots.set(hashSlot(keyArgument(resource)), async () => (await this.read([resource])).kind === "readings");
      return [];
    };
    const parts = await Promise.all(
      resources.map((resource) => reader.read([resource], options).catch((error: unknown) => skip(resource, error))),
    );
    if (parts.some(({ length }) => length === 0)) this.#members.notify();
    return parts.flat();
  }

  /** @returns null if it failed, which makes the shard unread */
  async #readShard<Result extends object>(
    shard: Member,
    read: (reader: PlainReader) => Promise<Result>,
  ): Promise<Result | null> {
    const reader =
      this.#readers.get(shard) ??
      new PlainReader(
        {
          send: this.#router.followRedirections(shard.reads.send),
          together: (sends) => shard.reads.together(sends),
        },
        this.#sizes,
      );
    this.#readers.set(shard, reader);
    shard.noTouch.request();
    const attempt = (): Promise<Result | string> =>
      read(reader).catch((error: unknown) => (error instanceof NoAnswer ? error.reply.reason : String(error)));
    const result = await this.#waitFor(shard, attempt());
    if (typeof result !== "string") return result;
    shard.failure = { reason: result, retry: async () => typeof (await attempt()) !== "string" };
    this.#members.notify();
    return null;
  }

  async #waitFor<Result>(shard: Member, work: Promise<Result>): Promise<Result | string> {
    const done = work.then(() => true);
    for (
      let leftMs = PLAIN_ROUND_TRIPS_MAX * this.#limits.readMs;
      leftMs > 0 && shard.outage === null;
      leftMs -= OUTAGE_CHECK_MS
    ) {
      if ((await withinLimit(done, OUTAGE_CHECK_MS)) === true) return work;
    }
    return shard.outage ?? "timeout";
  }
}
