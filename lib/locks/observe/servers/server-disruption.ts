import type { ServerEvent } from "@/lib/contract";

/**
 * An occurrence on one node that may have removed keys: a restart, failover, flush, eviction, clock jump or gap in
 * tracking. Times are monotonic milliseconds.
 */
export interface ServerDisruption {
  /**
   * `gap`: tracking broke off, and no restart or failover is known to explain it. `clock`: the server's clock jumped
   * forward.
   */
  readonly kind: ServerEvent["kind"] | "gap" | "clock";
  readonly node: string;
  /** The disruption happened between `from` and `to`. */
  readonly from: number;
  readonly to: number;
  /** The ID of its server event. Null for a gap, a jump of the clock, and a flush that may have been of another database. */
  readonly event: string | null;
  /** No key has survived it. */
  readonly isTotal?: boolean;
  /** Keys that were written before this time may have survived. Infinity if any key may have, as after a gap. */
  readonly keptUntil: number;
  /**
   * The mirrored keys that had an unread change when tracking was interrupted, with the time of each one's last report.
   * Only those may have been released just before the disruption. Null if there was no tracking to interrupt, as on a
   * polled node: any key may then have been released.
   */
  readonly unread: ReadonlyMap<string, number> | null;
  /** The tracked prefixes, if tracking was narrowed to them. */
  readonly prefixes?: readonly string[] | undefined;
  /** In a Redis Cluster: whether a key is on the shard concerned. */
  readonly covers?: ((resource: string) => boolean) | undefined;
  /** For `clock`: how far the server's clock jumped. */
  readonly stepMs?: number;
}
