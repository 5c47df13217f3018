// The holder's side of the guard mode `auto`: checks the keys of held locks once a second, reclaims them in the grace
// period after a restart, and ends a lock that fewer than a quorum last confirmed.

import { reportLateRelease } from "./activity";
import type { Engine } from "./engine";
import { describeBallots, LockLostError } from "./errors";
import { coveringTtlMs, healOne } from "./extension";
import { GRACE_PERIOD_MS, withoutMarker } from "./grant";
import type { Holding } from "./lock";
import { nextSerial, TIMEOUT } from "./poll";
import type { AutoGuard, CheckedLock, Clock, KeyAnswer, LockNode, Marker } from "./ports";
import { waitAtMost } from "./timeouts";

/** A node is checked at every second tick, or at each while its checks fail. */
const TICK_MS = 500;

/** Until a lock has been held for this long, nodes are checked only after a reconnect. */
const FIRST_CHECK_AFTER_MS = 1000;

/** After this time without an answer, a node is checked anew. */
const CHECK_LASTS_MS_MAX = 5000;

/** The keys that one check covers, unless the node has restarted or was flushed. */
export const KEYS_PER_CHECK = 1000;

/** After a longer pause, an operator may have ended a lock without this process seeing it. */
const PAUSE_MS_MAX = 3000;

/** How long a missing key waits for slower nodes, which may have it without having confirmed that yet. */
const STRAGGLERS_WITHIN_MS = 250;

/** A node's last answer about the keys of one lock. */
interface KeyState {
  readonly answer: KeyAnswer | { readonly kind: "pending" };
  /** The marker that came with the answer. */
  readonly marker: Marker | undefined;
  /** When the check with this answer began, monotonic. Left out for the vote of the acquire. */
  readonly checkedAt?: number;
  /** The `nextSerial` at which the reclaim with this answer was sent. An earlier check may be processed after it. */
  readonly reclaimedAs?: number;
  /** The keys went without a loss, so somebody deleted or replaced them. */
  readonly isDeleted?: boolean;
  /** A restart has taken the keys, and they can be reclaimed until this time, monotonic. */
  readonly reclaimUntil?: number;
}

/** What the watch knows about one lock. */
interface Watched {
  readonly holding: Holding;
  /** By node. */
  readonly keys: KeyState[];
  /** A check has found a restart. Missing keys are healed once a quorum has confirmed the lock. */
  needsHeal?: boolean;
}

/** One node's part in the watch. */
interface NodeWatch {
  readonly node: LockNode;
  readonly index: number;
  /** Where the next check continues in the list of locks. */
  cursor: number;
  lossId?: string | undefined;
  /** Its next check covers every lock, and does not wait for its turn. */
  isUrgent: boolean;
  /** When its running check began, monotonic; null if there is none. */
  busySince: number | null;
}

const watches = new WeakMap<readonly LockNode[], LockWatch>();

/** The one watch of these nodes, which all engines that use them share. */
export function findWatch(nodes: readonly LockNode[], clock: Clock): LockWatch {
  return watches.getOrInsertComputed(nodes, () => new LockWatch(nodes, clock));
}

/** Watches the locks of one list of nodes. It knows an engine only while that has locks, and so keeps no other alive. */
export class LockWatch {
  readonly #watched = new WeakMap<Holding, Watched>();
  readonly #engines = new Set<Engine>();
  readonly #clock: Clock;
  readonly #nodes: readonly NodeWatch[];
  #tickedAt = 0;
  /** When the process last continued after a long pause, monotonic. */
  #resumedAt = Number.NEGATIVE_INFINITY;

  constructor(nodes: readonly LockNode[], clock: Clock) {
    this.#clock = clock;
    this.#nodes = nodes.map((node, index) => ({ node, index, cursor: 0, isUrgent: false, busySince: null }));
  }

