// The requests of Present for its one lock.

import {
  type AcquireAnswer,
  acquireLock,
  change,
  extendLock,
  heldLocks,
  readLock,
  releaseLeftovers,
  releaseLock,
  rememberToken,
} from "@/lib/web";

/** Prefixed, so that it cannot collide with an application's lock on external nodes. */
export const RESOURCE = "redlock-console:stage";
export const LOCK_ID = encodeURIComponent(RESOURCE);
export const RENEW_FOR_MS = 10 * 60_000;
const TTL_MS = 15_000;

/** The nodes that Alice and Bob are disconnected from; undefined where nodes are really stopped. */
export type SkipNodes = string[] | undefined;

let lastRequest: Promise<unknown> = Promise.resolve();

/** An acquire must not overtake the release before it, nor an old list of skipped nodes a newer one. */
function inOrder<Answer>(request: () => Promise<Answer>): Promise<Answer> {
  const answer = lastRequest.then(request);
  lastRequest = answer.catch(() => undefined);
  return answer;
}

/** The console renews the lock, so the audit log gets no entry for each renewal. */
export function acquire(skipNodes: SkipNodes, signal: AbortSignal): Promise<AcquireAnswer> {
  const renewal = { keepAlive: true, keepAliveForMs: RENEW_FOR_MS };
  const body = { resources: [RESOURCE], ttlMs: TTL_MS, waitMs: 0, fencing: false, skipNodes, ...renewal };
  return inOrder(async () => {
    const answer = await acquireLock(body, signal);
    if (answer.lock !== null) rememberToken(answer.lock);
    return answer;
  });
}

/** @returns null if this tab no longer has the token */
export function release(token: string, skipNodes: SkipNodes): Promise<Awaited<ReturnType<typeof releaseLock>> | null> {
  return inOrder(async () => {
    const lock = heldLocks.get().find((held) => held.token === token);
    return lock === undefined ? null : releaseLock(lock, skipNodes);
  });
}

/** Renews once. The console's later renewals skip the same nodes. */
export function renewWithout(token: string, skipNodes: string[]): Promise<unknown> {
  return inOrder(async () => {
    const lock = heldLocks.get().find((held) => held.token === token);
    return lock === undefined ? null : extendLock(lock, skipNodes);
  });
}

/** Releases this tab's tokens on all nodes. The requests are sent at once, since the page may be closing. */
export function releaseTokens(isEmbedded: boolean): Promise<unknown> {
  const locks = heldLocks.get().filter(({ resources }) => resources.length === 1 && resources[0] === RESOURCE);
  const releases = Promise.allSettled(locks.map((lock) => releaseLock(lock, isEmbedded ? undefined : [])));
  return inOrder(() => releases);
}

/** Also releases a lock that the console renews for a crashed tab, and keys on nodes that missed a release. */
export async function freeLock(isEmbedded: boolean): Promise<void> {
  await lastRequest;
  await releaseTokens(isEmbedded);
  await inOrder(async () => {
    const body = { skipNodes: isEmbedded ? undefined : [] };
    if ((await readLock(LOCK_ID)).ownedByConsole?.keepAlive)
      await change("POST /locks/{id}/release", { params: { id: LOCK_ID }, body }, LOCK_ID);
    await releaseLeftovers(LOCK_ID, body.skipNodes);
  });
}
