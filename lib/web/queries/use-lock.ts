import { useEffect } from "react";
import useSWR, { useSWRConfig } from "swr";
import type { Advice, LockDetail } from "@/lib/contract";
import { asApiError } from "../requests/api-error";
import { keys } from "../requests/keys";
import { call } from "../requests/request";
import { useConnection } from "../stream/connection";
import { useWatchedLock } from "../stream/stream-query";
import { type Timed, timed } from "../time/ticker";
import { type Loadable, loadable } from "./use-data";

/** The stream reports changes of the lock, but not the round trips and the state of the nodes. */
const REFRESH_MS = 5000;
const REFRESH_HEALTHY_MS = 15_000;
const REFRESH_WHILE_POLLING_MS = 2000;

/** The waiters and the blocking tree of an identified holder change while the lock does not. */
function getLiveRefreshMs(lock: LockDetail | undefined): number {
  const isHealthy = lock?.status === "held" && lock.severity === null && (lock.blocking?.locks.length ?? 0) <= 1;
  if (isHealthy && !lock.waiters.count && !lock.refusals) return REFRESH_HEALTHY_MS;
  return lock?.holder?.client == null ? REFRESH_MS : REFRESH_WHILE_POLLING_MS;
}

/**
 * One lock on all nodes, also if it is free.
 *
 * @param id percent-encoded, as in `LockState`
 */
export function useLock(id: string): Loadable<Timed<LockDetail>> {
  useWatchedLock(id);
  const { state, staleBecause } = useConnection();
  const read = async (): Promise<Timed<LockDetail>> => timed(await call("GET /locks/{id}", { params: { id } }));
  const answer = useSWR(keys.lock(id), read, {
    refreshInterval: state === "live" ? getLiveRefreshMs : REFRESH_WHILE_POLLING_MS,
  });
  const failure = answer.error === undefined ? null : asApiError(answer.error).message;
  return loadable(answer, staleBecause ?? failure);
}

/** A lock beside its issue. They are polled separately, so both are fetched again when their advice starts to differ. */
export function useIssueLock(id: string, issueAction: Advice["action"] | undefined): Loadable<Timed<LockDetail>> {
  const state = useLock(id);
  const { mutate } = useSWRConfig();
  const action = state.data?.advice.action;
  useEffect(() => {
    if (action === undefined || issueAction === undefined || action === issueAction) return;
    for (const key of [keys.lock(id), keys.causes]) void mutate(key);
  }, [id, action, issueAction, mutate]);
  return state;
}
