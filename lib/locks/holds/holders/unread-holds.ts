// Reports *unread holds*: those that a trace saw and no reading did. `Holds` (the *record*) already counts those that
// were read, so each hold counts once. Times are monotonic milliseconds.

import { pushBounded } from "@/lib/contract";
import { quorumOf } from "@/lib/engine/core";
import { fingerprintOfBytes } from "@/lib/engine/redis";
import { unescapeBytes } from "@/lib/trace/effect";
import { RecentMap } from "../../common/recent-map";
import { decideTracedEnd } from "../ending/ending";
import type { HoldEntry } from "../records/hold-table";
import { linkHolds } from "./matches";
import type { HoldersSetup } from "./setup";
import type { TracedEnd, TracedHold } from "./traced-hold";

/** Every reading of a hold has been judged this long after its end. */
const SETTLE_MS = 1500;
/** An unreleased key that lasted longer than this is not counted: had it been a lock, it would have been read. */
const EXPIRED_MS_MAX = 3000;
const WAITING_MAX = 100_000;
const VOTES_MAX = 20_000;

interface Ended {
  readonly resource: string;
  readonly node: string;
  readonly hold: TracedHold;
  readonly end: TracedEnd;
}

/** The nodes that have granted one token. */
interface Votes {
  readonly nodes: Set<string>;
  isRecorded: boolean;
}

export class UnreadHolds {
  readonly #setup: HoldersSetup;
  /** Oldest first. */
  readonly #waiting: Ended[] = [];
  readonly #votes = new RecentMap<Votes>(VOTES_MAX);

  constructor(setup: HoldersSetup) {
    this.#setup = setup;
  }

  /**
   * Queues a traced hold that has ended on one node, for `settle`. It must be exclusive, and the trace must show both
   * its acquire and how it ended. Without a release, it must also have lasted at most `EXPIRED_MS_MAX`.
   */
  add(ended: Ended): void {
    const { hold, end } = ended;
    const decided = decideTracedEnd(end);
    const isNoLock = decided !== "released" && end.at - hold.seenFrom > EXPIRED_MS_MAX;
    if (hold.isAcquired && !hold.isShared && decided !== "unknown" && !isNoLock)
      pushBounded(this.#waiting, ended, WAITING_MAX, "short_holds");
  }

  /**
   * Passes to `onUnread` the queued holds that ended at least `SETTLE_MS` ago and that the record does not count.
   *
   * @param now infinite to settle all of them
   */
  settle(now: number): void {
    const { traces, holds, onUnread } = this.#setup;
    const waiting = this.#waiting.findIndex(({ end }) => now - end.at < SETTLE_MS);
    const due = this.#waiting.splice(0, waiting === -1 ? this.#waiting.length : waiting);
    const quorum = due.length === 0 ? 1 : quorumOf(new Set(traces.all.map(({ node }) => node)).size);
    for (const ended of due) {
      const { resource, node, hold, end } = ended;
      // Without an unbroken trace, `ShortHolds` estimates the hold from tracking messages.
      if (!traces.isUnbroken(resource, end.at)) continue;
      const isRecorded = this.#isRecorded(ended);
      if (holds.attempts.isRefused(resource, fingerprintOfBytes(unescapeBytes(hold.acquirer?.values[0] ?? ""))))
        continue;
      const isOnOneServer =
        quorum === 1 ||
        (holds.familyRecords.find(resource)?.isOnOneServer && !holds.mayBeFailedAttempt(resource, node, end.at));
      // A hold on one server is queued once, and is reported unless the record counts it. A hold on a quorum is queued
      // once for each node, and is reported with the entry that completes its quorum.
      if (isOnOneServer ? isRecorded : !this.#completesQuorum(ended, isRecorded, quorum)) continue;
      // A hold with a `thread` is Redisson's, and `add` keeps only exclusive ones. Its purpose is stated, because the
      // name of a read-write lock has the purpose of whichever half was read last.
      onUnread({ resource, endedAt: end.at, heldMs: end.at - hold.seenFrom }, hold.thread ? "mutex" : undefined);
    }
  }

  /** Whether the record counts this traced hold. Links the two holds if they are not linked yet. */
  #isRecorded({ resource, node, hold, end }: Ended): boolean {
    const { holds } = this.#setup;
    // A recorded hold has no match if the trace lagged, or if its layout keeps the token in another form.
    const isUnmatched = (entry: HoldEntry): boolean =>
      !entry.traced?.has(node) &&
      hold.seenFrom <= entry.hold.record.firstSeenAt &&
      end.at >= entry.hold.record.startedAt;
    const entry = hold.recorded ?? holds.table.list(resource).find(isUnmatched);
    if (entry === undefined) return false;
    if (!entry.traced?.has(node)) linkHolds(entry, node, hold);
    // The record also counts a hold whose client was identified after its end.
    return entry.hold.record.kind === "hold" && (entry.hold.isConfirmed || Boolean(entry.hold.findHolder?.()));
  }

  /**
   * Adds a node's vote, and returns whether it completes the quorum of a hold that no reading has shown. A quorum is
   * needed because a failed attempt also writes to some nodes.
   */
  #completesQuorum({ resource, node, hold }: Ended, isRecorded: boolean, quorum: number): boolean {
    // Votes are grouped by token. Redisson's token, `<client>:<thread>`, has another client ID on each master, so only
    // its thread is used.
    const key = `${hold.thread?.id.split(":")[1] ?? hold.acquirer?.values[0]} ${resource}`;
    const known = this.#votes.get(key);
    // A second vote from the same node belongs to a later hold with the same token, so the count starts again.
    const votes = known === undefined || known.nodes.has(node) ? { nodes: new Set<string>(), isRecorded } : known;
    votes.nodes.add(node);
    votes.isRecorded ||= isRecorded;
    this.#votes.set(key, votes);
    return votes.nodes.size === quorum && !votes.isRecorded;
  }
}
