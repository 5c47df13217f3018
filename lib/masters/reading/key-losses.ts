import { findLossTime, type Marker } from "@/lib/engine/core";
import { fingerprintOf, parseToken } from "@/lib/engine/redis";
import { type LossCause, Losses } from "@/lib/engine/redis/node-api";
import { isGuardMarker } from "@/lib/masters/layouts";
import type { KeyReading, ReadAnswer, ScanAnswer } from "../master";

/** Number of keys that are remembered, and how many are taken from one reply. */
const KEYS_MAX = 64;
const KEYS_PER_ANSWER_MAX = 16;
/** A key that would expire this soon may already be gone, milliseconds. */
const NEAR_END_MS = 1000;
/** A key counts as written again if its expiry has moved later by more than this. */
const REWRITTEN_MS = 50;
/** A database counts as in use for this long after a key was found in it. */
const IN_USE_MS = 10 * 60_000;

interface KnownKey {
  /** A fingerprint, since the content of a lock's key is secret. */
  readonly content: string;
  /** When this content was first read (`since`), and when the key was last seen (`readAt`); monotonic. */
  readonly since: number;
  readonly readAt: number;
  /** When the key expires, monotonic; infinite without an expiry. */
  readonly endAt: number;
  /** A change was reported since it was read. */
  isChanged?: boolean;
}

/** A flush or restart that may have lost keys, with the keys that are read again to find out. */
interface SuspectedLoss {
  readonly cause: LossCause;
  readonly keys: ReadonlyMap<string, KnownKey>;
  /** The value that `KeyLosses.completeUntil` gets once the keys are checked, monotonic. */
  readonly completeUntil: number;
  /**
   * The suspicion comes straight from change tracking's report of a flush, and not from a later probe. These keys had
   * no reported change before the flush, so one that now expires later was written again after it.
   */
  readonly isTracked: boolean;
}

/**
 * Finds out whether the database in use lost keys by a flush or a restart. It remembers some keys that were read, and
 * reads them again after such an event.
 *
 * The base class compares *probes*, the periodic readings of the server's state, and passes a `LossCause` to `verify`:
 * `emptied` for FLUSHALL, `perhaps` for FLUSHDB or SWAPDB, which may have hit another database, or `restarted`. `lost`
 * records a loss, and `completeUntil` is the time before which every flush and restart has been accounted for.
 */
export class KeyLosses extends Losses {
  /** How often some database was flushed, and no key showed whether it was the one in use. */
  possibleFlushes = 0;
  readonly #keys = new Map<string, KnownKey>();
  #read: ((resources: readonly string[]) => Promise<ReadAnswer>) | null = null;
  /** When the last two complete scans of the database ended, newest first; monotonic. */
  #scansEndedAt = [Number.NEGATIVE_INFINITY, Number.NEGATIVE_INFINITY] as const;
  #flushReportedAt = Number.NEGATIVE_INFINITY;
  #findMarker: () => Marker | undefined = () => undefined;
  #keyFoundAt = Number.NEGATIVE_INFINITY;
  #suspectedLoss: SuspectedLoss | null = null;

  /**
   * Sets the function that reads keys again. The caller must also pass its other read and scan answers to `noteKeys`.
   *
   * @param findMarker returns the restart guard's marker, as of the last probe
   */
  readWith(read: (resources: readonly string[]) => Promise<ReadAnswer>, findMarker = this.#findMarker): void {
    this.#read = read;
    this.#findMarker = findMarker;
  }

  noteKeys<Answer extends ReadAnswer | ScanAnswer>(answer: Answer): Answer {
    if (answer.kind !== "readings" && answer.kind !== "page") return answer;
    const now = performance.now();
    for (const { resource, type } of answer.readings) if (type === "none") this.#keys.delete(resource);
    for (const reading of answer.readings.slice(-KEYS_PER_ANSWER_MAX)) this.#note(reading, now);
    if (answer.kind !== "page") return answer;
    for (const { resource } of answer.skipped ?? []) {
      const known = this.#keys.get(resource);
      if (known !== undefined) this.#keys.set(resource, { ...known, readAt: now });
    }
    if (answer.cursor === "0") this.#noteScanEnd(now);
    return answer;
  }

