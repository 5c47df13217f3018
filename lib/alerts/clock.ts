import type { Clocks } from "@/lib/engine/core";
import type { Silence, StoredAlert } from "./state";

/** A smaller difference between two clocks is drift, skew or rounding. */
export const STEP_MS_MIN = 2000;

/** Changes only when the wall clock is set. Time for which the machine sleeps passes on both clocks. */
export function readClockOffset({ clock, wallClock }: Clocks): number {
  return wallClock() - clock.now();
}

/** How far the wall clock has stepped since it had this offset. */
export function measureStep(clocks: Clocks, offsetMs: number): number {
  const stepMs = Math.round(readClockOffset(clocks) - offsetMs);
  return Math.abs(stepMs) < STEP_MS_MIN ? 0 : stepMs;
}

/** Moves an alert's times with the clock, so that its delays keep their length. A time in the future shows a step that this process did not see. */
export function shiftAlert(alert: StoredAlert, stepMs: number, now: number): StoredAlert {
  const { since, goneAt, until } = alert;
  const shiftMs = Math.min(stepMs, now - (goneAt ?? since));
  const shift = (time: number): number => Math.max(0, time + shiftMs);
  const members = alert.members?.map((member) => ({
    ...member,
    since: member.since && Math.min(now, shift(member.since)),
  }));
  return { ...alert, members, since: shift(since), goneAt: goneAt && shift(goneAt), until: until && shift(until) };
}

/**
 * Ends silences in elapsed time. A step back therefore prolongs none, and one that a step ahead has suspended applies again when the clock returns.
 */
export class SilenceTimers {
  /** By silence ID, in monotonic milliseconds. */
  #endsAt: ReadonlyMap<string, number> = new Map();

  /** Starts the timers of new silences. @returns those whose time has not run out */
  selectRunning(silences: readonly Silence[], { clock, wallClock }: Clocks): Silence[] {
    const now = clock.now();
    this.#endsAt = new Map(
      silences.map(({ id, at, until }) => [id, this.#endsAt.get(id) ?? now + until - Math.max(at, wallClock())]),
    );
    return silences.filter(({ id }) => (this.#endsAt.get(id) ?? 0) > now);
  }
}
