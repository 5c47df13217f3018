// What was read of the servers behind a node, as plain data. Times are monotonic milliseconds.

import type { KeyReading } from "../master";

/** A `slaveN` line of a primary's INFO. */
export interface AttachedReplica {
  readonly address: string;
  /** The primary has sent it a copy of the data. It may still be loading that. */
  readonly isOnline: boolean;
  /** The replication offset that it has acknowledged. */
  readonly offset: number | null;
  /** The age of its last acknowledgement. */
  readonly lagMs: number | null;
}

/** What a replica says about itself. */
export interface ReplicaLink {
  readonly primary: string;
  readonly state: "up" | "copying" | "down";
  readonly downMs: number | null;
  readonly isWritable: boolean;
  /** Its priority is 0. */
  readonly isNeverPromoted: boolean;
}

/** One reply to INFO. Null stands for a figure that the server does not tell. */
export interface ServerInfo {
  readonly sentAt: number;
  readonly receivedAt: number;
  readonly role: "primary" | "replica" | null;
  readonly runId: string | null;
  readonly uptimeMs: number | null;
  readonly replicationId: string | null;
  readonly formerReplicationId: string | null;
  readonly offset: number | null;
  /** Null if the server hides its replicas. */
  readonly replicas: readonly AttachedReplica[] | null;
  readonly link: ReplicaLink | null;
  readonly readOnlyErrors: number;
}

/** What the Sentinels or a Redis Cluster say about a server. */
export interface Listing {
  readonly hasFailed: boolean;
  /** For how long it has failed, at least. */
  readonly downMs: number;
  readonly isNeverPromoted: boolean;
}

export interface ServerReading {
  readonly address: string;
  /** Null if it is not being read. */
  readonly info: ServerInfo | null;
  /** Why `info` is null. */
  readonly problem: string | null;
  /** Its host refuses connections to its port, so it serves no client. */
  readonly isStopped?: boolean;
  readonly listing?: Listing | undefined;
  /** Its READONLY errors, if they are rising. */
  readonly refusedWrites?: { readonly count: number; readonly withinMs: number } | undefined;
}

export interface OffsetSample {
  /** The primary had reached the offset by this time. */
  readonly at: number;
  readonly offset: number;
}

export interface Failover {
  readonly at: number;
  /** The address of the former primary; null if the new one has the same. */
  readonly from: string | null;
  /** Its run ID, or null if it hid that. Absent unless this process has read the primary at `from`. */
  readonly fromRunId?: string | null;
}

/** What this process remembers of a primary. */
export interface PrimaryPast {
  /** Oldest first. */
  readonly offsets: readonly OffsetSample[];
  /** When each replica was last seen online, by its address. */
  readonly onlineAt: ReadonlyMap<string, number>;
  readonly failover: Failover | null;
}

/** One Sentinel's account of the primary. */
export interface SentinelView {
  readonly configEpoch: number;
  /** The number of Sentinels that must agree that the primary is down. */
  readonly quorum?: number | undefined;
  /** How many Sentinels it knows, and how many of those it reaches. Both include itself. Absent if it does not tell. */
  readonly peers?: { readonly known: number; readonly reached: number } | undefined;
  /** When it began to know this server as the primary: its `role-reported-time`. */
  readonly roleSince: number;
  readonly startedAt: number | null;
}

/** A primary and the servers that belong to it: a whole node, or one shard of a Redis Cluster. */
export interface GroupReading extends PrimaryPast {
  readonly primary: ServerReading;
  /** The servers that the Sentinels, the Cluster or the configuration name. */
  readonly others: readonly ServerReading[];
  readonly sentinels?: readonly SentinelView[] | undefined;
  readonly shard?: { readonly slots: string; covers(resource: string): boolean } | undefined;
}

/** The servers behind one node. Only the primary votes, and no other is written to, scanned, tracked or traced. */
export interface Replication {
  /** The latest readings. It needs no I/O. */
  list(): readonly GroupReading[];
  /**
   * Brings the readings up to date within a second, and keeps them so from then on.
   *
   * @param needsErrors also waits for a second reading, if that is needed to tell whether READONLY errors are rising
   * @param isUrgent reads now, however recent the last readings are
   */
  refresh(needsErrors?: boolean, isUrgent?: boolean): Promise<void>;
  /** Reads one key on a server that Sentinels list; null if that is not possible or allowed. */
  readKey(address: string, resource: string): Promise<KeyOnServer | null>;
}

export interface KeyOnServer {
  readonly key: KeyReading;
  /** A replication offset that the server had reached before the reading. */
  readonly offset: number | null;
}