  /**
   * Change tracking has reported a flush, which may be of any database. Only probes advance `completeUntil`, so its
   * current value is passed on.
   */
  noteFlush(): void {
    this.#flushReportedAt = performance.now();
    this.#suspect("perhaps", this.#flushReportedAt, this.completeUntil, true);
  }

  /** The server has reported that these keys changed. */
  noteChanges(resources: readonly string[]): void {
    for (const resource of resources) {
      const known = this.#keys.get(resource);
      if (known !== undefined) known.isChanged = true;
    }
  }

  /**
   * Whether too little was read to check a loss, which is so until a scan is complete. The base class then assumes that
   * a FLUSHALL or a restart lost keys, unless the database was empty.
   */
  protected override get isBlind(): boolean {
    return this.#scansEndedAt[0] === Number.NEGATIVE_INFINITY;
  }

  /** Called after each probe. @param cause null if the probe showed neither a flush nor a restart */
  protected override verify(cause: LossCause | null, sentAt: number, lastProbeAt: number): void {
    if (cause !== null) this.#suspect(cause, lastProbeAt, sentAt);
    else if (this.#suspectedLoss === null) this.completeUntil = sentAt;
    else void this.#check();
  }

  #note(reading: KeyReading, now: number): void {
    const { resource, type, value, elements, remainingMs } = reading;
    // A marker is no lock, and the restart guard rewrites it after a restart that lost nothing.
    if (type === "none" || type === "unknown" || isGuardMarker(resource)) return;
    this.#keyFoundAt = now;
    const content = fingerprintOf(JSON.stringify([type, value, elements]));
    const before = this.#keys.get(resource);
    // Deleted first, so that the map stays in the order of the last reading.
    this.#keys.delete(resource);
    const since = before?.content === content ? before.since : now;
    this.#keys.set(resource, { content, since, readAt: now, endAt: now + (remainingMs ?? Number.POSITIVE_INFINITY) });
    const [oldest] = this.#keys.keys();
    if (this.#keys.size > KEYS_MAX && oldest !== undefined) this.#keys.delete(oldest);
  }

  /**
   * Records the end of a complete scan, and forgets the keys that two complete scans did not find. Without change
   * notifications there is no other way to know that they are gone.
   */
  #noteScanEnd(now: number): void {
    const [last, oneBefore] = this.#scansEndedAt;
    for (const [resource, { readAt }] of this.#keys) if (readAt < oneBefore) this.#keys.delete(resource);
    this.#scansEndedAt = [now, last];
  }

  /**
   * Chooses the remembered keys that can show whether an event lost keys, and starts their check. It leaves out:
   * - Keys first read at or after `before`. They may have been written after the event, and would pass for survivors.
   *   For `emptied` they stay in, since survivors do not affect that result (`hasLost`).
   * - Keys with a reported change, if tracking has reported a flush too. It reports both in order, so such a key may
   *   have been released before the flush. Without that report, as for SWAPDB before Redis 8, the order is unknown
   *   and they stay in.
   *
   * @param before the earliest time of the event: that of tracking's report, or of the previous probe; monotonic
   * @param completeUntil the value that `this.completeUntil` gets after the check
   * @param isTracked true if tracking's report makes this call, false if a probe does
   */
  #suspect(cause: LossCause, before: number, completeUntil: number, isTracked = false): void {
    // Unlike `isTracked`, this is also true when a probe finds a flush that tracking has already reported.
    const isReported = this.#flushReportedAt >= before;
    const keys = [...this.#keys].filter(
      ([, { since, isChanged }]) => (cause === "emptied" || since < before) && !(isReported && isChanged),
    );
    // Keep the keys of an earlier check that is still pending: `#keys` may have dropped or replaced them since.
    const earlier = this.#suspectedLoss?.keys ?? [];
    this.#suspectedLoss = { cause, keys: new Map([...keys, ...earlier]), completeUntil, isTracked };
    void this.#check();
  }

