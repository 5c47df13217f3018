// What both modes of the restart guard share: how long a quarantine lasts, and the words for its cause.

import { driftMs } from "./arithmetic";

const CAUSES: Readonly<Record<string, string>> = {
  missing: "its guard marker is missing (first use, empty restart or flush), so it may have lost locks",
  started: "it has just started without its data, or is new",
  emptied: "it restarted without its data, or was replaced by an empty server",
  restarted: "it restarted or was replaced, and may have lost recent locks",
  drained: "it may have lost locks while it was drained",
  clock: "its clock was skewed, so keys may have expired early",
  evicted: "it evicted keys, possibly including locks",
  replica: "it was temporarily a replica and has another server's keys",
};

/** The length of a quarantine that outlasts every lock with this TTL, milliseconds. As in `lua/includes/guard.lua`. */
export function quarantineFor(ttlMs: number): number {
  return Math.ceil(driftMs(ttlMs) + ttlMs);
}

/** Why a node is quarantined, as one clause. @param cause from its marker */
export function describeLoss(cause: string): string {
  return CAUSES[cause] ?? cause;
}
