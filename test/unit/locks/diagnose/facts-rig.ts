import { maskIds } from "@/lib/contract";
import type { LockFacts } from "@/lib/locks/diagnose/assess/facts";
import { contextAt, newLockStore, statesAt } from "./lock-store-rig";

export type FactChanges = Partial<Omit<LockFacts, "hold">> & { readonly hold?: Partial<LockFacts["hold"]> };

/** Renewed, and held for a minute where a rule expects a second. */
export const OVERDUE = {
  heldMs: 60_000,
  hold: { renewals: 3, expected: { holdMs: 1000, pattern: "*" } },
} as const satisfies FactChanges;

/** The facts of a confirmed lock that was first read at time 0. @param text as `statesAt` takes it */
export function factsOf(text: string, changes: FactChanges = {}): LockFacts {
  const store = newLockStore();
  const states = statesAt(0, text);
  store.judge("r", states, contextAt(0));
  const { facts } = store.inspector.inspect("r", contextAt(0), states);
  return {
    ...facts,
    certainty: "confirmed",
    previous: null,
    purpose: changes.holder?.holding.intent ?? "mutex",
    ...changes,
    heldMs: facts.heldMs === null || changes.isRevoked ? null : (changes.heldMs ?? 0),
    hold: { ...facts.hold, family: maskIds(changes.resource ?? "r"), ...changes.hold },
  };
}
