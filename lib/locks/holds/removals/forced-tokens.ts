// Recognizes the tokens that operators have removed. Their keys can reappear when a node comes back, or when their
// holder writes them again. A *force-expire* deletes a token's keys, and a *revoke* replaces the token with a *marker*
// value. A `TokenRemoval` is the audit log's entry for either. It has the result on each node, and `tokenExpiresAt`:
// when the token would have expired, or null without a TTL. That field is missing if the value is a constant such as
// `1`, or if the key may be data. Only old-keys.ts uses such removals.
//
// The examples continue one history. Five masters, a to e, have the token T, whose *end* (expiry time) is 10:30. At
// 10:00 a force-expire deletes it from b to e, while a is down.

import type { Confirmation } from "@/lib/contract";
import { quorumOf } from "@/lib/engine/core";
import type { ViewContext } from "../../observe/context";
import { earliestEnd, type NodeKeyState } from "../../observe/mirror/key-state";
import { type HoldState, NONE } from "../state";
import type { PlacementClaim } from "../verdict/claims";
import { EXPIRY_READING_ERROR_MS } from "./old-keys";
import { isRemoved, type TokenRemoval } from "./operator-actions";

/** The force-expires and revokes that removed a token from at least one node, newest first. */
type Forced = readonly TokenRemoval[];

export function listForced(holds: readonly HoldState[]): Forced {
  if (holds.every(({ tokenRemovals }) => tokenRemovals.length === 0)) return NONE;
  return holds
    .flatMap(({ tokenRemovals }) => tokenRemovals)
    .filter(({ tokenExpiresAt, nodes }) => tokenExpiresAt !== undefined && nodes.some(isRemoved))
    .sort((a, b) => b.at - a.at);
}

export function findForceExpire(forced: Forced, fingerprint: string | null): TokenRemoval | undefined {
  return forced.find((token) => token.action === "force_expire" && token.fingerprint === fingerprint);
}

/**
 * The proof that a revoked lock keeps, given the fingerprint of its marker; null for any other fingerprint. The audit
 * log lacks the original proof, so this is `client` if the holder was identified, and otherwise `behavior`.
 */
export function findRevokeProof(forced: Forced, fingerprint: string | null): Confirmation | null {
  const token = forced.find(({ replacement }) => replacement !== null && replacement === fingerprint);
  return token === undefined ? null : token.client ? "client" : "behavior";
}

/**
 * Whether a holder has written its token again after an operator removed it.
 *
 * | History                                                  | Returned | Why                                        |
 * |----------------------------------------------------------|----------|--------------------------------------------|
 * | 10:01 b has T with the end 10:31                         | yes      | T was removed there, and has a new end.    |
 * | 10:01 b has T with the end 10:30, to within a second     | no       | It may come from a restored snapshot.      |
 * | T had no TTL; 10:01 b has T without one                  | no       | It may come from a restored snapshot.      |
 * | 10:01 a returns with T and the end 10:31                 | no       | T was never removed there.                 |
 * | b's latest reading was sent at 09:59                     | no       | It is older than the removal.              |
 * | 09:50 a hold with T was released; 10:01 b has a new end  | no       | A process may use T for each of its holds. |
 * | T names no holder (`namesHolder`); 10:01 b has a new end | no       | It may belong to the next hold.            |
 */
export function hasReturned(
  holds: readonly HoldState[],
  fingerprint: string | null,
  states: readonly NodeKeyState[],
): boolean {
  const token = listForced(holds).find((each) => each.fingerprint === fingerprint);
  if (token === undefined) return false;
  const own = holds.filter(({ record }) => record.fingerprint === fingerprint);
  const isReused = own.some(({ record, tokenRemovals }) => record.end === "released" && tokenRemovals.length === 0);
  if (isReused || !own.some(({ namesHolder }) => namesHolder)) return false;
  return states.some(({ node, key, silent }) => {
    if (silent !== null || key?.fingerprint !== fingerprint || key.sentAt <= token.at) return false;
    const movedMs = Math.abs(earliestEnd(key) - (token.tokenExpiresAt ?? Number.POSITIVE_INFINITY));
    return movedMs > EXPIRY_READING_ERROR_MS && token.nodes.some((each) => each.node === node && isRemoved(each));
  });
}

/**
 * The *claims* of force-expired tokens. A claim tells the verdict that the token's client needs a majority, so that a
 * key left on one node is not taken for the lock of a single-server client. It counts the masters that have the token,
 * and those from which it was deleted.
 *
 * | History                                                 | Claim    | Why                           |
 * |---------------------------------------------------------|----------|-------------------------------|
 * | 10:01 a returns with T                                  | majority | T was on a quorum.            |
 * | T was only on a and b; 10:01 a returns with T           | several  | T was on two masters.         |
 * | T was only on b; 10:01 b restarts with T                | none     | T was on one master.          |
 * | 10:01 a returns without T                               | none     | No key is left to judge.      |
 * | T's library locks on one server; 10:01 a returns with T | none     | Its client needs no majority. |
 *
 * A claim's `at` would date a renewal that proved it, so it is negative infinity here.
 */
export function findForcedClaims(
  forced: Forced,
  states: readonly NodeKeyState[],
  context: ViewContext,
): readonly PlacementClaim[] {
  if (forced.length === 0 || context.singleServer) return NONE;
  const tokens = forced.filter(({ action }) => action === "force_expire");
  const masters = states.filter(({ node }) => !context.notCounted?.(node));
  return [...new Set(tokens.flatMap(({ fingerprint }) => fingerprint ?? []))].flatMap(
    (fingerprint): PlacementClaim[] => {
      const present = masters.filter(({ key }) => key?.fingerprint === fingerprint);
      // This is also true if no master has the token.
      if (present.every(({ key }) => key?.recognition?.locksOn === "one_server")) return [];
      const results = tokens.flatMap((token) => (token.fingerprint === fingerprint ? token.nodes : []));
      const deleted = results.filter(isRemoved).map(({ node }) => node);
      const count = masters.filter((state) => present.includes(state) || deleted.includes(state.node)).length;
      if (count < 2) return [];
      const kind = count >= quorumOf(states.length) ? "majority" : "several";
      return [{ fingerprint, kind, at: Number.NEGATIVE_INFINITY }];
    },
  );
}
