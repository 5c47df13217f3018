import * as z from "zod";
import { identificationSchema } from "../holders/holder-connection";
import { epochMs, remainingMs } from "../numbers";
import { gapsSchema } from "./gaps";
import { risingSchema } from "./rising";
import { serverGroupSchema } from "./servers";

// The answer of `GET /cluster`. The rules in answers.ts apply here as well.

/** Why a part of the keys could not be read. */
const READING_PROBLEMS = [
  "forbidden",
  "disabled_command",
  "other_database",
  "unreachable",
  "pattern",
  "limit",
] as const;

/** How the keys of one node are read. */
export const nodeScanSchema = z
  .strictObject({
    node: z.string(),
    state: z
      .enum(["complete", "running", "unread"])
      .meta({ title: "ScanState" })
      .describe("Whether the node's keys have all been read, are being read, or could not be read."),
    reason: z.string().nullable().describe("Why the scan is incomplete; null if there is nothing to report."),
    problem: z
      .enum(READING_PROBLEMS)
      .meta({ title: "ScanProblem" })
      .optional()
      .describe("Kind of the problem in `reason`; absent when there is none, and while the node is being read."),
    mode: z
      .enum(["tracking", "polling"])
      .meta({ title: "ScanMode" })
      .describe(
        "`tracking`: the node reports changed keys, at least those of known locks. " +
          "`polling`: its keys are read repeatedly.",
      ),
    modeReason: z.string().nullable().describe("Why the node is not tracked, or not yet; null if it is."),
    narrowedReason: z
      .string()
      .optional()
      .describe("Why only the prefixes of known locks are tracked; absent unless that is so."),
    keys: z.number().int().nonnegative().describe("Number of the node's keys in the lock list."),
    progress: z
      .number()
      .min(0)
      .max(1)
      .nullable()
      .describe("Progress of the current pass, 0 to 1; null when there is none."),
    keysPerSecond: z
      .number()
      .nonnegative()
      .nullable()
      .describe("Keys read per second in the current or last pass, including pauses; null before the first."),
    ageMs: remainingMs
      .nullable()
      .describe("Greatest age of what the list shows of this node (ms); null before the first complete pass."),
    discovery: z
      .strictObject({
        reason: z.string().describe("Why only a slow scan finds new locks."),
        passAgeMs: remainingMs.describe(
          "Time since the last complete pass began, or else since the console started (ms).",
        ),
      })
      .meta({ title: "SlowDiscovery" })
      .optional()
      .describe("Present while new locks may be missing, because only a slow scan finds them."),
  })
  .meta({ title: "NodeScan" });

