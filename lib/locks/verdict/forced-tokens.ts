import * as z from "zod";
import type { AuditEntry, LockState } from "@/lib/contract";
import { quorumOf } from "@/lib/engine/core";
import type { ViewContext } from "../context";
import type { NodeKeyState } from "../mirror/key-state";
import { RecentMap } from "../timeline/recent-map";
import type { Claim } from "./claims";

const RESOURCES_MAX = 10_000;
const TOKENS_PER_RESOURCE_MAX = 5;
/** Covers round trips and clock differences between two readings of one expiry. */
const EXPIRY_TOLERANCE_MS = 1000;

const detailsSchema = z.object({
  fingerprint: z.string(),
  /** Epoch milliseconds; null without a TTL. Recorded only for a confirmed lock with a unique token. */
  tokenExpiresAt: z.number().nullable(),
  nodes: z.array(z.object({ node: z.string(), result: z.string() })),
});

type ForcedToken = z.infer<typeof detailsSchema> & { readonly at: number };

/** Unique tokens that operators have force-expired, according to the audit log. Their keys can return with a node. */
export class ForcedTokens {
  /** Newest first. */
  readonly #tokens = new RecentMap<readonly ForcedToken[]>(RESOURCES_MAX);

  /** @returns whether the entry is such a force-expire */
  note({ action, phase, target, at, details }: AuditEntry): boolean {
    if (action !== "lock.force_expired" || phase !== "outcome") return false;
    const token = detailsSchema.safeParse(details).data;
    if (!token?.nodes.some(({ result }) => result === "deleted")) return false;
    const tokens = [{ ...token, at }, ...(this.#tokens.get(target) ?? [])].sort((a, b) => b.at - a.at);
    this.#tokens.set(target, tokens.slice(0, TOKENS_PER_RESOURCE_MAX));
    return true;
  }

  has(resource: string, fingerprint: string): boolean {
    return this.#tokens.get(resource)?.some((token) => token.fingerprint === fingerprint) === true;
  }

  /** The locks that still show a force-expired token. The cost does not depend on the number of listed locks. */
  listRemaining<Lock extends { readonly fingerprint: string | null }>(locks: ReadonlyMap<string, Lock>): Lock[] {
    const remaining: Lock[] = [];
    for (const [resource, tokens] of this.#tokens.entries()) {
      const lock = locks.get(resource);
      if (lock && tokens.some(({ fingerprint }) => fingerprint === lock.fingerprint)) remaining.push(lock);
    }
    return remaining;
  }

  /** A claim for each present token that was on several masters, counting those from which it was deleted. */
  findClaims(resource: string, states: readonly NodeKeyState[], context: ViewContext): readonly Claim[] {
    const tokens = this.#tokens.get(resource);
    if (tokens === undefined || context.singleServer) return [];
    const masters = states.filter(({ node }) => !context.notCounted?.(node));
    return [...new Set(tokens.map(({ fingerprint }) => fingerprint))].flatMap((fingerprint): Claim[] => {
      const present = masters.filter(({ key }) => key?.fingerprint === fingerprint);
      if (present.every(({ key }) => key?.recognition?.locksOn === "one_server")) return [];
      const results = tokens.flatMap((token) => (token.fingerprint === fingerprint ? token.nodes : []));
      const deleted = results.filter(({ result }) => result === "deleted").map(({ node }) => node);
      const count = masters.filter((state) => present.includes(state) || deleted.includes(state.node)).length;
      if (count < 2) return [];
      const kind = count >= quorumOf(states.length) ? "majority" : "several";
      return [{ fingerprint, kind, at: Number.NEGATIVE_INFINITY }];
    });
  }

  /** Whether every key of the lock is one that a force-expire was meant to delete, and was not renewed or written again since. */
  isUnfinished({ resource, holder, nodes, readAt, verdict }: LockState, lastRenewedAt: number | null): boolean {
    const token = this.#tokens.get(resource)?.find(({ fingerprint }) => fingerprint === holder?.fingerprint);
    if (token === undefined || (lastRenewedAt ?? 0) > token.at) return false;
    const expiresAt = token.tokenExpiresAt ?? Number.POSITIVE_INFINITY;
    const isHeld = verdict === "held" || verdict === "at_risk";
    return nodes.every(({ node, reading, fingerprint, remainingMs }) => {
      if (reading !== "token") return true;
      const endsAt = readAt + (remainingMs ?? Number.POSITIVE_INFINITY);
      if (fingerprint !== token.fingerprint || endsAt > expiresAt + EXPIRY_TOLERANCE_MS) return false;
      const result = token.nodes.find((each) => each.node === node)?.result;
      // A node that restarts from an older snapshot restores a deleted key with its expiry.
      const isRestored = result === "deleted" && !isHeld && Math.abs(endsAt - expiresAt) <= EXPIRY_TOLERANCE_MS;
      return result === "unreachable" || isRestored;
    });
  }
}
