import type { Fault, Obstacle } from "@/lib/engine/core";
import type { Reply } from "../connection/connection";
import { fingerprintOf } from "../fingerprint";

/** The reply of the restart guard: why a script did not vote, or the state of the marker. */
export interface GuardReply {
  readonly word: string;
  readonly number: number;
  readonly text: string;
  /** Longest TTL in the node's marker, milliseconds. */
  readonly longestTtlMs: number;
}

/** The reply of a lock script. `code` is a plain number. */
export type Verdict =
  | { readonly kind: "code"; readonly code: number }
  | ({ readonly kind: "refused" } & Obstacle)
  | { readonly kind: "missing"; readonly resource: string }
  /** The restart guard refused: nothing was done. */
  | { readonly kind: "barred"; readonly admission: GuardReply };

/** Shared, because nearly every reply is 0. */
const CODE_0: Verdict = { kind: "code", code: 0 };

/** Parses the reply of a lock script. A fault when there is none, or when no lock script replies like this. */
export function verdictOf(reply: Reply, resources: readonly string[]): Verdict | Fault {
  if (reply.kind !== "answer") return faultOf(reply);
  const { value } = reply;
  if (value === 0) return CODE_0;
  if (typeof value === "number") return { kind: "code", code: value };
  if (!Array.isArray(value)) return UNEXPECTED;
  if (value[0] === 0) {
    const admission = parseGuardReply(value);
    return admission === null ? UNEXPECTED : { kind: "barred", admission };
  }
  const resource = resources[Number(value[0]) - 1];
  if (resource === undefined) return UNEXPECTED;
  if (value.length === 1) return { kind: "missing", resource };
  const obstacle = obstacleOf(resource, value);
  if (obstacle === null || value.length > 5) return UNEXPECTED;
  // Only for fair locks.
  return { kind: "refused", ...obstacle, ...(value.length === 5 ? { ahead: Number(value[4]) } : {}) };
}

/** Parses a reply of the restart guard; null when it is something else. */
export function parseGuardReply(words: unknown): GuardReply | null {
  if (!Array.isArray(words) || words.length !== 5) return null;
  const [, word, number, text, longestTtlMs] = words as readonly unknown[];
  if (!(word instanceof Buffer) || !(text instanceof Buffer)) return null;
  if (typeof number !== "number" || typeof longestTtlMs !== "number") return null;
  return { word: word.toString(), number, text: text.toString(), longestTtlMs };
}

/** The fault for a command without a result. */
export function faultOf(reply: Exclude<Reply, { kind: "answer" }>): Fault {
  switch (reply.kind) {
    case "error":
      return { kind: "error", reason: reply.reason };
    case "not_sent":
    case "lost":
      return { kind: "unreachable", reason: reply.reason };
    default:
      return reply satisfies never;
  }
}

/** @param words index of the key, type, value or nil, PTTL @returns null when it is something else, as from a proxy that rewrites replies */
function obstacleOf(resource: string, [, kind, value, pttl]: readonly unknown[]): Obstacle | null {
  if (!(kind instanceof Buffer) || typeof pttl !== "number") return null;
  const type = kind.toString();
  return {
    resource,
    holder: value instanceof Buffer ? fingerprintOf(value) : null,
    // -1: no expiry; -2: no key.
    remainingMs: pttl < 0 ? null : pttl,
    foreignType: type === "string" ? null : type,
  };
}

/** The fault for a reply that no lock script gives. */
export const UNEXPECTED = {
  kind: "error",
  reason: "unexpected response: check that this is a Redis server and that no proxy rewrites scripts",
} as const satisfies Fault;

/** The reply of a node that may vote, or why there is none. */
export type Judgement = Exclude<Verdict, { kind: "barred" }> | Fault;

/** The vote for every result but a success: the same for all verbs. */
export function voteOf(
  verdict: Exclude<Verdict, { kind: "code" }> | Fault,
): Extract<Verdict, { kind: "refused" }> | Fault {
  return verdict.kind === "missing" || verdict.kind === "barred" ? UNEXPECTED : verdict;
}

/** The fault for a script that could not issue a fence. */
export function fenceFault({ number, text }: GuardReply): Fault {
  const minutes = Math.round(number / 60_000);
  switch (text) {
    case "client":
      return {
        kind: "error",
        reason: `its fence counters are ${minutes}m ahead of this client's clock: synchronize the client's clock (NTP)`,
      };
    case "node":
      return {
        kind: "error",
        reason: `the fencing token would be ${minutes}m ahead of the node's clock: synchronize the client and node clocks (NTP)`,
      };
    default:
      return { kind: "error", reason: "has no fence counters (new or lost); restoring them", lacksFence: true };
  }
}