export const nodeSchema = z
  .strictObject({
    id: z.string().describe("Node ID."),
    address: z.string().describe("Address of the server."),
    sentinelName: z
      .string()
      .nullable()
      .optional()
      .describe("Master name in Sentinel; null if the node is not found through Sentinel."),
    database: z.number().int().nonnegative().describe("Logical database that is read."),
    cliArguments: z
      .array(z.string())
      .optional()
      .describe("Arguments of redis-cli for TLS and the login, without a password; absent for viewers."),
    state: z
      .enum(["up", "slow", "loading", "down"])
      .describe(
        "Whether the node responds. `slow`: it replies late, or not to scripts, as when its writes are paused. " +
          "`down`: it refuses connections, or did not reply within the time limit.",
      ),
    process: z
      .strictObject({
        state: z
          .enum(["running", "stopped", "killed", "paused", "dead", "starting"])
          .describe("State of the server process."),
        pid: z.number().int().nullable().describe("Process ID; null without a process."),
        link: z.enum(["open", "slow", "partitioned"]).describe("Fault on the connection between console and node."),
      })
      .nullable()
      .describe("The process of an embedded node; null for other masters."),
    quarantinedForMs: remainingMs.describe(
      "Time left in quarantine, during which the node does not vote (ms); 0 if none.",
    ),
    quarantineReason: z.string().nullable().describe("Why the node is quarantined; null if it is not."),
    recentLoss: z
      .strictObject({
        cause: z.string().describe("`started`, `missing`, `emptied`, `restarted`, `evicted` or `replica`."),
        reason: z.string().describe("The cause, for display."),
        agoMs: remainingMs.describe("Time since an engine client found the loss (ms)."),
        quarantinedForMs: remainingMs.describe(
          "How long new locks of engine clients still wait at most, up to 30s (ms); 0 if they do not wait.",
        ),
        isEmptied: z.boolean().describe("An engine client saw it restart without its data."),
      })
      .meta({ title: "RecentLoss" })
      .optional()
      .describe(
        "Present for a minute after an engine client found that the node may have lost keys. It concerns only engine " +
          "clients in the guard mode `auto` without a key prefix, so the node stays `voting`.",
      ),
    undrainable: z.boolean().describe("Whether an undrain would have an effect."),
    condition: z
      .enum(["admitted", "quarantined", "drained", "config_mismatch", "unsafe", "clock", "degraded", "unreachable"])
      .describe("The node's fitness to vote, in one word. `admitted` is normal."),
    voting: z.boolean().describe("The node can grant a lock now."),
    isLoginRefused: z.literal(true).optional().describe("The console cannot log in. Applications may be unaffected."),
    openToOthers: z
      .boolean()
      .optional()
      .describe(
        "The node is not `voting`, but other libraries can use it: the reason is quarantine, a drain, " +
          "guard requirements or the console's permissions.",
      ),
    isCopy: z
      .boolean()
      .optional()
      .describe("The nodes are one server and its replicas, and another node stands for that server."),
    replicaOf: z
      .string()
      .optional()
      .describe("`host:port` of the node's primary; absent unless the node is a replica."),
    shards: z
      .array(
        z.strictObject({
          address: z.string().describe("Address of the shard's primary."),
          slots: z.number().int().describe("Number of hash slots."),
          replicas: z.number().int().describe("Number of replicas."),
          keys: z.number().nullable().describe("Number of keys; null if unknown."),
          problem: z.string().nullable().describe("What is wrong with the shard; null if nothing is."),
          isClusterDown: z
            .literal(true)
            .optional()
            .describe("The shard refuses reads only because another shard has failed."),
        }),
      )
      .optional()
      .describe("Shards of a Redis Cluster; absent for other nodes."),
    servers: z
      .array(serverGroupSchema)
      .optional()
      .describe(
        "The primary and its replicas, and in a Redis Cluster one such group for each shard. " +
          "Absent for a single server without replicas.",
      ),
    role: z.string().nullable().describe("Replication role; null if unknown."),
    version: z.string().nullable().describe("Server version; null if unknown."),
    runId: z.string().nullable().describe("The server's run ID, which changes with each restart; null if unknown."),
    uptimeMs: z.number().nonnegative().nullable().describe("Time since the server started (ms); null if unknown."),
    roundTripMs: z.number().nonnegative().nullable(),
    voteLimitMs: z
      .number()
      .positive()
      .optional()
      .describe(
        "Current time limit for a vote (ms). " +
          "It follows the measured round trip, unless REDLOCK_NODE_TIMEOUT_MS is set.",
      ),
    clockOffsetMs: z.number().nullable().describe("The node's clock minus the console's (ms); null if unknown."),
    persistence: z
      .string()
      .nullable()
      .describe("`none`, `rdb`, `aof everysec`, `aof always` or `aof no`; null if unknown."),
    evictionPolicy: z.string().nullable().describe("The server's `maxmemory-policy`; null if unknown."),
    keys: z
      .number()
      .int()
      .nonnegative()
      .nullable()
      .describe("Number of keys in the database, locks or not; null if unknown."),
    lastAnswerMsAgo: remainingMs
      .nullable()
      .describe(
        "Age of the last answer (ms); null when there never was one. Of a Redis Cluster that is down: time since a shard could be read.",
      ),
    faults: z.array(z.string()).describe("Problems, as sentences with the next step."),
    notes: z
      .array(z.string())
      .optional()
      .describe("What cannot be known about the node, since managed servers lack some commands."),
    rising: risingSchema,
    isRisingPending: z.literal(true).optional().describe("`rising` may be incomplete until the node's next check."),
    identification: identificationSchema.optional().describe("State of holder identification on the node."),
    mirror: nodeScanSchema.omit({ node: true }).describe("How the console reads the node's keys."),
  })
  .meta({ title: "Node" });

