import type { AcquireRequest, QueuePlace, ReleaseRequest, Token } from "@/lib/engine/core";
import { LONG_MS, releaseOf, request, tokenOf } from "./lock-node-harness";

/** Life of a key that is handed over, milliseconds. */
export const HAND_OVER_MS = 30_000;

/** The request of waiter number `who` in this round. Its token contains both numbers. */
export function turn(who: number, round = 1, place: Partial<QueuePlace> = {}, more: Partial<AcquireRequest> = {}) {
  const name = { waiter: `engine-${who}`, since: 1000 + who, round };
  const queue = { ...name, aliveForMs: LONG_MS, handOverMs: HAND_OVER_MS, ...place };
  return request(["r"], { token: turnToken(who, round), queue, ...more });
}

/** The token of that waiter's request in that round. */
export function turnToken(who: number, round = 1): Token {
  return `${tokenOf(who).slice(0, 38)}0${round}` as Token;
}

/** The release of what that waiter has since that round. */
export function handBack(who: number, round = 1): ReleaseRequest {
  return { ...releaseOf(["r"]), token: turnToken(who, round), queue: { waiter: `engine-${who}`, round } };
}
