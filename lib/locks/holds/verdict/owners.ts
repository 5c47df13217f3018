// Redisson's RedLock writes another owner to each node, and they share only the number of their thread. Every main
// thread has the number 1, so owners that are taken for one token may be several holders.

import type { LockState } from "@/lib/contract";
import { earliestEnd, type KeyState, type NodeKeyState } from "../../observe/mirror/key-state";
import { type AgeContext, ATTEMPT_MS, measureKeyAgeMs } from "./attempts";

/** One RedLock writes its keys within this time, unless it waits for a node. */
const ONE_ACQUIRE_MS = 1000;

/** The owners of a token whose keys were written too far apart to be surely one holder's; undefined for any other. */
export function listDoubtfulOwners(
  resource: string,
  states: readonly NodeKeyState[],
  fingerprint: string | null,
  context: AgeContext,
): LockState["owners"] {
  const own = listKeysOfSeveralOwners(states, fingerprint);
  if (own.length === 0) return undefined;
  const ages = own.map((state) => measureKeyAgeMs(resource, state, context));
  // If a write was not seen, the expiries tell: one holder gives its keys the same TTL.
  const isSeen = ages.every(Number.isFinite) && own.every(({ key }) => !key.isFound);
  const times = isSeen ? ages : own.map(({ key }) => earliestEnd(key));
  if (!(Math.max(...times) - Math.min(...times) > ONE_ACQUIRE_MS)) return undefined;
  return own.map(({ node, key }) => ({ node, label: key.recognition?.holderLabel ?? "" }));
}

/**
 * For how much longer one of a token's owners may be a waiter, which keeps the nodes that it got while it asks for the
 * others. It is 0 for a token with one owner.
 */
export function measureOwnerDoubtMs(
  resource: string,
  states: readonly NodeKeyState[],
  fingerprint: string | null,
  context: AgeContext,
): number {
  const own = listKeysOfSeveralOwners(states, fingerprint);
  return Math.max(0, ...own.map((state) => ATTEMPT_MS - measureKeyAgeMs(resource, state, context)));
}

/** The readable keys of a token; none if they have the same owner. */
function listKeysOfSeveralOwners(
  states: readonly NodeKeyState[],
  fingerprint: string | null,
): (NodeKeyState & { readonly key: KeyState })[] {
  const own = states.flatMap(({ key, ...state }) =>
    state.silent === null && key?.ownFingerprint && key.fingerprint === fingerprint ? { ...state, key } : [],
  );
  return new Set(own.map(({ key }) => key.ownFingerprint)).size < 2 ? [] : own;
}
