import {
  type HolderConnection,
  type HoldRecord,
  type Identification,
  type LockDetail,
  type LockState,
  mayLackLocks,
  maySeeKey,
  mergeHolds,
  type Person,
  type Reader,
  type Scan,
  SLOW_SCAN_GAPS,
  selectConnection,
  TRACE_MS_MAX,
  toApiConnection,
} from "@/lib/contract";
import { waitAtMost } from "@/lib/engine/core";
import { findNeighbor } from "@/lib/masters/layouts";
import { isProvenWithin } from "../../common/timing";
import type { LockFacts } from "../../diagnose/assess/facts";
import { listActionOutcomes } from "../../diagnose/issues/action-outcomes";
import { type AssessedLock, addHolderDetails, toLockState } from "../../diagnose/lock-state";
import { LockStore } from "../../diagnose/lock-store";
import type { NodeServers } from "../../diagnose/servers/node-servers";
import { buildBlockingTree } from "../../diagnose/waits/blocking";
import { toWarning } from "../../diagnose/waits/trace-harms";
import { hasSharerOf } from "../../holds/apply/sharers";
import { CLIENTS_MS_MAX, type HolderFacts } from "../../observe/clients/directory";
import type { ClientRegistry } from "../../observe/clients/registry";
import { epochOffsetOf, type ViewContext } from "../../observe/context";
import type { NodeColumn } from "../../observe/mirror/column";
import { type NodeKeyState, withoutContent } from "../../observe/mirror/key-state";
import { FRESHEN_MS_MAX, type Mirror } from "../../observe/mirror/mirror";
import type { Sources } from "../../observe/sources";
import type { LockRules } from "../../recognize/rules";
import type { Freshness } from "../freshness";
import type { NamesakeReader } from "../key-search/namesake-reader";
import type { KnownNames } from "../known-names";
import type { PossibleLocks } from "../review/review";
import { describeAlsoHeld } from "./also-held";
import { type DetailSources, detailOf } from "./detail";
import { describeUnclearKeys } from "./hints";
import { describeKeyFacts, HIDDEN_FACTS } from "./key-facts";
import { readLockServers } from "./lock-servers";
import type { OpenedKeys, SampledKeyFacts } from "./opened-keys";
import { findSameValue, hasHolderValue, listOwnLocks, type SameValueKeys } from "./related-keys";
import { addTracedWaiters, describeTrace, findTracedRenewal, needsLongestTrace, suggestTraceMs } from "./trace";
import { describeUnknownHolder } from "./unknown-holder";
import { addWaitingClients, type EarlyWaiters, waitersOf } from "./waiters";

const READ_KEYS_MAX = 500;
/** Tracking proves a key current with this many round trips, one after the other. */
const FENCE_ROUND_TRIPS = 2;
const NO_HOLDS: Promise<readonly HoldRecord[]> = Promise.resolve([]);

interface LookupSetup {
  readonly options: DetailSources &
    Pick<Sources, "clock" | "isShared" | "isCliCommand"> & { readonly rules?: LockRules | undefined };
  readonly namesakes: NamesakeReader;
  readonly mirror: Mirror;
  readonly clients: ClientRegistry;
  readonly tracing: { describe(node: string): Identification | undefined; checkConnections(): Promise<void> };
  readonly store: LockStore;
  readonly names: KnownNames;
  readonly opened: OpenedKeys;
  readonly possible: PossibleLocks;
  readonly servers: NodeServers;
  readonly freshness: Freshness;
  readonly progress: { scan(): Scan };
}

interface FirstReading {
  readonly states: readonly NodeKeyState[];
  readonly earlyWaiters: EarlyWaiters | undefined;
}

/**
 * Reads single locks by name, mainly for a lock's detail page and for CLI commands. The name need not be *listed*, that
 * is, have a row in the list of locks: it may be free, or a key that is not a lock.
 *
 * A `Reader` is the role and the name patterns of the user who asks. `states` are the lock's keys, one for each node.
 * `freshness.isOpen` says whether the loop is running; a CLI command for one lock has none, so this class polls for it.
 */
