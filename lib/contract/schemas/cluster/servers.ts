// The servers behind a node: a primary and its replicas, and in a Redis Cluster one such group for each shard.

import * as z from "zod";
import { count, epochMs, remainingMs } from "../numbers";

const serverSchema = z
  .strictObject({
    address: z.string().describe("Address of the server."),
    role: z
      .enum(["primary", "replica", "former_primary", "second_primary", "unrelated"])
      .meta({ title: "ServerRole" })
      .describe(
        "`former_primary` and `second_primary` accept writes beside the primary, or with a `problem`, did when last read. " +
          "`unrelated`: it is listed, but does not have the primary's data.",
      ),
    sync: z
      .enum(["in_sync", "linked", "behind", "copying", "unlinked", "failed"])
      .meta({ title: "ReplicaSync" })
      .optional()
      .describe(
        "For a replica, unless that is unknown. `in_sync`: it has acknowledged what the primary had written " +
          "two seconds earlier. `linked`: it responds to the primary, but offsets could not be compared.",
      ),
    lagMs: remainingMs
      .optional()
      .describe("For how long a replica has been behind, unlinked or failed, at least (ms)."),
    uptimeMs: z.number().nonnegative().optional().describe("Time since the server started (ms); absent if unknown."),
    problem: z.string().optional().describe("Why the console could not read the server."),
    isNeverPromoted: z.literal(true).optional().describe("The replica's settings exclude it from a failover."),
    isWritable: z.literal(true).optional().describe("The replica accepts writes."),
    refusedWrites: z
      .strictObject({
        count: z.number().int().positive().describe("Number of READONLY errors."),
        withinMs: z.number().int().nonnegative().describe("The recent period in which they occurred (ms)."),
      })
      .optional()
      .describe("Present while clients send writes to this replica."),
    key: z
      .strictObject({
        value: z
          .enum(["same", "other", "none"])
          .describe("Its value, compared with the primary's; `none` without a key."),
        remainingMs: remainingMs.nullable().describe("TTL left (ms); null without a key or a TTL."),
      })
      .optional()
      .describe("In a lock's answer: the lock's key on this server, where that was read."),
  })
  .meta({ title: "Server" });

export const serverFindingSchema = z
  .strictObject({
    kind: z
      .enum([
        "two_primaries",
        "no_failover",
        "writable_replica",
        "refused_writes",
        "few_sentinels",
        "no_replica",
        "failover",
        "empty_start",
      ])
      .meta({ title: "ServerFindingKind" })
      .describe("What was found."),
    severity: z
      .enum(["critical", "warning"])
      .optional()
      .describe("Present if it is an issue, or in a lock's answer if that lock may have two holders now."),
    since: epochMs.optional().describe("When it happened, or the time since which it has lasted (Unix time in ms)."),
    headline: z.string().describe("The fact, without its time and without a full stop."),
    effect: z.string().describe("What it means for locks."),
    nextStep: z.string().describe("What to do."),
  })
  .meta({ title: "ServerFinding" });

export const serverGroupSchema = z
  .strictObject({
    slots: z.string().optional().describe("Hash slots of a shard, such as `0–5460`; empty if it has none."),
    servers: z.array(serverSchema).describe("The primary, and then the others."),
    sentinels: z
      .strictObject({
        reached: count.describe("Sentinels that the best connected one reaches, including itself."),
        known: count.describe("Sentinels that it knows."),
        needed: count.describe("Sentinels that a failover needs: the larger of their quorum and a majority."),
      })
      .optional()
      .describe("Present if the Sentinels list each other."),
    failover: z
      .strictObject({
        at: epochMs.describe("When the console noticed it, or the Sentinels date it (Unix time in ms)."),
        from: z.string().optional().describe("Address of the former primary, if known."),
        isRecorded: z.literal(true).optional().describe("It is known from the history, and preceded this console."),
        isFromSentinels: z
          .literal(true)
          .optional()
          .describe("The console did not see it, and relies on the Sentinels."),
      })
      .optional()
      .describe("The last failover that is known."),
    hasFormerId: z
      .literal(true)
      .optional()
      .describe("The primary has continued the replication of another process, after a failover or a restart."),
    findings: z.array(serverFindingSchema).describe("What is wrong with these servers, worst first."),
  })
  .meta({ title: "ServerGroup" });

export const lockServersSchema = z
  .strictObject({
    groups: z
      .array(serverGroupSchema.pick({ servers: true }).extend({ node: z.string().describe("Node ID.") }))
      .describe("The servers that would have the key, for each node that has more than one."),
    findings: z.array(serverFindingSchema).describe("What the servers' state means for this lock, worst first."),
  })
  .meta({ title: "LockServers" });

export type Server = z.infer<typeof serverSchema>;
export type ServerFinding = z.infer<typeof serverFindingSchema>;
export type ServerGroup = z.infer<typeof serverGroupSchema>;
export type LockServers = z.infer<typeof lockServersSchema>;

/** Whether a replica is up to date, as far as that can be told. */
export function isKeepingUp({ sync }: Pick<Server, "sync">): boolean {
  return sync === "in_sync" || sync === "linked";
}

/** Whether a server accepts writes beside the primary. */
export function isOtherPrimary({ role }: Pick<Server, "role">): boolean {
  return role === "former_primary" || role === "second_primary";
}
