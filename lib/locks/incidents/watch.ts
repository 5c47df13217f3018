import { type DoubleHolder, isPossibleOverlap, setBounded } from "@/lib/contract";
import type { NodeKeyState } from "../mirror/key-state";
import { RecentMap } from "../recent-map";
import { type Causes, fatesOf, isUnreleased, leadingCause } from "./fates";
import { heldKeysIn, isActiveAfterTakeover, type Look, majorityIn } from "./look";
import { type HoldSource, LostToken } from "./lost-token";
import { type NodeFacts, NodeTroubles } from "./node-troubles";
import { incidentOf, withActivity } from "./report";

/** Incidents that are remembered; the oldest goes first. */
const INCIDENTS_MAX = 200;
/** Those of a burst stay beyond that number, up to `LOST_TOKENS_MAX`, until the alerts and the history have read them. */
const BURST_MS = 60_000;
/** Tokens that are followed after they lost a key. If there are more, the oldest are dropped. */
const LOST_TOKENS_MAX = 5000;
/** Time between two checks of the nodes' facts, milliseconds. */
const FACTS_EVERY_MS = 500;
/** Time from the first reading of the second token to the report, milliseconds: by then the nodes' troubles are known. */
const SETTLE_MS = 2000;
/** If nothing explains the loss of a key by then, it was released, milliseconds. A busy console may notice a restart or flush up to the second limit. */
const GIVE_UP_MS = 5000;
const GIVE_UP_MS_MAX = 60_000;
/** A node reports a new token within this time, which may be after the token was read, milliseconds. */
const OWN_CHANGE_MS = 250;

/** Work that outlasts its TTL tends to do so every time. The holds have each case, so few per pattern and minute become incidents. */
const OUTLASTED_PER_MINUTE_MAX = 3;
const OUTLASTED_PATTERNS_MAX = 1000;

interface IncidentWatchOptions {
  /** The known facts about the nodes. Sends no request. */
  readonly nodes: () => readonly NodeFacts[];
  /** When the console started, epoch ms. */
  readonly since: number;
}

/**
 * Detects a second token on a majority of the nodes although the time of the first was not over, and it was not released.
 *
 * Two readings must show the second token, and a majority of the nodes must still have the first one, or have lost it for another reason than a
 * release. Keys that are deleted by hand on every node look like a release, so they are not reported: that avoids false alarms.
 */
export class IncidentWatch {
  readonly #options: IncidentWatchOptions;
  readonly #lostTokens = new Map<string, LostToken>();
  readonly #troubles = new NodeTroubles();
  readonly #incidents: DoubleHolder[] = [];
  /** Possible overlaps among `#incidents` whose old holder may still show activity, by resource. */
  readonly #openOverlaps = new Map<string, readonly DoubleHolder[]>();
  readonly #listeners = new Set<(incident: DoubleHolder) => void>();
  /** The times of the latest incidents with the cause `outlasted_ttl`, by pattern. */
  readonly #outlastedAt = new RecentMap<readonly number[]>(OUTLASTED_PATTERNS_MAX);
  #checkedAt = Number.NEGATIVE_INFINITY;
  #count = 0;

  constructor(options: IncidentWatchOptions) {
    this.#options = options;
  }

  /** When the console started, epoch ms. */
  get since(): number {
    return this.#options.since;
  }

  /** Those that were found since then, newest first. */
  list(): readonly DoubleHolder[] {
    return this.#incidents.toReversed();
  }

