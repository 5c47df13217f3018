import { pushBounded } from "@/lib/contract";
import type { ServerTraceView } from "../../observe/traces/trace-views";
import { decideTracedEnd, mayBeReleasedLate } from "../ending/ending";
import type { HoldEntry } from "../records/hold-table";
import { describeValue } from "./attribution";
import type { HoldersSetup } from "./setup";
import type { UnreleasedHold } from "./unreleased-holds";

const WAITING_MAX = 10_000;

/** Times are monotonic milliseconds. */
interface LateRelease extends Pick<UnreleasedHold, "hold" | "successor"> {
  readonly resource: string;
  /** Null for a plain `DEL`. */
  readonly token: string | null;
  readonly at: number;
}

/**
 * Queues late releases, which were sent after the key had gone, until the traces of the other masters have caught up.
 */
export class LateReleases {
  #waiting: LateRelease[] = [];

  add(release: LateRelease): void {
    pushBounded(this.#waiting, release, WAITING_MAX, "late_releases");
  }

  /**
   * Removes the releases up to `until`, and returns those that are certainly their token's first on any master.
   * Libraries retry a failed release for seconds, so only the first shows when the work ended.
   */
  takeFirst(until: number, traces: readonly ServerTraceView[]): LateRelease[] {
    const due = this.#waiting.filter(({ at }) => at <= until);
    if (due.length > 0) this.#waiting = this.#waiting.filter(({ at }) => at > until);
    return due.filter((release) => traces.every((trace) => rulesOutEarlier(trace, release)));
  }
}

/** Whether a server's trace shows that the server received no earlier release of the same token. */
function rulesOutEarlier(
  { keys, server, tracedUntil }: ServerTraceView,
  { resource, token, hold: { seenFrom: acquiredAt }, at }: LateRelease,
): boolean {
  if (keys === null) return server.isDown && tracedUntil < acquiredAt;
  const key = keys.find(resource);
  return (key ?? keys).completeFrom <= acquiredAt && (key?.findFirstRelease(token ?? "") ?? at) >= at;
}

/** Adds a late release to its recorded hold, if it has one. */
export function recordLateRelease(setup: HoldersSetup, release: LateRelease, now: number): void {
  const { hold, at, token } = release;
  // The holder did not delete the key, so the hold counts as released only if the holder had set a last TTL in place of
  // a deletion (`isLastTtl`).
  const followsLastTtl = hold.end !== null && decideTracedEnd(hold.end) === "released";
  if (hold.recorded === undefined || !mayBeReleasedLate(hold.recorded.hold, followsLastTtl)) return;
  recordSuccessor(setup, release, hold.recorded);
  setup.holds.noteTraced(
    hold.recorded,
    { kind: "traced_release", at, comparesToken: token !== null, followsLastTtl },
    now,
  );
}

/**
 * Records the hold that followed `first`, unless a later one is recorded already. An overlap needs both holds in the
 * record, and the second may have been too short for a reading.
 */
function recordSuccessor(
  { holds, layouts }: HoldersSetup,
  { resource, successor }: LateRelease,
  first: HoldEntry,
): void {
  const [value] = successor?.acquirer?.values ?? [];
  if (!successor?.end || value === undefined || first.hold.quorum > 1) return;
  const isRecorded = holds.list(resource).some(({ startedAt }) => startedAt > first.hold.record.startedAt);
  const { fingerprint } = describeValue(resource, value, layouts);
  if (!isRecorded) holds.noteUnreadSuccessor(first, fingerprint, successor.seenFrom, successor.end.at);
}