export class LockLookup {
  readonly #setup: LookupSetup;
  /**
   * Set once a CLI command has polled the holders and waiters of all locks. The loop then keeps them current, so
   * `detail` need not poll.
   */
  hasPolledAll = false;

  constructor(setup: LookupSetup) {
    this.#setup = setup;
  }

  /**
   * Reads one lock from every node and returns its detail, even if it is free.
   *
   * @param reader whose permissions decide whether the key is concealed (`#conceal`); omitted, it is always shown
   * @param stored the lock's holds from the database, for the timeline
   * @param shownTo whose permissions decide whether holder names and addresses are shown. A CLI command passes this
   * without `reader`, so that no key is concealed: its user has the nodes' passwords.
   * @param asker if set, similar names, other databases and replicas are also read, with this person's permissions
   * @param readsWaiters otherwise they are unknown
   */
  async detail(
    resource: string,
    reader?: Reader,
    stored: Promise<readonly HoldRecord[]> = NO_HOLDS,
    shownTo: Reader | undefined = reader,
    asker?: Pick<Person, "role" | "patterns" | "clusters">,
    readsWaiters = true,
  ): Promise<LockDetail> {
    const { options, store, clients, tracing, freshness } = this.#setup;
    freshness.noteRequest();
    // A poll visits every listed lock, so one for each lock of a bulk action would take quadratic time.
    const mustPoll = options.isCliCommand && !this.hasPolledAll;
    const wantsNamesakes = asker !== undefined && (reader === undefined || maySeeKey(reader, resource));
    const [first] = await Promise.all([
      this.#readFirst(resource, wantsNamesakes, readsWaiters),
      mustPoll && clients.readIndexes(),
      this.#readProgress(resource),
    ]);
    let { states, earlyWaiters } = first;
    const { verdict, layout } = store.inspector.inspect(resource, freshness.context(), states).facts;
    const { fingerprint } = verdict;
    if (fingerprint !== null) await this.#identify(resource, fingerprint, states);
    // Without a client or a list of locks, a poll would only read the indexes again.
    if (mustPoll && (clients.hasClients || freshness.isOpen)) {
      await clients.decide((client) => client.view === clients.findClient(fingerprint, states));
      // That can take seconds, in which the lock may have been renewed or released.
      if (clients.records.clients.size > 0) states = await this.#readKeys(resource);
      earlyWaiters = undefined;
    }
    const earlier = (await stored).map((hold) => this.#setup.names.showStoredHold(hold));
    this.#resumeStoredHold(resource, states);
    await freshness.publish([resource]);
    if (mustPoll) await freshness.catchUpOnWaiters();
    else if (store.holds.findCurrent(resource)?.connections.length)
      await waitAtMost(options.clock, CLIENTS_MS_MAX, tracing.checkConnections());
    // A neighbor is another key in which the lock's library describes the job or the holder.
    if (findNeighbor(layout?.id)) await this.#readNeighbor(resource, states);
    const context = freshness.context();
    const assessed = store.inspector.inspect(resource, context, states);
    const lock = toLockState(assessed, context);
    if (reader !== undefined && !this.#mayOpen(reader, lock, states)) return this.#conceal(resource, states);
    const holds = mergeHolds(earlier, store.listHolds(resource, context));
    const [{ alsoHeld, related }, servers] = await Promise.all([
      this.#findRelated(lock, states, asker),
      asker === undefined ? this.readServers(lock, false) : this.#readServersAfresh(lock),
    ]);
    const recordedEvidence = options.isCliCommand
      ? findOpenEvidence(earlier.toSorted((a, b) => a.startedAt - b.startedAt).at(-1), lock)
      : undefined;
    const isAlsoHeld = alsoHeld !== undefined;
    const hasOwnLock = !isAlsoHeld && Boolean(related?.locks.length);
    const facts = { ...assessed.facts, isAlsoHeld, hasOwnLock, recordedEvidence, serverFindings: servers?.findings };
    const detail = await this.#describe(
      { ...assessed, facts },
      lock,
      holds,
      context,
      { reader, shownTo },
      readsWaiters ? earlyWaiters : null,
    );
    return { ...detail, alsoHeld, related, servers };
  }

  /** What the servers behind a lock's nodes mean for it. @param readsKeys see `readLockServers` */
  readServers(lock: LockState, readsKeys: boolean): Promise<LockDetail["servers"]> {
    const { options, servers, store } = this.#setup;
    const hasHolds = store.holds.list(lock.resource).length > 0;
    return readLockServers({ ...options, servers, hasHolds }, lock, readsKeys);
  }

  async #readServersAfresh(lock: LockState): Promise<LockDetail["servers"]> {
    await this.#setup.servers.refresh(lock.verdict === "free");
    return this.readServers(lock, true);
  }