const readingReportSchema = z.strictObject({
  complete: z.boolean().describe("Every node was read. New locks can still be missing, which `gaps` includes."),
  behindMs: z
    .number()
    .int()
    .nonnegative()
    .optional()
    .describe(
      "How far the lists lag behind the nodes that respond (ms). " +
        "It is about 0 while the console keeps up, and the age of the last scan on a polled node.",
    ),
  problems: z
    .array(
      z.strictObject({
        node: z.string().nullable().describe("Node ID; null if the problem is not about one node."),
        kind: z.enum([...READING_PROBLEMS, "internal_error"]).describe("Type of problem."),
        message: z.string().describe("The problem and the next step."),
      }),
    )
    .describe("Why some keys could not be read."),
});

export const clusterSchema = z
  .strictObject({
    readAt: epochMs,
    n: z.number().int().positive(),
    quorum: z.number().int().positive(),
    up: z.number().int().nonnegative().describe("Number of nodes that respond, including slow ones."),
    voting: z.number().int().nonnegative().describe("Number of nodes whose votes count now."),
    canLose: z
      .number()
      .int()
      .describe("Number of voting nodes that can fail without losing the quorum; if negative, how many are missing."),
    embedded: z.boolean().describe("The console runs these nodes itself."),
    readOnly: z.boolean(),
    showsValues: z.literal(true).optional().describe("Present if admins may read the values of keys."),
    largeAuditLog: z
      .strictObject({ message: z.string().describe("Its size, and what to do, for display.") })
      .optional()
      .describe("Present while the audit log alone exceeds the database's default size limit, which does not trim it."),
    databaseOutage: z
      .strictObject({
        message: z.string(),
        rulesLoaded: z.boolean().describe("The rules were loaded, so the last known ones apply."),
      })
      .optional()
      .describe("Present while the console's database cannot be read or written."),
    environment: z.string().nullable().describe("Configured environment label; null if none."),
    nodeTimeoutMs: z.number().positive().describe("Longest time limit for a vote among the nodes (ms)."),
    guard: z
      .strictObject({
        mode: z
          .enum(["auto", "full", "connection", "off"])
          .describe("Mode of the guard for the locks that the console acquires, see REDLOCK_GUARD."),
        quarantineMs: remainingMs.describe("Length of a quarantine (ms); 0 in the modes `auto` and `off`."),
      })
      .describe("The restart guard, which quarantines a node that may have lost its keys."),
    demonstration: z
      .strictObject({
        available: z.boolean().describe("This cluster can run demonstration clients."),
        running: z.boolean().describe("The demonstration is running."),
        clients: z.number().int().nonnegative().describe("Number of demonstration clients."),
      })
      .meta({ title: "Demonstration" })
      .describe("State of the demonstration clients."),
    nodes: z.array(nodeSchema).describe("All configured nodes."),
    gaps: gapsSchema,
    reading: readingReportSchema.describe("How completely and how promptly the nodes are read."),
  })
  .meta({ title: "Cluster" });

const clusterSummarySchema = clusterSchema
  .pick({ environment: true, n: true, quorum: true, voting: true })
  .extend({
    id: z.string().describe("Cluster ID, for the `cluster` query parameter."),
    label: z.string().describe("Display name of the cluster."),
  })
  .meta({ title: "ClusterSummary" });

export const clusterListSchema = z
  .strictObject({ clusters: z.array(clusterSummarySchema).describe("The clusters that the caller may use.") })
  .meta({ title: "ClusterList" });

export type ClusterSummary = z.infer<typeof clusterSummarySchema>;
export type ClusterNode = z.infer<typeof nodeSchema>;
export type Cluster = z.infer<typeof clusterSchema>;
export type ReadingReport = z.infer<typeof readingReportSchema>;

/** Whether requests for a node's keys get no reply: it is down, or it responds but holds back scripts. */
export function isUnanswered({ state, voting, mirror }: ClusterNode): boolean {
  return state === "down" || (state === "slow" && !voting && mirror.problem === "unreachable");
}

/** The nodes as any lock client can use them. Outages are judged by this; `voting` and `canLose` of a cluster describe only this engine. */
export function assessAvailability(cluster: Pick<Cluster, "n" | "voting" | "nodes">): {
  readonly n: number;
  readonly quorum: number;
  readonly available: number;
  readonly canLose: number;
} {
  const n = cluster.n - cluster.nodes.filter(({ isCopy }) => isCopy).length;
  const quorum = Math.floor(n / 2) + 1;
  const available = cluster.voting + cluster.nodes.filter(({ openToOthers }) => openToOthers).length;
  return { n, quorum, available, canLose: available - quorum };
}

