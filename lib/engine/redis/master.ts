import type { Fault, Marker, NodeStatus } from "@/lib/engine/core";
import type { ServerRole } from "./health/facts";

export type BootstrapAnswer = { readonly kind: "done" } | Fault;

/** The state of a node after it was drained or undrained. A fault: nothing was done, or the node is quarantined. */
export type DrainAnswer = { readonly kind: "drained" } | { readonly kind: "admitted" } | Fault;

/** Figures of INFO that show what became of a server's keys. They count from the start of its process; null = not reported. */
export interface KeyCounters {
  readonly evictedKeys: number | null;
  /** Keys in the snapshot that it loaded last. */
  readonly loadedKeys: number | null;
  /** Calls of FLUSHALL, and in cluster mode of FLUSHDB too. */
  readonly flushes: number | null;
  /** Calls of the commands that release locks. */
  readonly deletes: number | null;
  readonly replicationOffset: number | null;
  /** After a promotion, the first offset that it did not get from the former primary. */
  readonly promotionOffset: number | null;
}

export interface ReplicaStatus {
  /** host:port, as the replica knows it; null without INFO. */
  readonly primary: string | null;
  readonly isLinked: boolean;
  /** The entry of `faults` that names the primary. */
  readonly message: string;
}

export interface ShardStatus {
  /** host:port of the primary. */
  readonly address: string;
  /** The last one that the primary reported. */
  readonly runId?: string | null;
  readonly replication?: Pick<MasterStatus, "replicationId" | "formerReplicationId" | "counters" | "uptimeMs">;
  /** Its lowest hash slot, which identifies the shard across a failover. */
  readonly firstSlot?: number | undefined;
  /** Whether a key is in its hash slots. */
  readonly covers?: (resource: string) => boolean;
  /** The number of its hash slots. */
  readonly slots: number;
  readonly replicas: number;
  readonly keys: number | null;
  /** Why it cannot be read; null when it can. */
  readonly problem: string | null;
  readonly refusesDeletions?: MasterStatus["refusesDeletions"];
  /** It only refuses reads because another shard has failed. */
  readonly isClusterDown?: true | undefined;
}

/** The last known state of a master. Reading it needs no I/O. */
export interface MasterStatus extends Omit<NodeStatus, "node"> {
  readonly state: "up" | "slow" | "loading" | "down";
  /** Its connections were closed, and no attempt to replace them has failed yet. The server may be healthy. */
  readonly isReconnecting?: boolean;
  /** It is `down` for every purpose, but responds to commands that are neither scripts nor writes. */
  readonly holdsBackScripts?: boolean;
  readonly quarantineReason: string | null;
  /** The marker of the guard mode auto, by the last probe. Its times are those of `performance.now()`. */
  readonly marker?: Marker | undefined;
  /** Whether `undrain` has an effect: the node is drained, or this process drained it before it restarted. */
  readonly isUndrainable: boolean;
  readonly role: ServerRole | null;
  /** The role in the server's own word, such as "slave", for display only. */
  readonly roleName?: string | null;
  readonly version: string | null;
  readonly runId: string | null;
  readonly uptimeMs: number | null;
  readonly roundTripMs: number | null;
  /** The node's clock minus that of this machine, milliseconds. */
  readonly clockOffsetMs: number | null;
  /** `none`, `rdb`, `aof everysec`, `aof always`, `aof no`. */
  readonly persistence: string | null;
  readonly evictionPolicy: string | null;
  readonly keys: number | null;
  /** How often the database was found to have lost its keys without a restart. */
  readonly flushes: number | null;
  /** Every restart and flush before this moment is counted in `runId` and `flushes`, monotonic milliseconds. */
  readonly completeUntil?: number;
  readonly counters?: Partial<KeyCounters> | undefined;
  /** Why it would grant no lock although it replies, in a few words; null when no reason is known. */
  readonly refusesGrants: string | null;
  /** Milliseconds since the last reply; null when there never was one. */
  readonly lastAnswerMsAgo: number | null;
  /** Why it is not known whether it would grant a lock, a sentence with the next step; null when that is known. */
  readonly unknown?: string | null;
  /** What cannot be known of the server, what follows and what to do. Not a problem by itself. */
  readonly notes?: readonly string[];
  /** Cluster mode is on: its keys may move to other servers. */
  readonly isCluster?: boolean;
  /** Only for a whole Redis Cluster as one node, whose `isCluster` is false and whose `runId` names the cluster. */
  readonly shards?: readonly ShardStatus[];
  /** With `shards`: the run IDs of the members that reply. */
  readonly memberRunIds?: readonly string[];
  /** With `shards`: redirections to a member last known as a replica. They show a failover before `shards` does. */
  readonly redirectsToReplicas?: number;
  /** `master_replid` of INFO: a master and its replicas have the same; null when it is not known. */
  readonly replicationId?: string | null;
  /** `master_replid2`: after a promotion, the ID of the former primary. */
  readonly formerReplicationId?: string | null;
  /** After a Sentinel failover: when it was announced, and until when the former master was seen to accept writes; monotonic. */
  readonly formerMaster?: { readonly replacedAt: number; readonly writableUntil: number } | undefined;
  /** How often some database was flushed, and no key showed whether it was the one in use. */
  readonly possibleFlushes?: number;
  readonly replica?: ReplicaStatus | null;
  /** host:port of its connected replicas, as it sees them. */
  readonly replicaAddresses?: readonly string[];
  /** The server refuses the writes of every client, or a refused login hides whether it does. */
  readonly refusesWrites?: boolean;
  /** The server, or its Sentinels, refuse the login of this process. Other clients may be unaffected. */
  readonly isLoginRefused?: boolean;
  /** Why the server refuses even a script that only deletes, with the next step. In a Redis Cluster, see `shards`. */
  readonly refusesDeletions?: string | undefined;
  /** Why a script cannot run DEL, although it may still overwrite a key. With the next step. */
  readonly refusesDel?: string | undefined;
  /** The cause and next step if the address is a Sentinel's, or Sentinel names a replica. No client can lock through it. */
  readonly wrongServer?: string | null;
  /** The endpoint closes the connection on commands without a key, as twemproxy does. */
  readonly isBehindProxy?: boolean;
}
