import * as z from "zod";
import type { AuditEntry, Confirmation } from "@/lib/contract";
import { quorumOf } from "@/lib/engine/core";
import type { LockFacts } from "../assess/facts";
import type { ViewContext } from "../context";
import { earliestEnd, type NodeKeyState } from "../mirror/key-state";
import { RecentMap } from "../recent-map";
import type { Claim } from "./claims";

const RESOURCES_MAX = 10_000;
const TOKENS_PER_RESOURCE_MAX = 5;
/** Covers round trips and clock differences between two readings of one expiry. */
const EXPIRY_TOLERANCE_MS = 1000;

const detailsSchema = z.object({
  fingerprint: z.string(),
  /** Epoch milliseconds; null without a TTL. Recorded only for a confirmed lock with a unique token. */
  tokenExpiresAt: z.number().nullable(),
  /** Of the marker that a revoke wrote. */
  replacement: z.string().optional(),
  client: z.unknown().optional(),
  nodes: z.array(z.object({ node: z.string(), result: z.string() })),
});

/** With monotonic times. */
type ForcedToken = z.infer<typeof detailsSchema> & { readonly at: number };

/** Unique tokens that operators have force-expired or revoked, according to the audit log. Their keys can return with a node, or by their holder. */
export class ForcedTokens {
  /** Newest first. */
  readonly #tokens = new RecentMap<readonly ForcedToken[]>(RESOURCES_MAX);
  readonly #revoked = new RecentMap<readonly ForcedToken[]>(RESOURCES_MAX);

  /** @param epochOffsetMs see `ViewContext` @returns whether the entry is such an action */
  note({ action, phase, target, at, details }: AuditEntry, epochOffsetMs: number): boolean {
    if ((action !== "lock.force_expired" && action !== "lock.revoked") || phase !== "outcome") return false;
    const known = action === "lock.revoked" ? this.#revoked : this.#tokens;
    const token = detailsSchema.safeParse(details).data;
    if (!token?.nodes.some(isRemoved)) return false;
    const tokenExpiresAt = token.tokenExpiresAt === null ? null : token.tokenExpiresAt - epochOffsetMs;
    const tokens = [{ ...token, tokenExpiresAt, at: at - epochOffsetMs }, ...(known.get(target) ?? [])].sort(
      (a, b) => b.at - a.at,
    );
    known.set(target, tokens.slice(0, TOKENS_PER_RESOURCE_MAX));
    return true;
  }

  has(resource: string, fingerprint: string): boolean {
    return this.#tokens.get(resource)?.some((token) => token.fingerprint === fingerprint) === true;
  }

  /** What had confirmed the lock that this marker replaced. The audit log only tells whether its holder was identified. */
  findProof(resource: string, fingerprint: string | null): Confirmation | null {
    const token = this.#revoked.get(resource)?.find(({ replacement }) => replacement === fingerprint);
    return token === undefined ? null : token.client ? "client" : "behavior";
  }

  /** Whether the token was written again on a node from which it had been removed. A restored snapshot has the old expiry instead. */
  hasReturned(resource: string, fingerprint: string | null, states: readonly NodeKeyState[]): boolean {
    const [forced, revoked] = [this.#tokens.get(resource), this.#revoked.get(resource)];
    if (forced === undefined && revoked === undefined) return false;
    const [token] = [...(forced ?? []), ...(revoked ?? [])]
      .filter((each) => each.fingerprint === fingerprint)
      .sort((a, b) => b.at - a.at);
    return states.some(({ node, key, silent }) => {
      if (token === undefined || silent !== null || key?.fingerprint !== fingerprint || key.sentAt <= token.at)
        return false;
      const movedMs = Math.abs(earliestEnd(key) - (token.tokenExpiresAt ?? Number.POSITIVE_INFINITY));
      return movedMs > EXPIRY_TOLERANCE_MS && token.nodes.some((each) => each.node === node && isRemoved(each));
    });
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
  isUnfinished({
    resource,
    verdict,
    nodes,
    now,
    hold,
  }: Pick<LockFacts, "resource" | "verdict" | "nodes" | "now" | "hold">): boolean {
    const token = this.#tokens.get(resource)?.find(({ fingerprint }) => fingerprint === verdict.fingerprint);
    if (token === undefined || (hold.lastRenewedAt ?? token.at) > token.at) return false;
    const expiresAt = token.tokenExpiresAt ?? Number.POSITIVE_INFINITY;
    const isHeld = verdict.kind === "held" || verdict.kind === "at_risk";
    return nodes().every(({ node, reading, fingerprint, remainingMs }) => {
      if (reading !== "token") return true;
      const endsAt = now + (remainingMs ?? Number.POSITIVE_INFINITY);
      if (fingerprint !== token.fingerprint || endsAt > expiresAt + EXPIRY_TOLERANCE_MS) return false;
      const result = token.nodes.find((each) => each.node === node)?.result;
      // A node that restarts from an older snapshot restores a deleted key with its expiry.
      const isRestored = result === "deleted" && !isHeld && Math.abs(endsAt - expiresAt) <= EXPIRY_TOLERANCE_MS;
      return result === "unreachable" || isRestored;
    });
  }
}

function isRemoved({ result }: ForcedToken["nodes"][number]): boolean {
  return result === "deleted" || result === "revoked";
}