/** Whether applications can lock on a node. If the console has the full restart guard, they use it too, and need the node's vote. */
export function servesApplications(node: ClusterNode, { guard }: Pick<Cluster, "guard">): boolean {
  const isFull = guard.mode === "full" || guard.mode === "connection";
  return node.voting || (!isFull && node.openToOthers === true && node.replicaOf === undefined);
}

/** How long new locks of engine clients wait at most, and the nodes with a recent loss; undefined without a wait. */
export function findGuardWait(
  cluster: Pick<Cluster, "nodes">,
): { readonly remainingMs: number; readonly nodes: readonly ClusterNode[] } | undefined {
  const nodes = cluster.nodes.filter(({ recentLoss }) => recentLoss?.quarantinedForMs);
  const remainingMs = nodes[0]?.recentLoss?.quarantinedForMs;
  return remainingMs === undefined ? undefined : { remainingMs, nodes };
}

const LOSS_VERBS: Readonly<Record<string, string>> = {
  started: "started without data",
  missing: "had no marker, as after a flush",
  emptied: "restarted without data",
  restarted: "restarted or failed over",
  replica: "failed over",
  evicted: "evicted keys",
};

/** Names each recent loss once, as in "Nodes a, b restarted without data."; empty without one. */
export function describeRecentLosses({ nodes, n }: Pick<Cluster, "nodes" | "n">): string {
  const losses = nodes.flatMap(({ id, recentLoss }) => (recentLoss ? { id, cause: recentLoss.cause } : []));
  return Array.from(
    Map.groupBy(losses, ({ cause }) => LOSS_VERBS[cause] ?? "may have lost keys"),
    ([verb, group]) => {
      const names = `${group.length === 1 ? "Node" : "Nodes"} ${group.map(({ id }) => id).join(", ")}`;
      return `${n === 1 ? "The node" : names} ${verb}.`;
    },
  ).join(" ");
}

export const GUARD_WAIT = "New locks of engine clients wait for up to";

/** What is known about other clients while the console cannot acquire, although enough nodes are available. */
export function describeOtherClients({ nodes }: Cluster, otherwise = "Other clients may still acquire locks."): string {
  if (nodes.some(({ replicaOf }) => replicaOf !== undefined))
    return "Applications must acquire locks only on the primary, not on its replicas.";
  if (nodes.some(({ isCopy, shards }) => isCopy && shards !== undefined))
    return "The members of a Redis Cluster give a client only one vote: applications must use one client for the whole Cluster.";
  if (nodes.some(({ isCopy }) => isCopy)) return "Several addresses of one server give a client only one vote.";
  return otherwise;
}

/** Whether the quorum is missing only because nodes refuse the console's login. */
export function isLockedOut(cluster: Cluster): boolean {
  const { canLose } = assessAvailability(cluster);
  return canLose < 0 && cluster.nodes.filter((node) => node.isLoginRefused && !node.isCopy).length >= -canLose;
}

/** Why a missing quorum may be no outage: a refused login, a server that was never found, or nodes that could be replicas. */
export function describeOutageDoubt(cluster: Cluster): string | undefined {
  if (isLockedOut(cluster)) return "The console cannot log in, and does not know whether applications can lock.";
  const { canLose } = assessAvailability(cluster);
  if (cluster.embedded || canLose >= 0) return undefined;
  // Until its Sentinels agree on a master, a node has their name for it as its address.
  if (cluster.nodes.filter(({ address, sentinelName }) => address === sentinelName).length >= -canLose)
    return "The console cannot find a master through Sentinel, and does not know whether applications can lock.";
  const unknown = cluster.nodes.filter(({ role, state }) => role === null && state === "down");
  const [primary, ...others] = cluster.nodes.filter((node) => !unknown.includes(node) && node.replicaOf === undefined);
  if (unknown.length === 0 || others.length > 0 || !(primary?.voting || primary?.openToOthers)) return undefined;
  const names = unknown.map(({ id }) => id).join(", ");
  return `Role unknown, not read since the console started: ${names}. If the nodes are independent masters, there is no quorum. If they are one primary (${primary.id}) and its replicas, clients that use only the primary may still acquire locks.`;
}
