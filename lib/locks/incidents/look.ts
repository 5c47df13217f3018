import { quorumOf } from "@/lib/engine/core";
import { REVOKED_LAYOUT_ID } from "@/lib/masters/layouts";
import { isRenewed, type KeyState, type NodeKeyState } from "../mirror/key-state";

/** One reading of a resource on all nodes. */
export interface Look {
  /** Monotonic and epoch ms. */
  readonly now: number;
  readonly readAt: number;
  readonly states: readonly NodeKeyState[];
}

/** A key that shows its holder. */
export interface HeldKey {
  readonly node: string;
  readonly fingerprint: string;
  readonly key: KeyState;
}

/** Of a silent node, the last known key. */
export function heldKeysIn(states: readonly NodeKeyState[]): readonly HeldKey[] {
  return states.flatMap(({ node, key }) =>
    key === null || key.fingerprint === null ? [] : [{ node, fingerprint: key.fingerprint, key }],
  );
}

/** The keys of the token that a majority of the nodes has; none when the lock has no holder. */
export function majorityIn(keys: readonly HeldKey[], membership: number): readonly HeldKey[] {
  const tokens = new Set(keys.map(({ fingerprint }) => fingerprint));
  const sets = [...tokens].map((token) => keys.filter(({ fingerprint }) => fingerprint === token));
  const holder = sets.find((own) => own.length >= quorumOf(membership)) ?? [];
  // What an operator's revoke put there has no holder.
  return holder.some(({ key }) => key.recognition?.id === REVOKED_LAYOUT_ID) ? [] : holder;
}

/** Whether a token was renewed or written again between two readings in which another token held the lock. */
export function isActiveAfterTakeover(
  fingerprint: string,
  before: readonly NodeKeyState[],
  after: readonly NodeKeyState[],
): boolean {
  const isWritten = after.some(({ key, silent }, index) => {
    const old = before[index];
    // A node that was unreachable may show a write from before the takeover.
    if (key?.fingerprint !== fingerprint || silent !== null || old?.silent !== null) return false;
    return old.key?.fingerprint !== fingerprint || (key.remainingMs !== null && isRenewed(old.key, key));
  });
  const isTakenOver = (states: readonly NodeKeyState[]): boolean =>
    majorityIn(heldKeysIn(states), states.length).some((key) => key.fingerprint !== fingerprint);
  return isWritten && isTakenOver(before) && isTakenOver(after);
}
