import type { ServerEvent } from "@/lib/contract";

/** Something on one node that may have taken keys away. Times are monotonic milliseconds. */
export interface Upset {
  /** `gap`: changes were not reported, for an unknown reason. `clock`: the server's clock jumped forward. */
  readonly kind: ServerEvent["kind"] | "gap" | "clock";
  readonly node: string;
  /** It happened between these two. */
  readonly from: number;
  readonly to: number;
  /** The ID of its server event. Null for a gap, a jump of the clock, and a flush that may have been of another database. */
  readonly event: string | null;
  /** No key has survived it. */
  readonly isTotal?: boolean;
  /** Keys that were written before this time may have survived. */
  readonly keptUntil: number;
  /** See `Interruption`. Null on a polled node, where any key may have been released just before. */
  readonly unread: ReadonlyMap<string, number> | null;
  readonly prefixes?: readonly string[] | undefined;
  /** In a Redis Cluster: whether a key is on the shard concerned. */
  readonly covers?: ((resource: string) => boolean) | undefined;
  readonly stepMs?: number;
}
