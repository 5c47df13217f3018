import { expect, test } from "vitest";
import { hasSignOfRunning, hasSignsOfExit } from "@/lib/contract";
import { findHolderState } from "@/lib/locks/diagnose/assess/holder-state";
import { type FactChanges, factsOf } from "./facts-rig";
import { onAll } from "./lock-store-rig";

/** Renewed every 10s under a TTL of 25 minutes, until this long ago. */
const renewed = (forMs: number) => ({
  renewals: 32,
  fullMs: 1_500_000,
  rhythm: { lastAt: -forMs, everyMs: 10_000, lateAt: 15_000 - forMs },
  unrenewed: { name: null, everyMs: 10_000, limitMs: 15_000, forMs, shownAt: -forMs },
});
const traced = (status: string) => ({ connection: { status } }) as FactChanges;
const reported = (status: string) => ({ holder: { client: { status }, holding: {} } }) as FactChanges;

test.each<[string, string, FactChanges]>([
  ["of which nothing was seen", "unknown unknown", {}],
  ["that renewed once", "unknown once", { hold: { renewals: 1 } }],
  ["that renews on time", "unknown renewing running", { hold: renewed(4000) }],
  ["that missed its renewals", "unknown stopped", { hold: renewed(60_000) }],
  ["that leads, and pauses", "unknown late running", { purpose: "leader", hold: renewed(300_000) }],
  ["that led until a third of its TTL ago", "unknown stopped", { purpose: "leader", hold: renewed(500_000) }],
  [
    "whose watchdog pauses",
    "unknown late running",
    { layout: { id: "redisson-lock" } as FactChanges["layout"], hold: renewed(60_000) },
  ],
  ["whose TTL jumped", "unknown unknown", { hold: { ...renewed(0), ttlJump: { fromMs: 1000, toMs: 1_000_000 } } }],
  ["that may have acquired again", "unknown ttl_reset running", { hold: { ...renewed(0), maybeRetakenAt: 0 } }],
  ["with an open connection", "connected unknown running", traced("open")],
  ["that has only disconnected", "disconnected renewing", { ...traced("closed"), hold: renewed(4000) }],
  ["that has also stopped renewing", "disconnected stopped exited", { ...traced("closed"), hold: renewed(60_000) }],
  [
    "that leaves its lock to expire",
    "disconnected late",
    { ...traced("closed"), purpose: "expire", hold: renewed(60_000) },
  ],
  ["that does not answer", "unresponsive unknown running", reported("unresponsive")],
])("a holder %s is: %s", (_, expected, changes) => {
  const state = findHolderState(factsOf(onAll("a@60000"), changes));
  const signs = [hasSignOfRunning(state) && "running", hasSignsOfExit(state) && "exited"].filter(Boolean);
  expect([state?.connection, state?.renewal, ...signs].join(" ")).toBe(expected);
});

test("a revoked lock and a leftover have no holder", () => {
  expect(findHolderState(factsOf(onAll("a@60000"), { isRevoked: true }))).toBeNull();
  expect(findHolderState(factsOf("a@60000 a@60000 - - -"))).toBeNull();
});