  async #findRelated(
    lock: LockState,
    states: readonly NodeKeyState[],
    asker: Pick<Person, "role" | "patterns" | "clusters"> | undefined,
  ): Promise<Pick<LockDetail, "alsoHeld" | "related">> {
    if (asker === undefined || states.every(({ key }) => key === null)) return {};
    const { options, namesakes, freshness } = this.#setup;
    const responding = lock.nodes.flatMap(({ node, reading }) => (reading === "unknown" ? [] : node));
    const found = await namesakes.read(lock.resource, responding);
    const locks = listOwnLocks(lock, found, asker, options.rules);
    const hasValue = hasHolderValue(lock, states);
    const uncompared = { sameValue: [], sameValueCount: hasValue ? null : 0 };
    const sameValue = hasValue && freshness.isOpen ? this.findSameValue(lock, asker) : uncompared;
    return {
      alsoHeld: describeAlsoHeld(lock, found, asker, options.rules),
      related: hasValue || locks.length > 0 ? { locks, ...sameValue } : undefined,
    };
  }

  /** The other listed keys with a value that stands for one holder. A CLI command must have scanned first. */
  findSameValue(lock: LockState, reader: Reader): SameValueKeys {
    const { store, names, progress } = this.#setup;
    const found = findSameValue(lock, store.rows.all.values(), reader, names);
    return mayLackLocks(progress.scan(), SLOW_SCAN_GAPS) ? { ...found, isSameValuePartial: true } : found;
  }

  async #describe(
    assessed: AssessedLock,
    lock: LockState,
    holds: readonly HoldRecord[],
    context: ViewContext,
    { reader, shownTo }: Record<"reader" | "shownTo", Reader | undefined>,
    earlyWaiters: EarlyWaiters | null | undefined,
  ): Promise<LockDetail> {
    const { options, store, clients, tracing } = this.#setup;
    const { states } = assessed;
    const { resource, holder } = assessed.facts;
    const statusReason = clients.records.clients.get(holder?.client.id ?? "")?.statusReason;
    const mayHaveClient = holder !== null || states.some(({ key }) => key?.clientTag);
    const notes = mayHaveClient ? [statusReason ?? [], clients.listNotes()].flat() : [];
    const outcomes = listActionOutcomes(assessed.facts.holds, states, context);
    // Sleepers are waiters that a force-expire failed to wake.
    const hasSleepers = outcomes.some(({ stillBlocked }) => stillBlocked.includes("waiters_not_woken"));
    const showsAddresses = shownTo !== undefined && maySeeKey(shownTo, resource);
    const tracedMistakes = store.conclusions
      .listLatest(resource, context.readAt)
      .flatMap(({ kind, isOutdated }) => (isOutdated ? [] : kind));
    const harm = this.#setup.names.isMarkedAsData(resource) ? undefined : store.harms.find(resource);
    const traceWarning = toWarning(harm, context.readAt, showsAddresses) ?? undefined;
    const shownHolder = addHolderDetails(lock, states, undefined, shownTo).holder;
    const facts = {
      ...this.#addHistory(assessed, holds, context, reader),
      hasSleepers,
      hasExposedLocks: store.rows.groups.hasExposed(),
      tracedMistakes,
      traceWarning,
      tracedRenewalAt: findTracedRenewal(resource, store.conclusions, context),
      showsAddresses,
      holderName: shownHolder?.isValue ? shownHolder.label : null,
    };
    const detail = await detailOf({ ...assessed, facts }, holds, context, options, earlyWaiters);
    const identifications = options.masters.map(({ id }) => tracing.describe(id));
    const lastTrace = describeTrace(facts, store.conclusions, context, reader);
    const described: LockDetail = {
      ...addHolderDetails(detail, states, facts.connection, shownTo),
      unknownHolder: detail.looksLikeData ? undefined : describeUnknownHolder(facts, identifications),
      refusals: facts.refusals
        ? { count: facts.refusals.count, hosts: showsAddresses ? [...facts.refusals.hosts] : [] }
        : undefined,
      hints: [...detail.hints, ...describeUnclearKeys(detail)],
      blocking: buildBlockingTree(lock, store.rows.all, clients),
      identityNote: notes.join(" ") || null,
      waiters: addTracedWaiters(
        addWaitingClients(detail.waiters, clients.listWaiters(resource), holder?.client),
        facts,
        identifications.some((node) => node?.state === "on"),
      ),
      trace: lastTrace,
      traceWarning,
      traceMs: needsLongestTrace(facts) ? TRACE_MS_MAX : suggestTraceMs(holds.at(-1)),
    };
    return { ...described, facts: describeKeyFacts(facts, described) };
  }

  /** Adds the key's recent holds, sampled readings and last trace to its facts. The status is not assessed again. */
  #addHistory(assessed: AssessedLock, holds: readonly HoldRecord[], context: ViewContext, reader?: Reader): LockFacts {
    const { store, possible } = this.#setup;
    const followed = this.#sampleUnlistedKey(assessed, holds, reader);
    const facts = { ...assessed.facts, ...followed?.facts, hold: { ...assessed.facts.hold, ...followed?.hold } };
    const { resource, verdict, hold } = facts;
    return {
      ...facts,
      recentHolds: [...holds, ...(followed?.holds ?? [])],
      keepsExpiring: facts.rule === null && possible.keepsExpiring(resource, context.now),
      trace: store.traces.find(resource, verdict.fingerprint, hold.firstSeenAt),
    };
  }

  /**
   * Starts or continues sampling an unlisted key in `OpenedKeys`, and returns what the samples show. Returns null for a
   * listed key or a known lock, and unless the reader may see any key of this name.
   */
  #sampleUnlistedKey(
    { facts, states }: AssessedLock,
    holds: readonly HoldRecord[],
    reader?: Reader,
  ): SampledKeyFacts | null {
    const { store, opened, freshness } = this.#setup;
    const { resource, key, certainty } = facts;
    if (reader === undefined || !maySeeKey(reader, resource) || !freshness.isOpen) return null;
    const isKnownLock = key === null && (certainty === "confirmed" || holds.length > 0) && !opened.has(resource);
    return store.rows.all.has(resource) || isKnownLock ? null : opened.open(resource, states);
  }

  /** Reads locks from every node, without their holders and waiters. */
  async readLocks(resources: readonly string[]): Promise<ReadonlyMap<string, LockState>> {
    const { mirror, store, freshness } = this.#setup;
    const locks = new Map<string, LockState>();
    for (let from = 0; from < resources.length; from += READ_KEYS_MAX) {
      const read = await mirror.readNow(resources.slice(from, from + READ_KEYS_MAX));
      const context = freshness.context();
      for (const [resource, states] of read)
        locks.set(resource, toLockState(store.inspector.inspect(resource, context, states), context));
    }
    return locks;
  }

  /** The holds of a confirmed lock that are in memory, oldest first, and the family under which they are counted. */
  async listHolds(resource: string): Promise<{ readonly holds: readonly HoldRecord[]; readonly pattern: string }> {
    const { store, freshness } = this.#setup;
    if (freshness.isOpen) await freshness.freshen();
    else if (this.#findStoredHold(resource)) this.#resumeStoredHold(resource, await this.#readKeys(resource));
    const holds = store.listHolds(resource, freshness.context(), true);
    return { holds, pattern: store.holds.families.find(holds.at(-1)?.pattern || resource) };
  }

  /** The client that holds a lock under this fingerprint now. */
  async findHolder(resource: string, fingerprint: string): Promise<HolderFacts | null> {
    const listed = this.#setup.store.statesOf(resource);
    const states = listed.some(({ key }) => key?.fingerprint === fingerprint) ? listed : await this.#readKeys(resource);
    await this.#identify(resource, fingerprint, states);
    return this.#setup.clients.findHolder(fingerprint, states);
  }

  /** The connection of a lock's current hold, with its address. The caller decides who may see that. */
  findConnection(resource: string): HolderConnection | null {
    const { store, freshness } = this.#setup;
    const hold = store.holds.findCurrent(resource);
    if (hold?.end !== null || hold.connections.length === 0) return null;
    return toApiConnection(selectConnection(hold.connections), true, epochOffsetOf(freshness.context()));
  }

  /** The latest hold in memory that had this token. Its times are monotonic. */
  findHold(resource: string, fingerprint: string | null): HoldRecord | undefined {
    return this.#setup.store.holds.list(resource).findLast((hold) => hold.fingerprint === fingerprint);
  }

  /** How long a timed trace must run to see the lock's next renewal. */
  suggestTraceMs(resource: string): number {
    return suggestTraceMs(this.#setup.store.holds.list(resource).at(-1));
  }

  async #readKeys(resource: string): Promise<readonly NodeKeyState[]> {
    return (await this.#setup.mirror.readNow([resource])).get(resource) ?? [];
  }

  /**
   * Gets a lock's keys from the mirror or the nodes. Once one node has returned a key, it starts the readings that depend
   * on the key, so that a distant node answers them all in one round trip. `detail` later joins those, and repeats any
   * that assumed another holder. The lookups of the holder and of the namesakes are joined through their caches.
   */
  async #readFirst(resource: string, wantsNamesakes: boolean, readsWaiters: boolean): Promise<FirstReading> {
    const { options, mirror, clients, namesakes } = this.#setup;
    const mirrored = await this.#findMirroredKeys(resource);
    if (mirrored !== null) return { states: mirrored, earlyWaiters: undefined };
    let earlyWaiters: EarlyWaiters | undefined;
    let hasBegun = false;
    const read = await mirror.readNow([resource], (answer) => {
      const state = answer.get(resource);
      if (hasBegun || state?.silent !== null || state.key?.fingerprint == null) return;
      const { fingerprint, recognition } = state.key;
      const lock = { resource, layout: recognition, holder: { fingerprint } };
      hasBegun = true;
      if (readsWaiters) earlyWaiters = { lock, waiters: waitersOf(lock, options) };
      const listReachable = (): string[] =>
        options.masters.filter((master) => master.status().state !== "down").map(({ id }) => id);
      // A failure is reported to the caller that joins the reading.
      void Promise.allSettled([
        earlyWaiters?.waiters,
        clients.identify(resource, fingerprint, [state]),
        wantsNamesakes && namesakes.read(resource, listReachable()),
      ]);
    });
    return { states: read.get(resource) ?? [], earlyWaiters };
  }

  #identify(resource: string, fingerprint: string, states: readonly NodeKeyState[]): Promise<void> {
    const { options, clients } = this.#setup;
    const done = clients.identify(resource, fingerprint, states);
    return options.isCliCommand ? done : waitAtMost(options.clock, CLIENTS_MS_MAX, done);
  }

  /** A slow node does not delay the page. */
  async #readProgress(resource: string): Promise<void> {
    const { options, store } = this.#setup;
    const reading = store.progressKeys.read([resource], options.masters, options.clock.now()).then((changed) => {
      const row = store.rows.all.get(resource);
      if (changed.length > 0 && row !== undefined) row.isOutdated = true;
    });
    await waitAtMost(options.clock, CLIENTS_MS_MAX, reading);
  }

  #readNeighbor(resource: string, states: readonly NodeKeyState[]): Promise<void> {
    const { options, store, freshness } = this.#setup;
    const { verdict, layout, hold, now } = store.inspector.inspect(resource, freshness.context(), states).facts;
    const { fingerprint } = verdict;
    const lock = { resource, states, fingerprint, firstSeenAt: hold.firstSeenAt, recognition: layout };
    return store.neighbors.read(lock, options.masters, now);
  }

  /**
   * The mirror's copy of a lock's keys, if `AccessWatch` is sampling their idle time and tracking proves the copy
   * current; otherwise null. Reading the keys would reset that idle time, so an open page would hide the lock's
   * waiters.
   */
  async #findMirroredKeys(resource: string): Promise<readonly NodeKeyState[] | null> {
    const { options, mirror, store } = this.#setup;
    if (!store.accesses.isSampled(resource)) return null;
    // A silent node is unreachable or not read yet, and is not waited for.
    const isTooDistant = ({ isSilent, master }: NodeColumn): boolean =>
      !isSilent && FENCE_ROUND_TRIPS * (master.status().roundTripMs ?? 0) > FRESHEN_MS_MAX;
    if (mirror.columns.some(isTooDistant)) return null;
    const proofs = mirror.watches.map(
      async (watch) => watch.column.isSilent || (watch.isCurrent(resource) && watch.catchUpOnKey(resource)),
    );
    const areAllProven = Promise.all(proofs).then((each) => each.every(Boolean));
    if (!(await isProvenWithin(options.clock, FRESHEN_MS_MAX, areAllProven))) return null;
    return mirror.columns.map((column) => column.stateOf(resource, column.master.status().roundTripMs));
  }

  /**
   * Resumes a hold that was loaded from the database, if its token is still on a node. The loop normally does this, but
   * a CLI command that reads one lock runs no loop.
   */
  #resumeStoredHold(resource: string, states: readonly NodeKeyState[]): void {
    const { store, freshness } = this.#setup;
    const last = this.#findStoredHold(resource);
    if (freshness.isOpen || last === undefined) return;
    if (states.some(({ key }) => key?.fingerprint === last.fingerprint || hasSharerOf(last, key?.recognition?.sharers)))
      store.judge(resource, states, freshness.context());
  }

  /** The lock's last hold, if it is unknown whether that has ended. */
  #findStoredHold(resource: string): HoldRecord | undefined {
    const last = this.#setup.store.holds.list(resource).at(-1);
    return last?.end === "unknown" ? last : undefined;
  }

  #mayOpen(reader: Reader, { resource, certainty }: LockState, states: readonly NodeKeyState[]): boolean {
    const { names } = this.#setup;
    if (certainty === "confirmed") return names.maySee(reader, resource, certainty);
    // An unlisted name needs the permission for a possible lock if it has no key, and that for application data if it
    // has one.
    return names.createKeyFilter(reader, states.every(({ key }) => key === null) ? "possible" : "data")(resource);
  }

  /**
   * The detail for a reader who may not see the key: it shows only that the name is taken, and until when. A new, empty
   * store assesses the key, so that nothing from earlier readings is revealed.
   */
  async #conceal(resource: string, states: readonly NodeKeyState[]): Promise<LockDetail> {
    const { options, freshness } = this.#setup;
    const store = new LockStore({ isShared: options.isShared, listsEverything: false, maxTtlMs: null });
    const context = { ...freshness.context(), clients: undefined };
    const detail = await detailOf(
      store.inspector.inspect(resource, context, states.map(withoutContent)),
      [],
      context,
      options,
    );
    return { ...detail, advisedAction: undefined, dataWarning: undefined, facts: HIDDEN_FACTS };
  }
}

/** The evidence of the issue that a stored hold still has, if that is the lock's current hold. */
function findOpenEvidence(stored: HoldRecord | undefined, { holder }: LockState): LockFacts["recordedEvidence"] {
  const isCurrent = stored?.end === null && stored.fingerprint === holder?.fingerprint;
  return isCurrent ? stored.conditions.find(({ until }) => until === null)?.evidence : undefined;
}