  /**
   * Reads the chosen keys again, and records a loss if they show one. Without a reply the next probe repeats it.
   *
   * A key is *kept* if it has the same content and was not written again. Otherwise it is *gone*, unless it may simply
   * have expired, in which case it is ignored.
   *
   * An engine client may have written its token again since a flush. Unless the guard's marker has survived too, such a
   * key leaves open which database was flushed.
   */
  async #check(): Promise<void> {
    const suspectedLoss = this.#suspectedLoss;
    if (suspectedLoss === null || this.#read === null) return;
    const sentAt = performance.now();
    const answer = await this.#read([...suspectedLoss.keys.keys()]);
    if (answer.kind !== "readings" || this.#suspectedLoss !== suspectedLoss) return;
    this.#suspectedLoss = null;
    const now = performance.now();
    const kept: KnownKey[] = [];
    const gone: KnownKey[] = [];
    let keptTokens = 0;
    for (const { resource, type, value, elements, remainingMs } of answer.readings) {
      const known = suspectedLoss.keys.get(resource);
      if (known === undefined || type === "unknown") continue;
      const content = fingerprintOf(JSON.stringify([type, value, elements]));
      const isRewritten = suspectedLoss.isTracked && sentAt + (remainingMs ?? 0) > known.endAt + REWRITTEN_MS;
      if (known.content === content && !isRewritten) {
        kept.push(known);
        if (value !== null && parseToken(value) !== null) keptTokens += 1;
      } else if (known.endAt > now + NEAR_END_MS) gone.push(known);
      if (type === "none") this.#keys.delete(resource);
    }
    // A *durable* server synced every write and restarted from its append-only file. If it kept one key, it is assumed
    // to have kept all, as the restart guard also assumes. So its missing keys were released.
    const isWhole = suspectedLoss.cause === "restarted" && this.isRestartDurable && kept.length > 0;
    // After an empty start, no key needs to prove the loss: a lock may have been renewed or taken since it was read.
    const isEmptied = suspectedLoss.cause === "restarted" && this.isRestartEmpty;
    const wasInUse = now - this.#keyFoundAt < IN_USE_MS;
    const marker = this.#findMarker();
    const isMarkerKept = marker !== undefined && findLossTime(marker) < this.completeUntil;
    const survivors = isMarkerKept ? kept.length : kept.length - keptTokens;
    if ((isEmptied && wasInUse) || (!isWhole && hasLost(suspectedLoss.cause, kept, gone)))
      this.lost(suspectedLoss.cause);
    // No key tells which database was flushed. It may still have been this one: an ordinary read may have found its
    // keys missing, and so removed them from `#keys`, before the probe showed the flush.
    else if (suspectedLoss.cause === "perhaps" && survivors === 0) this.possibleFlushes += 1;
    this.completeUntil = suspectedLoss.completeUntil;
  }
}

/**
 * Whether the keys show that the event lost data of the database in use.
 * - `emptied`: FLUSHALL hits every database, so one gone key is enough.
 * - `perhaps`: a kept key shows that the command hit another database, so one key must be gone and none kept.
 * - `restarted`: a server restores its data up to one moment. A gone key that is older than a kept one was therefore
 *   deleted before the restart, and only the other gone keys count.
 */
function hasLost(cause: LossCause, kept: readonly KnownKey[], gone: readonly KnownKey[]): boolean {
  if (cause === "emptied") return gone.length > 0;
  if (cause === "perhaps") return gone.length > 0 && kept.length === 0;
  const latestKept = Math.max(...kept.map(({ since }) => since));
  return gone.some(({ since }) => since >= latestKept);
}
