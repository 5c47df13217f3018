import type { Scan } from "@/lib/contract";
import type { Clock, Fault, MonotonicMs } from "@/lib/engine/core";
import type { KeyReading, KeyTtl, Master, ReadAnswer, ReadOptions, ScanAnswer, ScanStep } from "@/lib/masters";
import { isHelperKey, isNameTooLong, type Layouts, prefixesOf } from "@/lib/masters/layouts";
import type { Scheduler } from "../../common/scheduler";
import type { Stall } from "../event-loop-delay";
import type { Admission } from "./admission";
import type { Reports } from "./changes";
import {
  FORBIDDEN,
  hasOtherExpiry,
  isChanged,
  keepFoundFlag,
  LEFT_OUT,
  latestEnd,
  type NodeKeyState,
  ReplyTimes,
  StoredKey,
  storedKeyOf,
} from "./key-state";
import type { KeyTable, OmittedKeys, Row } from "./key-table";
import type { KeyWrite } from "./key-write";
import type { LockNames } from "./lock-names";
import { NameSampler } from "./name-sampler";
import type { Patterns } from "./patterns";
import { findTableGap, type Gap, gapFromFault } from "./scan-reasons";
import { UnreadShards } from "./unread-shards";

/**
 * A node that replied so recently is not reported as unreachable after a timeout: several requests are under way at a time, and one delay
 * makes them all late. Shorter than the interval between two scans.
 */
const REPLIED_RECENTLY_MS = 400;
/** Within this time of a key's expiry, the clocks of two nodes can disagree about whether it still exists. */
const NEAR_END_MS = 1000;
/** The number of characters from each end of an overlong name that the layouts get to see. */
const NAME_END_LENGTH = 256;
/** A slower reply, as after a pause of the node, dates the expiry of its keys too roughly, so they are read again. */
const SLOW_REPLY_MS = 1000;
const READ_KEYS_MAX = 500;
/** The age of a new key is unknown if its name was not watched for longer than this, milliseconds. */
const UNWATCHED_MS = 12_000;
const NOT_READ = "not read yet";

/**
 * Which keys a scan reads.
 *
 * - all: every key
 * - sample: those that are stored, among the `LockNames` or chosen by a `NameSampler`
 * - known: only new keys among the `LockNames`. It finds no deletion.
 */
export type ScanScope = "all" | "sample" | "known";

/** How far a node has been read. */
export type ColumnScan = Pick<Scan["nodes"][number], "state" | "reason" | "problem">;

/** The times of a key's change on one node, monotonic milliseconds. */
export interface KeyChange {
  readonly node: string;
  /** Of the earlier key. */
  readonly fingerprint: string | null;
  /** When the earlier key was last read; negative infinity without one. */
  readonly readAt: number;
  /** When the node reported that the earlier key had changed, and that the present one was written; infinite without that key or a report. */
  readonly changedAt: number;
  readonly writtenAt: number;
  /** The change came after this time, at which the key was known; negative infinity before the first scan. */
  readonly knownUntil: number;
  /** Set if the change may have happened during this stall of the console. */
  readonly stall?: Stall;
  /** Tracking reported exactly one write since the earlier key was read. */
  readonly isSingleWrite?: boolean;
  /** The latest write that was read. */
  readonly write?: KeyWrite;
}

/** Receives the changes in what is known of a node. `loop/reader.ts` implements it. */
export interface ColumnListener {
  /** Called with an error that background work has thrown. */
  readonly failed?: (error: unknown) => void;
  /** A key that is not mirrored was found or has changed. */
  keySkipped?(key: string): void;
  /** Tracking reported a change. @returns whether the name is probably a lock's */
  keyReported?(resource: string, nodeIndex: number, at: number): boolean;
  /** A key was read by name. */
  keyRead?(resource: string, nodeIndex: number, key: StoredKey | null, times: ReplyTimes): void;
  /** The key differs from the last reading by more than the time that passed. @param written the key, if a write explains that */
  keyChanged(resource: string, change: KeyChange, written?: StoredKey | null): void;
  /** The node became unreachable or reachable. */
  reachabilityChanged(): void;
}

