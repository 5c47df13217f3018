/** For reconnecting, and for a busy machine. */
const MARGIN_MS = 5000;

/** How long a free lock may be refused once its nodes are up: the default guard waits for one TTL, from 2s to 30s. */
export function outageLimitMs(ttlMs: number): number {
  return Math.min(Math.max(ttlMs, 2000), 30_000) + MARGIN_MS;
}
