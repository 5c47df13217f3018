import type { ViewContext } from "../context";
import { earliestEnd, type KeyState, LEFT_OUT, type NodeKeyState } from "../mirror/key-state";

/** A key that lasts longer than its last holder. `remainingMs` is the holder's. */
export interface OutlivingKey extends KeyState {
  /** Of the key, when the request left; null = it never expires. */
  readonly keyRemainingMs: number | null;
}

type Context = Pick<ViewContext, "now" | "readAt" | "clockOffsetMs">;

/**
 * Adds to a reading what the key alone does not say: that it was known as a lock before its expiry was taken away, and when its last holder's time
 * is over.
 *
 * @param before what this gave of the reading before
 */
export function completeReading(
  states: readonly NodeKeyState[],
  before: readonly NodeKeyState[] | undefined,
  context: Context,
): readonly NodeKeyState[] {
  // Nearly every lock passes here.
  if (!states.some(isIncomplete)) return states;
  return states.map((state, index) => {
    if (state.key === null || !isIncomplete(state)) return state;
    const known = before?.[index]?.key ?? null;
    return { ...state, key: withHoldersEnd(stillLock(state.key, known), known, state.node, context) };
  });
}

/** Whether a key stays after its last holder's time is over. */
export function isOutliving(key: KeyState): key is OutlivingKey {
  return "keyRemainingMs" in key;
}

/** When the next holder's time is over whose key stays, monotonic milliseconds; infinite without one. */
export function nextHoldersEnd(states: readonly NodeKeyState[], now: number): number {
  let next = Number.POSITIVE_INFINITY;
  for (const { key } of states) {
    if (key !== null && isOutliving(key) && earliestEnd(key) > now) {
      next = Math.min(next, earliestEnd(key));
    }
  }
  return next;
}

function isIncomplete({ key }: NodeKeyState): boolean {
  const recognition = key?.recognition ?? null;
  return recognition !== null && (recognition.counts === "if_agreed" || recognition.heldUntil !== undefined);
}

/** Without an expiry, a random value may be anything, unless it was known as a lock when it had one. */
function stillLock(key: KeyState, known: KeyState | null): KeyState {
  const wasLock = known?.fingerprint === key.fingerprint && known.recognition?.counts === undefined;
  if (key.recognition?.counts !== "if_agreed" || !wasLock) return key;
  return { ...fieldsOf(key), recognition: known.recognition };
}

function withHoldersEnd(
  key: KeyState,
  known: KeyState | null,
  node: string,
  { now, readAt, clockOffsetMs }: Context,
): KeyState {
  const heldUntil = key.recognition?.heldUntil ?? Number.POSITIVE_INFINITY;
  if (!Number.isFinite(heldUntil)) return key;
  // Computed again, the same end would move with every reading of the node's clock, and look like an extension.
  const isKnown = known !== null && isOutliving(known) && known.recognition?.heldUntil === heldUntil;
  const endAt = isKnown ? earliestEnd(known) : now + heldUntil - (readAt + (clockOffsetMs?.(node) ?? 0));
  const remainingMs = endAt - key.sentAt;
  if (remainingMs >= (key.remainingMs ?? Number.POSITIVE_INFINITY)) return key;
  const outliving: OutlivingKey = { ...fieldsOf(key), remainingMs, keyRemainingMs: key.remainingMs };
  return outliving;
}

/** Written out: `StoredKey` has these as getters, which a spread leaves out. */
function fieldsOf(key: KeyState): KeyState {
  const { type, fingerprint, ownFingerprint, remainingMs, sentAt, receivedAt, recognition, isFound } = key;
  return { type, fingerprint, ownFingerprint, remainingMs, sentAt, receivedAt, recognition, isFound };
}

/**
 * Gives the nodes of one lock one fingerprint where each of them has another owner for it: the one it was shown by so far, as long as any
 * node still has an owner of then, else that of the first node in the list.
 * The owners of a Redisson RedLock differ by its client's id for each server; only their thread is the same.
 *
 * @param before what this gave of the reading before
 */
export function unifyFingerprints(
  states: readonly NodeKeyState[],
  before: readonly NodeKeyState[] = [],
): readonly NodeKeyState[] {
  // Hardly any client's locks have groups, and every reading of every lock passes here.
  if (states.every(({ key }) => key?.recognition?.group === undefined)) return states;
  const shownBy = new Map<string, string>();
  for (const [index, { key }] of states.entries()) {
    const group = key?.recognition?.group;
    if (group === undefined || key?.fingerprint == null) continue;
    const known = before[index]?.key ?? null;
    const isKnown = known?.recognition?.group === group && known.ownFingerprint === key.fingerprint;
    if (isKnown && known.fingerprint !== null) shownBy.set(group, known.fingerprint);
    else if (!shownBy.has(group)) shownBy.set(group, key.fingerprint);
  }
  return states.map((state) => {
    const { key } = state;
    const fingerprint = shownBy.get(key?.recognition?.group ?? "");
    if (key === null || key.fingerprint === null || fingerprint === undefined) return state;
    const { type, recognition, remainingMs, sentAt, receivedAt, isFound, fingerprint: ownFingerprint } = key;
    const own = { type, recognition, remainingMs, sentAt, receivedAt, isFound };
    return { ...state, key: { ...own, fingerprint, ownFingerprint } };
  });
}

/**
 * Keeps the last known keys of an unreachable node. When it comes back, some keys are read before all of them are: taking those for the last
 * known ones would hide a key that was lost meanwhile.
 *
 * @param before what this gave of the reading before
 */
export function keepLastKnown(
  states: readonly NodeKeyState[],
  before: readonly NodeKeyState[] = [],
): readonly NodeKeyState[] {
  const isAhead = ({ silent, key }: NodeKeyState, index: number) =>
    silent !== null && silent !== LEFT_OUT && before[index] !== undefined && before[index].key !== key;
  if (!states.some(isAhead)) return states;
  return states.map((state, index) => (isAhead(state, index) ? { ...state, key: before[index]?.key ?? null } : state));
}