export interface ColumnSetup {
  readonly master: Master;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly table: KeyTable;
  /** The node's index in the table. */
  readonly nodeIndex: number;
  readonly listener: ColumnListener;
  readonly layouts: Layouts;
  readonly patterns: Patterns;
  readonly admission: Admission;
  readonly lockNames: LockNames;
  /** Every change of this name before then has been read, monotonic milliseconds. */
  followedUntil?(resource: string): number;
  /** A stored key has changed. Unlike `keyChanged`, it is also called during the first scan and while the node counts as unreachable. */
  onStored?(resource: string): void;
}

/**
 * One node's column of the `KeyTable`, which has a *row* for each mirrored name, with its key on each node in `seen`.
 * The column reads the node's keys into the table, by scans and by name, and knows whether the node can be reached.
 *
 * - A node is *silent* while it is unreachable or has not been read yet.
 * - A key is *found* (`isFound`, `asFound`) if it was discovered without its write being seen, so its age is unknown.
 * - `Admission` decides which names get a row. A key is *dropped* if it was read and got none, and *left out* if it may
 *   be a lock but found no room or has an overlong name. With `admission.filter`, scans skip keys by their value.
 */
export class NodeColumn {
  readonly master: Master;
  readonly #setup: ColumnSetup;
  /** Why the node is silent; null while its keys are known. */
  #silent: Gap | null = { reason: NOT_READ };
  #silentUntil = 0;
  /** Why all keys are being read again although the node answers. */
  #staleReason: string | null = null;
  #lastReplyAt: number = Number.NEGATIVE_INFINITY;
  #hasBeenRead = false;
  #hasScanBegun = false;
  /** When the first scan of all keys began that the node has answered, and whether any such scan has ended. */
  #firstScanAt: MonotonicMs | null = null;
  #hasReadAll = false;
  /** The start and the sampler of the latest sampled scan; null once a later scan has read all keys. */
  #sample: { readonly startedAt: MonotonicMs; readonly sampler: NameSampler } | null = null;
  /** Whether keys are used before the first scan has ended. */
  #early: "no" | "wanted" | "begun" = "no";
  readonly #leftOut: OmittedKeys;
  readonly #shards: UnreadShards;
  #asOf: MonotonicMs | null = null;
  /** For each scan step under way: the keys that were read by name since it was sent. */
  readonly #overtaken = new Set<Set<string>>();
  #readsUnderWay = 0;
  /** Settles when the keys that the last scan did not find have been removed. */
  removal: Promise<void> = Promise.resolve();

  constructor(setup: ColumnSetup) {
    this.master = setup.master;
    this.#setup = setup;
    this.#leftOut = setup.table.leftOut[setup.nodeIndex] as OmittedKeys;
    this.#shards = new UnreadShards(setup.master, setup.clock, () => setup.listener.reachabilityChanged());
  }

