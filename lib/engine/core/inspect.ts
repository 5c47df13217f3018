import type { Engine } from "./engine";
import { describeVote } from "./errors";
import { extendOnce } from "./extension";
import type { HolderClient } from "./identity";
import type { Settings } from "./options";
import type { Ballot, ExtendVote } from "./ports";
import { asFingerprint } from "./units";
import { type NodeReading, verdictOf } from "./verdict";

/** Never applied to a key. It only determines the request's timeout. */
const PROBE_TTL_MS = 10_000;

const HOLDER_TIMEOUT_MS = 1000;

/** The holder of a lock, as found by `inspect()`. */
export interface LockHolder {
  /**
   * The first 8 hexadecimal digits of the SHA-256 of the lock's token, which identify the token without revealing it.
   * The console shows the same value.
   */
  readonly fingerprint: string;
  /**
   * The holder's process. Absent if the holder uses another library, if it or the caller has `identify: false`, or if
   * its record cannot be read.
   */
  readonly client?: HolderClient;
}

/**
 * The result of `inspect()`: a snapshot of one resource. It may be outdated on arrival, so it never replaces an
 * acquire. Its `verdict` is one of:
 * - `held`: a majority of the nodes has the same token. `remainingMs` is the validity left, in milliseconds, or null if
 *   the keys never expire.
 * - `free`: a quorum of voting nodes has no key.
 * - `blocked`: no token has a majority, but existing keys prevent a quorum.
 * - `unknown`: too few nodes responded or may vote.
 */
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
export async function probeResource(
  engine: Engine,
  resource: string,
  settings: Settings,
): Promise<readonly Ballot<ExtendVote>[]> {
  const key = { resources: [resource], token: engine.random.token() };
  const ttlMs = Math.min(PROBE_TTL_MS, settings.maxTtlMs);
  const outcome = await extendOnce(engine, { key, holding: null, ttlMs, settings });
  return outcome.settled();
}

export async function inspectResource(engine: Engine, resource: string, settings: Settings): Promise<Inspection> {
  const { clock, nodes, quorum } = engine;
  const startedAt = clock.now();
  const ballots = await probeResource(engine, resource, settings);

  const { kind, fingerprint, heldForAtLeastMs } = verdictOf(ballots.map(toReading));
  if ((kind === "held" || kind === "at_risk") && fingerprint !== null) {
    const client = await findClient(engine, resource, fingerprint);
    const deductedMs = clock.now() - startedAt + 2 * settings.clockErrorMs;
    const remainingMs = heldForAtLeastMs === null ? null : Math.max(0, Math.floor(heldForAtLeastMs - deductedMs));
    return { verdict: "held", remainingMs, holder: client === null ? { fingerprint } : { fingerprint, client } };
  }
  const count = (wanted: ExtendVote["kind"]): number => ballots.filter(({ vote }) => vote.kind === wanted).length;
  if (count("missing") >= quorum) return { verdict: "free", remainingMs: 0, holder: null };
  const isBlocked = kind !== "possibly_held" && count("refused") > nodes.length - quorum;
  return { verdict: isBlocked ? "blocked" : "unknown", remainingMs: null, holder: null };
}

/** Looks up the holder's process; null on failure or timeout, since the verdict does not depend on it. */
function findClient(
  { identity, lockNodes, clock }: Engine,
  resource: string,
  fingerprint: string,
): Promise<HolderClient | null> {
  if (identity === undefined) return Promise.resolve(null);
  return new Promise((resolve) => {
    const giveUp = (): void => resolve(null);
    const cancelTimer = clock.schedule(HOLDER_TIMEOUT_MS, giveUp, true);
    void identity.findHolder(resource, asFingerprint(fingerprint), lockNodes).then(resolve, giveUp).then(cancelTimer);
  });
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