  /** @returns unsubscribes */
  onIncident(listener: (incident: DoubleHolder) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Adds an overlap that a holder has reported, in place of what the keys had suggested. @param now monotonic ms */
  noteOutlasted(incident: DoubleHolder, pattern: string, now: number): void {
    const { lock, first } = incident;
    if (this.#lostTokens.get(lock.resource)?.fingerprint === first.fingerprint) this.#lostTokens.delete(lock.resource);
    const index = this.#incidents.findIndex(
      (other) => other.lock.id === lock.id && other.first.fingerprint === first.fingerprint,
    );
    if (index >= 0) this.#incidents.splice(index, 1);
    const recent = (this.#outlastedAt.get(pattern) ?? []).filter((at) => now - at < 60_000);
    if (recent.length >= OUTLASTED_PER_MINUTE_MAX && incident.cause.kind === "outlasted_ttl") return;
    this.#outlastedAt.set(pattern, [...recent, now]);
    this.#raise(incident);
  }

  /** Whether `observe` needs every reading of this resource, even without a change. */
  isFollowing(resource: string): boolean {
    return this.#lostTokens.has(resource) || this.#openOverlaps.has(resource);
  }

  /** Resources to be read once more. */
  *wanted(): Iterable<string> {
    for (const [resource, lost] of this.#lostTokens) {
      const { next } = lost;
      if (next === null || next.isConfirmed || this.#isPlainRelease(lost)) continue;
      if (isUnreleased(lost, fatesOf(lost, this.#causesOf(lost)))) yield resource;
    }
  }

  /**
   * Adds a reading of a resource.
   *
   * @param before the keys as they were known; none when it was not listed
   */
  observe(resource: string, before: readonly NodeKeyState[], now: Look, holds: HoldSource): void {
    for (const overlap of this.#openOverlaps.get(resource) ?? []) {
      const index = this.#incidents.indexOf(overlap);
      if (index < 0 || !isActiveAfterTakeover(overlap.first.fingerprint, before, now.states)) continue;
      this.#incidents.splice(index, 1);
      this.#raise(withActivity(overlap, now.readAt));
    }
    const lost = this.#lostTokens.get(resource) ?? lostTokenOf(resource, before, now, holds);
    if (lost === null) return;
    if (lost.next !== null && isActiveAfterTakeover(lost.fingerprint, before, now.states)) lost.activeAt ??= now.readAt;
    lost.add(now);
    if (lost.isWhole) this.#lostTokens.delete(resource);
    else setBounded(this.#lostTokens, resource, lost, LOST_TOKENS_MAX);
  }

  /** Checks the nodes and reports incidents that are certain. @param now, readAt monotonic and epoch ms */
  tick(now: number, readAt: number): void {
    if (now - this.#checkedAt < FACTS_EVERY_MS) return;
    this.#checkedAt = now;
    this.#troubles.note(this.#options.nodes(), { now, readAt });
    for (const lost of [...this.#lostTokens.values()]) this.#decide(lost, now, readAt);
    this.#openOverlaps.clear();
    for (const overlap of this.#incidents.filter(isPossibleOverlap)) {
      const { lock, first } = overlap;
      if (first.promisedUntil !== null && first.promisedUntil <= readAt) continue;
      this.#openOverlaps.set(lock.resource, [...(this.#openOverlaps.get(lock.resource) ?? []), overlap]);
    }
  }

  #decide(lost: LostToken, now: number, readAt: number): void {
    const { next, resource, changedAt } = lost;
    if (this.#isPlainRelease(lost) && !this.#isCompleteSince(lost, changedAt, now)) return;
    const causes = this.#causesOf(lost);
    const fates = fatesOf(lost, causes);
    const isExplained = isUnreleased(lost, fates);
    const isReleased = !isExplained && this.#isCompleteSince(lost, next?.at ?? changedAt, now);
    if (next === null) {
      if (isReleased || now > lost.until) this.#lostTokens.delete(resource);
    } else if (next.isConfirmed && isExplained && leadingCause(fates) !== null && now - next.at >= SETTLE_MS) {
      this.#lostTokens.delete(resource);
      this.#count += 1;
      const epochOf = (at: number) => Math.round(readAt - (now - at));
      const id = `${next.readAt}-${this.#count}`;
      const incident = incidentOf({ lost, next, fates, actions: causes.actions }, { id, epochOf });
      this.#raise(lost.activeAt === null ? incident : withActivity(incident, lost.activeAt));
    } else if (isReleased || now - next.at > GIVE_UP_MS_MAX) this.#lostTokens.delete(resource);
  }

  /** Whether enough time has passed to know why the nodes lost the token. */
  #isCompleteSince(lost: LostToken, at: number, now: number): boolean {
    if (now - at <= GIVE_UP_MS) return false;
    return now - at > GIVE_UP_MS_MAX || lost.lostOn.every((node) => this.#troubles.isCompleteUntil(node, at));
  }

  /** Most changes of the holder follow a release, so these must be cheap to decide. */
  #isPlainRelease({ hasActions, isInDoubt, since }: LostToken): boolean {
    return !isInDoubt && !hasActions && this.#troubles.isQuietSince(since);
  }

  #causesOf(lost: LostToken): Causes {
    const { resource, since } = lost;
    return {
      // Troubles before the token existed cannot have removed it.
      troublesOf: (node, from, to) => this.#troubles.between(node, from, to).filter((trouble) => trouble.from >= since),
      keyAt: (trouble, sentAt) => this.#troubles.keyAt(trouble, resource, Math.max(sentAt, since + OWN_CHANGE_MS)),
      actions: lost.listTakeAways(),
    };
  }

  #raise(incident: DoubleHolder): void {
    this.#incidents.push(incident);
    const isRecent = Math.abs(incident.at - (this.#incidents[0]?.at ?? 0)) < BURST_MS;
    this.#incidents.splice(0, this.#incidents.length - (isRecent ? LOST_TOKENS_MAX : INCIDENTS_MAX));
    for (const listener of this.#listeners) listener(incident);
  }
}

/** For the holder in `before`; null when there is none, or its time is over. */
function lostTokenOf(
  resource: string,
  before: readonly NodeKeyState[],
  now: Look,
  holds: HoldSource,
): LostToken | null {
  const holder = majorityIn(heldKeysIn(before), before.length);
  if (holder.length === 0) return null;
  const lost = new LostToken(resource, holder, now, holds);
  return lost.until <= now.now ? null : lost;
}