  /** To be called for each new lock. */
  start(engine: Engine): void {
    const isRunning = this.#engines.size > 0;
    if (!isRunning && this.#nodes.every(({ node }) => node.autoGuard === undefined)) return;
    this.#engines.add(engine);
    if (isRunning) return;
    const stops = this.#nodes.flatMap((each) => each.node.autoGuard?.onReconnect(() => this.#checkAll(each)) ?? []);
    // A test can advance a manual clock by days. The nodes of the test double report each loss instead.
    if (this.#clock.isManual) return;
    const tick = (wasChecked: boolean): void => {
      this.#notePause();
      for (const each of this.#engines) if (listHeld(each).length === 0) this.#engines.delete(each);
      const held = this.#listHeld();
      const isDue = !wasChecked && held.some(({ grantedAt }) => grantedAt + FIRST_CHECK_AFTER_MS <= this.#tickedAt);
      if (held.length > 0) this.#clock.schedule(TICK_MS, () => tick(isDue));
      else for (const stop of stops) stop();
      this.#checkInTurn(held, isDue);
    };
    this.#tickedAt = this.#clock.now();
    this.#clock.schedule(TICK_MS, () => tick(false));
  }

  /** Checks one lock on every node now. Resolves when the nodes have answered, or the slow ones had their time. */
  check(holding: Holding): Promise<void> {
    return this.#runRound((guard, node, round) => this.#checkNode(guard, node, [[holding], []], round));
  }

  #listHeld(): readonly Holding[] {
    return [...this.#engines].flatMap(listHeld);
  }

  #checkAll(reconnected: NodeWatch): void {
    reconnected.busySince = null;
    for (const node of this.#nodes) node.isUrgent = true;
    this.#checkInTurn(this.#listHeld(), true);
  }

  /** A node has one such check at a time. Further ones would use up the grace period of a process with many locks. */
  #checkInTurn(held: readonly Holding[], isDue: boolean): void {
    if (held.length === 0) return;
    void this.#runRound(async (guard, node, round) => {
      if (node.busySince !== null && round.startedAt < node.busySince + CHECK_LASTS_MS_MAX) await guard.check([]);
      else if (isDue || node.isUrgent) {
        const turn: Turn = node.isUrgent ? [held, []] : takeTurn(node, held);
        node.isUrgent = false;
        node.busySince = round.startedAt;
        await this.#checkNode(guard, node, turn, round);
        node.busySince = null;
      }
    });
  }

  async #runRound(check: (guard: AutoGuard, node: NodeWatch, round: Round) => Promise<void>): Promise<void> {
    const round: Round = { checked: new Set(), startedAt: this.#clock.now(), serial: nextSerial() };
    const checks = this.#nodes.flatMap((each) => (each.node.autoGuard ? check(each.node.autoGuard, each, round) : []));
    await waitAtMost(this.#clock, STRAGGLERS_WITHIN_MS, Promise.all(checks));
    judge(round);
    for (const late of checks) void late.then(() => judge(round));
  }

  async #checkNode(guard: AutoGuard, node: NodeWatch, [holdings, others]: Turn, round: Round): Promise<void> {
    const { index } = node;
    const checkedAt = round.startedAt;
    const locks = holdings.map((holding) => this.#find(holding));
    const checkedAs = nextSerial();
    const readings = await guard.check(
      holdings.map(({ resources, token }) => ({ resources, token })),
      round.serial,
    );
    const reclaims = new Map<Watched, KeyAnswer>();
    let isComplete = true;
    for (const [position, lock] of locks.entries()) {
      const [answer, before] = [readings[position], lock.keys[index]];
      round.checked.add(lock);
      if ((before?.reclaimedAs ?? 0) > checkedAs) continue;
      if (!isKeyAnswer(answer) || before === undefined) isComplete = false;
      else if (!hasRestarted(lock.holding, before.marker, answer.marker)) record(lock, index, answer, checkedAt);
      else {
        lock.needsHeal = true;
        if (before.answer.kind !== "extended") record(lock, index, answer, checkedAt);
        else reclaims.set(lock, answer);
      }
    }
    const valid = [...reclaims.keys()].filter(({ holding }) => holding.remaining() > 0);
    const reclaimedAs = nextSerial();
    const results = valid.length === 0 ? [] : await guard.check(valid.map((lock) => this.#toReclaim(lock)));
    for (const [position, lock] of valid.entries()) {
      const [answer, read, before] = [results[position], reclaims.get(lock), lock.keys[index] as KeyState];
      const reclaimUntil = Math.max(read?.marker?.restartedAt ?? 0, checkedAt) + GRACE_PERIOD_MS;
      isComplete &&= isKeyAnswer(answer);
      if (isKeyAnswer(answer)) lock.keys[index] = { answer, marker: answer.marker, checkedAt, reclaimedAs };
      else if (read?.kind !== "extended" && before.marker?.run !== read?.marker?.run)
        lock.keys[index] = { reclaimUntil, ...before };
    }
    node.isUrgent ||= !isComplete;
    // A cache evicts all the time.
    const hasLoss = node.lossId !== guard.marker?.id && guard.marker?.cause !== "evicted";
    node.lossId = guard.marker?.id;
    if (hasLoss && others.length > 0) await this.#checkNode(guard, node, [others, []], round);
  }

  /** Keys that are still there get their TTL back in any case, since a snapshot may lack the last extension. */
  #toReclaim({ holding, keys }: Watched): CheckedLock {
    const { engine, resources, token, settings, fence, replaced } = holding;
    this.#notePause();
    const mayWrite = holding.confirmedAt >= this.#resumedAt && !keys.some(({ isDeleted }) => isDeleted);
    const ttlMs = coveringTtlMs(engine, { holding, ttlMs: 1, settings });
    return { resources, token, reclaim: { ttlMs, mayWrite, fence, replaced } };
  }

  #notePause(): void {
    const now = this.#clock.now();
    if (now - this.#tickedAt > PAUSE_MS_MAX && !this.#clock.isManual) this.#resumedAt = now;
    this.#tickedAt = now;
  }

  /** Most locks end before their first check, so their state is derived from the votes only now. */
  #find(holding: Holding): Watched {
    const watched = this.#watched.getOrInsertComputed(holding, () => ({ holding, keys: [] }));
    for (const [index, vote] of holding.votes.entries()) {
      if ((watched.keys[index]?.answer.kind ?? "pending") !== "pending") continue;
      const answer = { kind: vote.kind === "granted" ? "extended" : "pending" } as const;
      watched.keys[index] = { answer, marker: "marker" in vote ? vote.marker : undefined };
    }
    return watched;
  }
}

/** The locks whose turn it is, and the others. */
type Turn = readonly [readonly Holding[], readonly Holding[]];

/** One check of some locks on the nodes. */
interface Round {
  readonly startedAt: number;
  readonly serial: number;
  readonly checked: Set<Watched>;
}

function listHeld(engine: Engine): readonly Holding[] {
  if (engine.lines.isClosed) return [];
  return engine.cancellations.held().filter((each) => each.engine === engine && each.remaining() > 0);
}

function takeTurn(node: NodeWatch, holdings: readonly Holding[]): Turn {
  const start = node.cursor < holdings.length ? node.cursor : 0;
  const ordered = [...holdings.slice(start), ...holdings.slice(0, start)];
  let keys = 0;
  const end = ordered.findIndex(({ resources }, index) => {
    keys += resources.length;
    return index > 0 && keys > KEYS_PER_CHECK;
  });
  if (end < 0) return [ordered, []];
  node.cursor = (start + end) % holdings.length;
  return [ordered.slice(0, end), ordered.slice(end)];
}

function isKeyAnswer<Vote extends { readonly kind: string }>(vote?: Vote): vote is Vote & KeyAnswer {
  return vote?.kind === "extended" || vote?.kind === "missing" || vote?.kind === "refused";
}

/** @param before undefined if the node has not answered about this lock yet */
function hasRestarted({ startedAt }: Holding, before: Marker | undefined, now: Marker | undefined): boolean {
  if (now === undefined) return false;
  return before === undefined ? now.restartedAt > startedAt : before.run !== now.run;
}

/** Stores an answer that needs no reclaim. A deletion is remembered until the key is back, also across a restart. */
function record({ holding, keys }: Watched, index: number, answer: KeyAnswer, checkedAt: number): void {
  const before = keys[index];
  // A key that was only handed to the waiter of a fair lock expires soon.
  const mayBeHandedOver = holding.queue !== undefined && holding.votes[index]?.kind !== "granted";
  const isReplaced = answer.kind === "refused" || before?.marker?.id === answer.marker?.id;
  const wasDeleted =
    before?.isDeleted === true || (before?.answer.kind === "extended" && isReplaced && !mayBeHandedOver);
  keys[index] = { answer, marker: answer.marker, checkedAt, isDeleted: answer.kind !== "extended" && wasDeleted };
}

/** Ends each lock of the round that fewer than a quorum last confirmed, and heals the others after a restart. */
function judge({ checked, startedAt }: Round): void {
  for (const lock of checked) {
    const { holding, keys } = lock;
    const { clock, nodes, quorum } = holding.engine;
    if (holding.remaining() === 0) continue;
    const confirmed = keys.filter(
      ({ answer, reclaimUntil = Number.POSITIVE_INFINITY }) => answer.kind === "extended" && clock.now() < reclaimUntil,
    );
    if (confirmed.length < quorum) {
      // To a console, keys that vanish look released unless their holder says otherwise.
      const denials = keys.filter(({ answer }) => answer.kind === "missing" || answer.kind === "refused");
      if (denials.length > nodes.length - quorum) reportLateRelease(holding, clock.now(), true);
      holding.lose(toLossError(lock));
      continue;
    }
    const fresh = confirmed.filter(({ checkedAt = Number.NEGATIVE_INFINITY }) => checkedAt >= startedAt);
    if (fresh.length < quorum) continue;
    holding.confirmedAt = Math.max(holding.confirmedAt, startedAt);
    // A key that missed an extension expires, which looks like a deletion. The quorum shows that nobody ended the lock.
    if (holding.extensions > 0) for (const [index, key] of keys.entries()) keys[index] = { ...key, isDeleted: false };
    if (!lock.needsHeal) continue;
    lock.needsHeal = false;
    const plan = { isCancelled: () => holding.cancellation.isCancelled, remainingMs: () => holding.remaining() };
    for (const [index, node] of nodes.entries()) {
      if (keys[index]?.answer.kind === "missing" && !keys[index].isDeleted) void healOne(node, holding, plan);
    }
  }
}

function toLossError({ holding: { engine, resources }, keys }: Watched): LockLostError {
  const ballots = engine.nodes.map(({ id }, index) => {
    const { answer, reclaimUntil } = keys[index] as KeyState;
    const isUnknown = answer.kind === "pending" || reclaimUntil !== undefined;
    return { node: id, vote: isUnknown ? TIMEOUT : withoutMarker(answer), roundTripMs: null };
  });
  const outcome = { kind: "lost", ballots, settled: () => Promise.resolve(ballots) } as const;
  return new LockLostError(`lost ${resources.join(", ")} (${describeBallots(ballots)})`, outcome);
}
