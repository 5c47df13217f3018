import { expect, test } from "vitest";
import { asFingerprint, type Verdict } from "@/lib/engine/core";
import { UnconfirmedVerdicts } from "@/lib/locks/lock-store";
import type { NodeKeyState } from "@/lib/locks/mirror/key-state";

/** @param tokens one per node */
function states(tokens: string): readonly NodeKeyState[] {
  return [...tokens].map((fingerprint) => ({ silent: null, key: { fingerprint } }) as unknown as NodeKeyState);
}

const AT_RISK = { kind: "at_risk", votes: 2, fingerprint: asFingerprint("A") } as unknown as Verdict;

test("a lock that changes hands is not startling for looking the same in the middle of it, however long the looks lie apart", () => {
  const unconfirmed = new UnconfirmedVerdicts();
  expect(unconfirmed.needsConfirmation("r", AT_RISK, states("AAx"), 0)).toBe(true);
  expect(unconfirmed.needsConfirmation("r", AT_RISK, states("AAB"), 5000)).toBe(true);
  expect(unconfirmed.needsConfirmation("r", AT_RISK, states("AAB"), 5060)).toBe(false);
});
