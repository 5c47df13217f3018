import type { Estimates } from "./family-estimates";

/** All families share so many probes, and regain one in this time. */
const PROBES_MAX = 100;
const REGAIN_MS = 10_000;
/** After its first probes, the pauses of a family double up to the limit. */
const FIRST_PROBES = 10;
const PAUSE_MS = 10;
const PAUSE_MS_MAX = 5 * 60_000;
/** The busy locks of a family are read so often at first, and then for this time after a reading has contradicted the count. */
const FIRST_ANCHORS = 100;
const SURPRISE_MS = 30_000;

/** Limits the readings that only short holds need, so that an idle console stays cheap. Times are monotonic milliseconds. */
export class ExtraReadings {
  #spentUntil = Number.NEGATIVE_INFINITY;

  /** A probe reads a key as soon as it is written, to see whether it is a lock. */
  admitProbe(family: Estimates, now: number): boolean {
    const pauseMs = Math.min(PAUSE_MS_MAX, PAUSE_MS * 2 ** Math.max(0, family.probes - FIRST_PROBES));
    if (now - family.probedAt < pauseMs || this.#spentUntil > now) return false;
    this.#spentUntil = Math.max(this.#spentUntil, now - PROBES_MAX * REGAIN_MS) + REGAIN_MS;
    family.probes += 1;
    family.probedAt = now;
    return true;
  }

  /** An anchor reads a busy lock in the next turn, to tell its acquires from its releases. */
  admitAnchor(family: Estimates, now: number): boolean {
    family.anchors += 1;
    return family.anchors <= FIRST_ANCHORS || now - family.rhythm.surprisedAt < SURPRISE_MS;
  }
}
