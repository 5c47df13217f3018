// Learns two things from the releases that a trace shows. Times are monotonic milliseconds.
// - A family's *habits*: whether its holders keep their connection until they release, release from their own host, and
//   compare their token. They decide, for example, whether a closed connection suggests a dead holder.
// - Whether its keys are locks: because tokens are set only if absent and deleted after a comparison (`releases`), or
//   because holds are *contended*, which means that other clients were refused during them (`contention`).

import { PURPOSES, type Purpose } from "@/lib/contract";
import { confirmKey, isLockLibraryToken, type Layouts, NO_FORM } from "@/lib/masters/layouts";
import { RecentMap } from "../../common/recent-map";
import type { KeyContent } from "../../observe/mirror/key-state";
import { CONTENDED_HOLDS_MIN, mayProve, mayProveByContention, PROOFS } from "../../recognize/proofs";
import type { LockRules } from "../../recognize/rules";
import { findAlarmingClose } from "../apply/apply-traces";
import type { Holds } from "../holds";
import type { HoldState } from "../state";
import { describeValue } from "./attribution";
import type { Deletion } from "./key-holds";
import { isFromHostOf, type TracedHold } from "./traced-hold";

const NAMES_MAX = 5000;

interface Release {
  readonly resource: string;
  readonly node: string;
  readonly hold: TracedHold;
  /** The command that deleted the key; null if its holder shortened the TTL. */
  readonly deletion: Deletion | null;
  readonly at: number;
  /** The same hold in the record, if a reading has shown it. */
  readonly recorded: HoldState | undefined;
}

interface LearningSetup {
  readonly holds: Holds;
  readonly layouts: Layouts;
  readonly rules?: LockRules | undefined;
}

export class ReleaseLearner {
  readonly #setup: LearningSetup;
  /** How many contended holds a name has had, by node and name. */
  readonly #contended = new RecentMap<number>(NAMES_MAX);

  constructor(setup: LearningSetup) {
    this.#setup = setup;
  }

  /**
   * Learns the family's habits from a release, and then counts the release toward a proof. It counts only if the key
   * was set only if absent, was deleted, and has a known value (`content`). The proofs are tried in this order:
   * 1. `releases`: the deletion compared the token, and the family has now had enough different tokens released that
   *    way.
   * 2. `contention`: another client was refused during the hold, and the whole key was deleted.
   *
   * @returns the proof by which the release has just confirmed its name or family; otherwise null
   */
  noteRelease(release: Release): "releases" | "contention" | null {
    const { holds, layouts, rules } = this.#setup;
    const { resource, hold, deletion, recorded } = release;
    const records = holds.familyRecords;
    // Habits are kept by family, except for the purpose `schedule`. So "mutex" selects those of the whole family.
    const wholeFamily = { resource, purpose: "mutex" } as const;
    const habits = records.findHabits(wholeFamily);
    // Recognizing a value is the costliest step of a trace. It is skipped, and the proofs with it, if it would show
    // nothing new: the token names a thread, as Redisson's do, or the family is confirmed and `keepsConnections` is
    // known.
    const isSettled = hold.thread !== null || (habits?.isConfirmed && habits.keepsConnections !== "unknown");
    const [value] = hold.acquirer?.values ?? [];
    const content = isSettled || value === undefined ? null : describeValue(resource, value, layouts);
    const purpose: Purpose =
      rules?.match(resource)?.intent ?? content?.recognition?.usage?.purpose ?? recorded?.record.purpose ?? "mutex";
    const comparesToken = deletion?.comparesToken === true;
    this.#learnHabits(release, purpose, comparesToken);
    if (deletion === null || !hold.wasOnlyIfAbsent || !content?.fingerprint) return null;
    const isCompared = comparesToken && mayProve("releases", resource, content);
    if (
      isCompared &&
      records.openHabits(wholeFamily).noteComparedRelease(content.fingerprint, PROOFS.releases.behavior.timesMin)
    ) {
      records.noteTokenForm(resource, content);
      return "releases";
    }
    return hold.wasContended && deletion.isWholeKey && this.#learnContention(release, content) ? "contention" : null;
  }

  /**
   * Updates the three habits from one release:
   * - Comparing the token is learned only from a deletion over the acquiring connection, which is taken as the
   *   holder's.
   * - Keeping the connection is contradicted by a holder's release after its connection has closed (`noteOutlasted`).
   *   Someone else's deletion after that close is ignored.
   * - Releasing from the acquirer's host is learned if the acquirer is known. `habits.noteRelease` also counts the
   *   release toward the number from which habits are known.
   */
  #learnHabits(
    { resource, node, hold, deletion, at, recorded }: Release,
    purpose: Purpose,
    comparesToken: boolean,
  ): void {
    // A hold shorter than `probeMs` only tested whether the lock is free.
    if (at - hold.seenFrom < (PURPOSES[purpose].age?.probeMs ?? 0)) return;
    const habits = this.#setup.holds.familyRecords.openHabits({ resource, purpose });
    const isOwnConnection = deletion !== null && deletion.address === hold.acquirer?.address;
    if (isOwnConnection) habits.comparesToken = comparesToken;
    const closedAt = recorded && findAlarmingClose(recorded.record);
    // Where holders compare their token, a plain delete comes from someone who cleans up after them.
    const isByHolder = deletion === null || comparesToken || !habits.comparesToken;
    // A holder that releases after its connection has closed shows that such a close need not mean its death.
    if (recorded && closedAt != null && at > closedAt) {
      if (!isByHolder) return;
      habits.noteOutlasted(recorded.record.firstSeenAt, closedAt);
    }
    if (hold.acquirer === null) return;
    habits.noteRelease({
      node,
      isFromOwnHost: deletion && (isOwnConnection || hold.thread !== null || isFromHostOf(hold, deletion.address)),
      showsConnection:
        isOwnConnection || recorded?.record.connections.some(({ status }) => status !== "unknown") === true,
    });
  }

  /**
   * Counts a contended hold, and returns whether that confirms its name or family. `CONTENDED_HOLDS_MIN` such holds on
   * one node confirm the name, which is stored as contended cycles. As many different contended names confirm the
   * family. Keys that are already confirmed by themselves or by contention are skipped.
   */
  #learnContention({ resource, node }: Release, content: KeyContent): boolean {
    const records = this.#setup.holds.familyRecords;
    const isKnown = confirmKey(resource, content) !== null || records.isContended(resource);
    // `NO_FORM` is a document, or a key that is not a short string.
    if (isKnown || content.valueForm === NO_FORM || !mayProveByContention(resource, content)) return false;
    const count = (this.#contended.get(`${node} ${resource}`) ?? 0) + 1;
    this.#contended.set(`${node} ${resource}`, count);
    if (count >= CONTENDED_HOLDS_MIN) {
      const id = content.recognition?.id;
      records.noteCycles(resource, id !== undefined && isLockLibraryToken(id) ? id : null, true);
    }
    const family = records.openHabits({ resource, purpose: "mutex" });
    return family.noteContendedName(resource, CONTENDED_HOLDS_MIN) || count >= CONTENDED_HOLDS_MIN;
  }
}