  /**
   * Runs one step of a scan. A step takes several round trips, so keys that were read by name meanwhile are left out of
   * the answer: that reading may be newer.
   */
  async scanStep(startedAt: MonotonicMs, cursor: string, count: number, scope: ScanScope = "all"): Promise<ScanAnswer> {
    const overtaken = new Set<string>();
    this.#overtaken.add(overtaken);
    const answer = await this.master.scan({ ...this.#selectKeys(startedAt, scope), cursor, count });
    this.#overtaken.delete(overtaken);
    if (answer.kind !== "page" || overtaken.size === 0) return answer;
    return { ...answer, readings: answer.readings.filter(({ resource }) => !overtaken.has(resource)) };
  }

  /**
   * Tells one step of a scan which keys to read. Two callbacks decide: `isKnown` is true for a name that the step may
   * skip altogether, and `needsContent` is true for a key whose value must be read as well as its TTL.
   *
   * @param startedAt when the scan began, which also identifies it
   */
  #selectKeys(startedAt: MonotonicMs, scope: ScanScope): Omit<ScanStep, "cursor" | "count"> {
    const { table, nodeIndex, patterns, admission, clock, lockNames } = this.#setup;
    const { all } = patterns;
    const { filter } = admission;
    if (scope === "sample" && this.#sample?.startedAt !== startedAt)
      this.#sample = { startedAt, sampler: new NameSampler() };
    const sampler = scope === "sample" ? this.#sample?.sampler : undefined;
    // - A name without a row is skipped by the scopes `sample` and `known`, unless it is among the `LockNames` or the
    //   sampler takes it.
    // - A name with a row is skipped by `known`, which looks only for new keys. The first scan skips it if it was read
    //   here since that scan began, as happens when another node's scan finds it.
    const isKnown = (resource: string): boolean => {
      const row = table.findScanned(resource);
      if (row === undefined) return scope !== "all" && !lockNames.includes(resource) && !sampler?.take(resource);
      return scope === "known" || (!this.#hasBeenRead && (row.seen[nodeIndex]?.sentAt ?? startedAt) > startedAt);
    };
    // A scan of all keys counts as the first until the node has answered a step of one.
    if (scope === "all" && (this.#firstScanAt === null || !this.#hasScanBegun)) {
      this.#firstScanAt = startedAt;
      table.dropped[nodeIndex]?.expect(this.master.status().keys ?? 0);
    }
    // A first scan has no earlier TTLs to compare with, and may leave them unread. So it reads each key that has a row.
    const isFirst = scope === "all" ? !this.#hasReadAll && startedAt === this.#firstScanAt : !this.#hasBeenRead;
    const sentAt = clock.now();
    let receivedAt: MonotonicMs | undefined;
    const needsContent = ({ resource, remainingMs }: KeyTtl): boolean => {
      receivedAt ??= clock.now();
      const hasRow = table.findScanned(resource) !== undefined;
      if (!hasRow && !patterns.keeps(resource, true)) return false;
      if (hasRow && isFirst) return true;
      return (
        isNameTooLong(resource) || admission.needsContent(resource, { remainingMs, sentAt, receivedAt }, nodeIndex)
      );
    };
    const names = all.length > 1 ? { match: "*", prefixes: prefixesOf(all) } : { match: all[0] ?? "*" };
    const match = scope === "known" ? lockNames.glob : names.match;
    return { ...names, match, isKnown, needsContent, isFirst, filter, readsAhead: scope === "sample" };
  }

  /** The latest scan read only a sample of the keys, so a lock that is named like data may be missing. */
  get isSampled(): boolean {
    return this.#sample !== null;
  }

  /** Whether the sampled scan may have skipped this name. If so, its key may be old although it has no row. */
  #mayBeSkipped(resource: string): boolean {
    return this.#sample?.sampler.mayHaveSkipped(resource) === true && !this.#setup.lockNames.includes(resource);
  }

  /** The node has answered a step of a scan. */
  get hasScanBegun(): boolean {
    return this.#hasScanBegun;
  }

  /** Lets locks be judged during the first scan. After a failure the node is unknown until that scan has ended. */
  showEarly(): void {
    if (this.#hasBeenRead) return;
    this.#early = "wanted";
    if (this.#hasScanBegun && this.#silent?.problem === undefined) this.#beginEarly();
  }

  #beginEarly(): void {
    this.#early = "begun";
    this.#endSilence();
  }

  #endSilence(): void {
    this.#silent = null;
    this.#silentUntil = this.#setup.clock.now();
    this.#setup.listener.reachabilityChanged();
  }

  /** The stored keys are current as of this monotonic time or later; null before the first complete scan. */
  get asOf(): MonotonicMs | null {
    return this.#asOf;
  }

  /** The number of this node's keys that are stored. */
  get keys(): number {
    return this.#setup.table.countOf(this.#setup.nodeIndex);
  }

  get isSilent(): boolean {
    return this.#silent !== null;
  }

  /** Since when the node has not been silent; infinite while it is. */
  get readableSince(): number {
    return this.#silent === null ? this.#silentUntil : Number.POSITIVE_INFINITY;
  }

  get scan(): ColumnScan {
    if (this.#silent !== null) return { state: this.#hasBeenRead ? "running" : "unread", ...this.#silent };
    if (this.#shards.reason !== null) return { state: "running", problem: "unreachable", reason: this.#shards.reason };
    if (!this.#hasBeenRead) return { state: "running", reason: NOT_READ };
    if (this.#staleReason !== null) return { state: "running", reason: this.#staleReason };
    const gap = findTableGap(this.#setup.table, this.#setup.nodeIndex, this.#leftOut);
    return gap === null ? { state: "complete", reason: null } : { state: "running", ...gap };
  }

  /** A shard of a Redis Cluster is back, and its keys must be read again. */
  get hasReturnedShard(): boolean {
    return this.#shards.hasReturned;
  }

  get lacksOnlyPossibleLocks(): boolean {
    return this.scan.problem === "limit" && !this.#leftOut.hasLocks;
  }

  /**
   * The state of one key on this node. `silent` says why the key is unknown, or is null if it is known. The reasons, in
   * order: the node is silent, the key's shard is unread, the console is forbidden to read the key, or the key may
   * exist without being stored, because it was left out or is not read yet.
   *
   * @param roundTripMs the node's current round-trip time, which the caller looks up once for many resources
   */
  stateOf(resource: string, roundTripMs: number | null): NodeKeyState {
    const row = this.#setup.table.find(resource);
    const key = row?.seen[this.#setup.nodeIndex] ?? null;
    let silent = this.findSilence(resource) ?? refusalOf(key);
    if (row === undefined ? this.#leftOut.hasLocks : this.#isUnread(row))
      silent ??= this.#leftOut.hasLocks ? LEFT_OUT : NOT_READ;
    return { node: this.master.id, key, silent, roundTripMs };
  }

  /** Why this node, or its shard for this name, is not being read; null if it is. */
  findSilence(resource: string): string | null {
    return this.#silent?.reason ?? this.#shards.findReason(resource);
  }

  /** Whether another node has this name, and this one must be read before it can be called free. */
  needsReading(resource: string): boolean {
    const row = this.#setup.table.find(resource);
    return (
      this.#silent === null && row !== undefined && this.#isUnread(row) && this.#shards.findReason(resource) === null
    );
  }

  /**
   * Whether this node may have the row's key although none is stored. That is ruled out once the node was found without
   * it (`absentOn`). Until then, a scan may have filtered the key out, not reached it yet, or left it out.
   */
  #isUnread({ seen, absentOn }: Row): boolean {
    const { nodeIndex, admission } = this.#setup;
    if (seen[nodeIndex] !== null || absentOn?.includes(nodeIndex)) return false;
    return admission.filter !== undefined || !this.#hasBeenRead || this.#leftOut.isAny;
  }

  /**
   * Stores what one step of a scan found.
   *
   * @param skipped the keys that the step found without reading their values
   * @returns the keys whose type or token differs from the stored one, and whose change tracking should have reported
   */
  take(readings: readonly KeyReading[], sentAt: MonotonicMs, skipped: readonly KeyTtl[] = []): readonly string[] {
    this.#lastReplyAt = this.#setup.clock.now();
    const times = this.#timesSince(sentAt);
    this.#hasScanBegun = true;
    if (this.#early === "wanted") this.#beginEarly();
    else if (!this.#hasBeenRead && this.#early === "no") this.#silent = { reason: NOT_READ };
    const others: string[] = [];
    // A new key may be of any age, and is stored as found, after a long unwatched time (`isLate`) or a sampled scan.
    const isLate = sentAt - (this.#asOf ?? sentAt) > UNWATCHED_MS;
    const { table, layouts, nodeIndex } = this.#setup;
    for (const reading of readings) {
      const { resource, type, remainingMs } = reading;
      const row = table.find(resource);
      if (!this.#isMirrored(resource, type, row)) {
        if (row === undefined && isHelperKey(resource, type)) this.#keepUnchanged(reading, times);
        continue;
      }
      const before = row?.seen[nodeIndex] ?? null;
      const key = storedKeyOf(
        reading,
        before === null && (isLate || this.#sample !== null) ? times.asFound : times,
        layouts,
        row?.content,
        this.#setup.admission.mayBeConfirmed,
      );
      const isNearEnd = remainingMs !== null && remainingMs < NEAR_END_MS;
      const isOther = before?.type !== key?.type || before?.fingerprint !== key?.fingerprint;
      const wasUnread = row !== undefined && this.#isUnread(row);
      const stored = this.#put(reading, row, key);
      if (row === undefined && stored !== undefined) this.#sample?.sampler.noteLock(resource, stored.rank === "lock");
      // A difference counts only if the key's previous state was known, since a key that was skipped before is not a
      // missed change. A name without a row counts as previously absent if it gets a row now that is not `pending`, and
      // no keys were left out.
      const wasKnown =
        row === undefined ? stored !== undefined && stored.rank !== "pending" && !this.#leftOut.isAny : !wasUnread;
      if (isOther && !isNearEnd && wasKnown) others.push(resource);
    }
    for (const key of skipped) this.#keepUnchanged(key, times);
    if (times.receivedAt - sentAt > SLOW_REPLY_MS) {
      const stored = [...readings, ...skipped].flatMap(({ resource }) => (table.find(resource) ? resource : []));
      // The next scan corrects the rest, so a node that is merely overloaded gets little extra work.
      void this.#readOnce(stored.slice(0, READ_KEYS_MAX)).catch(this.#setup.listener.failed);
    }
    return others;
  }

  /**
   * Handles a key that a scan found but did not read: a stored key gets the new TTL, and a dropped key stays dropped.
   */
  #keepUnchanged({ resource, remainingMs }: KeyTtl, times: ReplyTimes): void {
    const { table, nodeIndex, patterns, admission } = this.#setup;
    const { sentAt, receivedAt } = times;
    const row = table.findScanned(resource);
    const stored = row?.seen[nodeIndex] ?? null;
    if (row === undefined) {
      if (patterns.keeps(resource, true))
        admission.keepDropped(resource, { remainingMs, sentAt, receivedAt }, nodeIndex);
      else this.noteSkipped(resource);
    } else if (stored !== null && stored.sentAt < sentAt) {
      table.put(row, nodeIndex, keepFoundFlag(stored, new StoredKey(stored.content, remainingMs, times)));
    }
  }

  /**
   * Reads by name the stored keys that a scan of a Redis Cluster did not find, since a scan misses keys that migrate.
   *
   * @returns false after a failure
   */
  async readUnseen(startedAt: MonotonicMs): Promise<boolean> {
    const { table, nodeIndex } = this.#setup;
    const unseen = this.#shards.isSharded ? table.listNotReadSince(nodeIndex, startedAt) : [];
    for (let from = 0; from < unseen.length; from += READ_KEYS_MAX) {
      const answer = await this.read(unseen.slice(from, from + READ_KEYS_MAX).map((row) => row.resource));
      if (answer.kind !== "readings") return false;
    }
    return true;
  }

  /**
   * Ends a complete scan: keys that it did not find are removed.
   * @returns the keys that were gone before their expiry; null if the node failed meanwhile
   */
  async finish(startedAt: MonotonicMs, scope: ScanScope = "all"): Promise<readonly string[] | null> {
    if (scope === "known") return [];
    const { table, nodeIndex, clock, scheduler, listener } = this.#setup;
    const gone: string[] = [];
    const [now, silent] = [clock.now(), this.#silent];
    const unseen = this.#shards.isSharded ? [] : table.listNotReadSince(nodeIndex, startedAt);
    this.removal = scheduler.forEach("changes", unseen, (row) => {
      const seen = row.seen[nodeIndex] ?? null;
      if (seen === null || seen.sentAt >= startedAt) return;
      table.remove(row, nodeIndex);
      this.#setup.onStored?.(row.resource);
      if (this.#silent === null) listener.keyChanged(row.resource, this.#dateChange(row.resource, seen, null));
      if (latestEnd(seen) > now + NEAR_END_MS) gone.push(row.resource);
    });
    if (unseen.length > 0) await this.removal;
    if (this.#silent !== null && this.#silent !== silent) return null;
    if (scope === "all") {
      this.#leftOut.finishScan(startedAt);
      table.dropped[nodeIndex]?.finishScan();
      this.#hasReadAll = true;
      if (startedAt >= (this.#sample?.startedAt ?? startedAt)) this.#sample = null;
    }
    this.#shards.finishScan(startedAt);
    this.#hasBeenRead = true;
    this.#staleReason = null;
    this.confirm(startedAt);
    return gone;
  }

  /** Records that the stored keys are current as of this time, and that the node is reachable. */
  confirm(asOf: MonotonicMs): void {
    this.#lastReplyAt = Math.max(this.#lastReplyAt, asOf);
    if (this.#asOf === null || asOf > this.#asOf) this.#asOf = asOf;
    this.noteReachable();
  }

  /** Marks the node as reachable. Call it only after its known locks have been read. */
  noteReachable(): void {
    if (this.#silent !== null) this.#endSilence();
  }

  /** Any stored key may be outdated: all of them are going to be read again. */
  markStale(reason: string): void {
    this.#staleReason = reason;
  }

  /**
   * Reads some keys now. Those that the inventory does not keep are returned but not stored.
   * @returns the state of each key, or why it is unknown
   */
  async readNow(resources: readonly string[]): Promise<Map<string, NodeKeyState>> {
    const sentAt = this.#setup.clock.now();
    const answer = await this.read(resources, undefined, { isRequested: true });
    if (answer.kind !== "readings") {
      const silent = this.#toGap(answer).reason;
      return new Map(resources.map((resource) => [resource, { ...this.stateOf(resource, null), silent }]));
    }
    const times = this.#timesSince(sentAt);
    const { roundTripMs } = answer;
    const states = new Map<string, NodeKeyState>();
    for (const reading of answer.readings) {
      const key = storedKeyOf(reading, times, this.#setup.layouts, null, this.#setup.admission.mayBeConfirmed);
      states.set(reading.resource, { node: this.master.id, key, silent: refusalOf(key), roundTripMs });
    }
    for (const resource of resources.filter((each) => !states.has(each))) {
      const silent = this.#shards.findReason(resource) ?? "its shard could not be read";
      states.set(resource, { ...this.stateOf(resource, null), silent });
    }
    return states;
  }

  /** Reads some keys and stores them. After a slow reply, it reads them once more in the background. Never rejects. */
  async read(
    resources: readonly string[],
    reports?: ReadonlyMap<string, Reports>,
    options?: ReadOptions,
  ): Promise<ReadAnswer> {
    const answer = await this.#readOnce(resources, reports, options);
    if (answer.kind === "readings" && answer.roundTripMs > SLOW_REPLY_MS)
      void this.#readOnce(resources).catch(this.#setup.listener.failed);
    return answer;
  }

  async #readOnce(
    resources: readonly string[],
    reports?: ReadonlyMap<string, Reports>,
    options?: ReadOptions,
  ): Promise<ReadAnswer> {
    const { clock, table, layouts, listener, nodeIndex } = this.#setup;
    const sentAt = clock.now();
    const overtaken = [...this.#overtaken];
    this.#readsUnderWay += 1;
    const answer = await (this.master.readAvailable?.(resources, options) ?? this.master.read(resources, options));
    this.#readsUnderWay -= 1;
    if (answer.kind !== "readings") {
      this.noteFault(answer);
      return answer;
    }
    this.#lastReplyAt = clock.now();
    const times = this.#timesSince(sentAt);
    for (const reading of answer.readings) {
      const { resource, type } = reading;
      for (const names of overtaken) names.add(resource);
      const row = table.find(resource);
      if (type === "none") listener.keyRead?.(resource, nodeIndex, null, times);
      if (row === undefined && type === "none" && !isNameTooLong(resource)) continue;
      if (this.#isMirrored(resource, type, row)) {
        // A key without a row may be of any age, and is stored as found, if a sampled scan may have skipped it, or if
        // it has no tracking report and its name was unwatched for long.
        const isLate =
          row === undefined &&
          (this.#mayBeSkipped(resource) ||
            (!reports?.has(resource) && sentAt - this.#findKnownUntil(resource) > UNWATCHED_MS));
        const key = storedKeyOf(
          reading,
          isLate ? times.asFound : times,
          layouts,
          row?.content,
          this.#setup.admission.mayBeConfirmed,
        );
        if (key !== null) listener.keyRead?.(resource, nodeIndex, key, times);
        this.#put(reading, row, key, reports?.get(resource));
      } else if (row !== undefined) this.#put(reading, row, null);
    }
    return answer;
  }

  /** Reads a key without storing it. @returns null if it is missing; undefined after a failure */
  async peek(resource: string): Promise<StoredKey | null | undefined> {
    const sentAt = this.#setup.clock.now();
    const answer = await this.master.read([resource]);
    const [reading] = answer.kind === "readings" ? answer.readings : [];
    // A failed reading does not show that the key is gone.
    if (reading === undefined || isHelperKey(resource, reading.type)) return undefined;
    return storedKeyOf(reading, this.#timesSince(sentAt), this.#setup.layouts);
  }

  /**
   * Whether none of these keys exists. False while a read or a scan step is under way, which may still store one of
   * them.
   */
  async areGone(resources: readonly string[]): Promise<boolean> {
    return this.#overtaken.size === 0 && this.#readsUnderWay === 0 && (await this.master.areGone?.(resources)) === true;
  }

  /** Marks the node as unreachable without waiting for a request to fail. */
  noteDown(gap: Gap): void {
    const wasReachable = this.#silent === null;
    this.#silent = gap;
    if (wasReachable) this.#setup.listener.reachabilityChanged();
  }

  /** A request failed. @returns whether the node counts as unreachable now */
  noteFault(fault: Fault): boolean {
    if (fault.kind === "timeout" && this.#setup.clock.now() - this.#lastReplyAt < REPLIED_RECENTLY_MS) return false;
    this.noteDown(this.#toGap(fault));
    return true;
  }

  #toGap(fault: Fault): Gap {
    const gap = gapFromFault(fault);
    return this.master.status().holdsBackScripts ? { ...gap, reason: "no reply to scripts" } : gap;
  }

  /** The times of one reply, shared by all keys in it. Until the first scan has ended, a new key cannot be told from an old one. */
  #timesSince(sentAt: MonotonicMs): ReplyTimes {
    const isFound = !this.#hasBeenRead || this.#silent !== null || this.#staleReason !== null;
    const nodeTimeMs = Date.now() + (this.master.status().clockOffsetMs ?? 0);
    return new ReplyTimes(sentAt, this.#setup.clock.now(), isFound, nodeTimeMs);
  }

  /** Whether the inventory keeps a key. One that is stored with the same type was checked before. */
  #isMirrored(resource: string, type: string, row: Row | undefined): boolean {
    if (row?.content?.type === type) return true;
    const isKept = this.#setup.patterns.keeps(resource, type !== "none") && !isHelperKey(resource, type);
    if (!isKept) this.noteSkipped(resource);
    return isKept;
  }

  noteSkipped(key: string): void {
    this.#setup.listener.keySkipped?.(key);
  }

  /**
   * Stores a reading, and tells the listener if the key has changed.
   *
   * @param known the name's existing row
   * @returns the name's row, if it has one now
   */
  #put(reading: KeyReading, known: Row | undefined, key: StoredKey | null, reports?: Reports): Row | undefined {
    const { table, nodeIndex, listener, admission } = this.#setup;
    const { resource } = reading;
    const before = known?.seen[nodeIndex] ?? null;
    // A later request was answered first.
    if (before !== null && key !== null && before.sentAt > key.sentAt) return known;
    if (isNameTooLong(resource)) {
      this.#noteLongName(reading, key);
      return undefined;
    }
    const row = known ?? (key === null ? undefined : admission.admit(resource, key, nodeIndex));
    if (row === undefined) return undefined;
    if (key === null) table.remove(row, nodeIndex);
    else table.put(row, nodeIndex, keepFoundFlag(before, key));
    // With a filter, other nodes may have skipped this name, so the listener is always told of a new row.
    const needsReview = known === undefined && admission.filter !== undefined;
    if (!needsReview && !isChanged(before, key)) return row;
    this.#setup.onStored?.(resource);
    // `isWritten`: a write explains the change, unlike a more exact expiry or a newly known holder name. `isDated`:
    // that write is also known to be recent, which excludes a new key that was found without a report. The listener
    // gets the key only then.
    const isWritten = !before || !key || before.fingerprint !== key.fingerprint || hasOtherExpiry(before, key);
    const isDated = isWritten && (before !== null || reports !== undefined || !key?.isFound);
    // The changes of a silent node need no call, since all its locks are judged again when it comes back.
    if (needsReview || this.#silent === null)
      listener.keyChanged(resource, this.#dateChange(resource, before, key, reports), isDated ? key : null);
    return row;
  }

  #findKnownUntil(resource: string): number {
    return this.#setup.followedUntil?.(resource) ?? this.#asOf ?? Number.NEGATIVE_INFINITY;
  }

  #dateChange(resource: string, before: StoredKey | null, key: StoredKey | null, reports?: Reports): KeyChange {
    return {
      node: this.master.id,
      fingerprint: before?.fingerprint ?? null,
      readAt: before?.sentAt ?? Number.NEGATIVE_INFINITY,
      changedAt: before && reports ? reports.firstAt : Number.POSITIVE_INFINITY,
      writtenAt: key && reports ? reports.lastAt : Number.POSITIVE_INFINITY,
      knownUntil: key?.isFound ? (this.#asOf ?? Number.NEGATIVE_INFINITY) : this.#findKnownUntil(resource),
    };
  }

  /** An overlong name is never stored. It is counted if its key could be listed under a shorter one. */
  #noteLongName(reading: KeyReading, key: StoredKey | null): void {
    const { layouts, admission } = this.#setup;
    const resource = reading.resource.slice(0, NAME_END_LENGTH) + reading.resource.slice(-NAME_END_LENGTH);
    const shortened = key && storedKeyOf({ ...reading, resource }, key.times, layouts);
    const mayBeLock = shortened !== null && admission.resemblesLock(resource, shortened);
    this.#leftOut.noteLongName(reading.resource, mayBeLock ? shortened.sentAt : null);
  }
}

/** Why a key is unknown although the node answers. */
function refusalOf(key: StoredKey | null): string | null {
  return key?.content.isForbidden === true ? FORBIDDEN : null;
}
