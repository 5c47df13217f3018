import { pushBounded } from "@/lib/contract";
import type { ServerTrace } from "../../observe/traces/server-trace";
import type { UnreleasedHold } from "./unreleased-holds";

const WAITING_MAX = 10_000;

/** Times are monotonic milliseconds. */
export interface LateRelease extends Pick<UnreleasedHold, "hold" | "successor"> {
  readonly resource: string;
  readonly node: string;
  /** Null for a plain `DEL`. */
  readonly token: string | null;
  readonly at: number;
}

/** Releases of locks that were no longer held, until the traces of the other masters have caught up. */
export class LateReleases {
  #waiting: LateRelease[] = [];

  add(release: LateRelease): void {
    pushBounded(this.#waiting, release, WAITING_MAX, "late_releases");
  }

  /** Libraries retry a failed release for seconds, so only a token's first one on any master shows when its work ended. */
  takeFirst(until: number, traces: readonly ServerTrace[]): LateRelease[] {
    const due = this.#waiting.filter(({ at }) => at <= until);
    if (due.length > 0) this.#waiting = this.#waiting.filter(({ at }) => at > until);
    return due.filter((release) => traces.every((trace) => rulesOutEarlier(trace, release)));
  }
}

function rulesOutEarlier(
  { keys, server, tracedUntil }: ServerTrace,
  { resource, token, hold: { seenFrom: acquiredAt }, at }: LateRelease,
): boolean {
  if (keys === null) return server.isDown && tracedUntil < acquiredAt;
  const key = keys.find(resource);
  return (key ?? keys).completeFrom <= acquiredAt && (key?.releasedAt.get(token ?? "") ?? at) >= at;
}
