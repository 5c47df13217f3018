import type { Engine } from "./engine";
import { describeVote } from "./errors";
import { extendOnce } from "./extension";
import type { Settings } from "./options";
import type { Ballot, ExtendVote } from "./ports";
import { type NodeReading, verdictOf } from "./verdict";

/** Never applied to a key. It only determines the request's timeout. */
const PROBE_TTL_MS = 10_000;

export interface LockHolder {
  /** Identifies the token without revealing it. The console shows the same value. */
  readonly fingerprint: string;
}

/** A snapshot of one resource. It may be outdated on arrival, so it never replaces an acquire. */
export type Inspection =
  /** A majority has one token. `remainingMs` is the validity left; null when the nodes report no expiry. */
  | { readonly verdict: "held"; readonly remainingMs: number | null; readonly holder: LockHolder }
  /** A quorum of voting nodes has no key. */
  | { readonly verdict: "free"; readonly remainingMs: 0; readonly holder: null }
  /** blocked: no token has a majority, but existing keys prevent a quorum. unknown: too few nodes responded or may vote. */
  | { readonly verdict: "blocked" | "unknown"; readonly remainingMs: null; readonly holder: null };

/**
 * Reads a resource by extending it with a new token. No key has that token, so each node changes nothing and reports what it has instead. Unlike a plain
 * read, this follows the rules of a vote: a replica or a quarantined node cannot make a resource look free.
 */
export async function inspectResource(engine: Engine, resource: string, settings: Settings): Promise<Inspection> {
  const { clock, nodes, quorum, random } = engine;
  const key = { resources: [resource], token: random.token() };
  const startedAt = clock.now();
  const ttlMs = Math.min(PROBE_TTL_MS, settings.maxTtlMs);
  const outcome = await extendOnce(engine, { key, holding: null, ttlMs, settings });
  const ballots = await outcome.settled();

  const { kind, fingerprint, heldForAtLeastMs } = verdictOf(ballots.map(toReading));
  if ((kind === "held" || kind === "at_risk") && fingerprint !== null) {
    const deductedMs = clock.now() - startedAt + 2 * settings.clockErrorMs;
    const remainingMs = heldForAtLeastMs === null ? null : Math.max(0, Math.floor(heldForAtLeastMs - deductedMs));
    return { verdict: "held", remainingMs, holder: { fingerprint } };
  }
  const count = (wanted: ExtendVote["kind"]): number => ballots.filter(({ vote }) => vote.kind === wanted).length;
  if (count("missing") >= quorum) return { verdict: "free", remainingMs: 0, holder: null };
  const isBlocked = kind !== "possibly_held" && count("refused") > nodes.length - quorum;
  return { verdict: isBlocked ? "blocked" : "unknown", remainingMs: null, holder: null };
}

function toReading({ vote }: Ballot<ExtendVote>): NodeReading {
  if (vote.kind === "missing") return { kind: "free" };
  if (vote.kind === "refused") {
    const { holder, foreignType, remainingMs } = vote;
    if (holder !== null) return { kind: "token", fingerprint: holder, remainingMs };
    if (foreignType !== null) return { kind: "foreign", type: foreignType, remainingMs };
  }
  return { kind: "unknown", reason: describeVote(vote) };
}
