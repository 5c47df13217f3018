import { stringLayout } from "./layout";

const MARK = "revoked:";

/** Layout of a revoked lock. It has no holder: the value only keeps others out until the validity of the former holder has ended. */
export const REVOKED_LAYOUT_ID = "operator-revoke";

/**
 * The value that a revoke stores in the key.
 *
 * @param random makes it unique, so that a later compare-and-delete concerns only this revoke
 */
export function revokedValue(random: string): string {
  return MARK + random;
}

/** Locks that an operator of this console revoked. */
export const operatorRevoke = stringLayout({
  id: REVOKED_LAYOUT_ID,
  label: "revoked by an operator",
  confidence: "certain",
  value: /^revoked:[0-9a-f]{40}$/,
  holder: () => "revoked, blocks other clients",
  holderProcess: () => null,
});
