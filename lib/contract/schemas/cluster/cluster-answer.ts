import * as z from "zod";
import { identificationSchema } from "../holders/holder-connection";
import { epochMs, remainingMs } from "../numbers";
import { gapsSchema } from "./gaps";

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
export const nodeScanSchema = z.strictObject({
  node: z.string(),
  state: z.enum(["complete", "running", "unread"]),
  reason: z.string().nullable(),
  /** Kind of the problem in `reason`; left out when there is none, and while the node is being read. */
  problem: z.enum(READING_PROBLEMS).optional(),
  /** tracking: the node reports changed keys, at least those of known locks. polling: its keys are read repeatedly. */
  mode: z.enum(["tracking", "polling"]),
  /** Why it is not tracking, or not yet; null when it is. */
  modeReason: z.string().nullable(),
  /** Why only the prefixes of known locks are tracked; left out unless that is so. */
  narrowedReason: z.string().optional(),
  /** Keys of the node in the list. */
  keys: z.number().int().nonnegative(),
  /** Progress of the current pass, 0 to 1; null when there is none. */
  progress: z.number().min(0).max(1).nullable(),
  /** Keys read per second in the current or last pass, including pauses; null before the first. */
  keysPerSecond: z.number().nonnegative().nullable(),
  /** Greatest age of what the list shows of this node, milliseconds; null before the first complete pass. */
  ageMs: remainingMs.nullable(),
  /** Set while new locks may be missing because only a slow scan finds them: why, and how long ago the last complete pass began, or else the console. */
  discovery: z.strictObject({ reason: z.string(), passAgeMs: remainingMs }).optional(),
});

export const nodeSchema = z.strictObject({
  id: z.string(),
  address: z.string(),
  /** What its Sentinels call it, where these know the address; else null. */
  sentinelName: z.string().nullable().optional(),
  /** Logical database that is read. */
  database: z.number().int().nonnegative(),
  /** Arguments of redis-cli for TLS and the login. Never a password. */
  cliArguments: z.array(z.string()).optional(),
  /** slow: it replies late. down: it refuses connections, or did not reply within the time limit. */
  state: z.enum(["up", "slow", "loading", "down"]),
  /** The process of an embedded node; null for other masters. */
  process: z
    .strictObject({
      state: z.enum(["running", "stopped", "killed", "paused", "dead", "starting"]),
      pid: z.number().int().nullable(),
      /** Fault on the connection between console and node. */
      link: z.enum(["open", "slow", "partitioned"]),
    })
    .nullable(),
  quarantinedForMs: remainingMs,
  /** Why, in a few words; null when it is not quarantined. */
  quarantineReason: z.string().nullable(),
  /** Whether an undrain would have an effect. */
  undrainable: z.boolean(),
  condition: z.enum([
    "admitted",
    "quarantined",
    "drained",
    "config_mismatch",
    "unsafe",
    "clock",
    "degraded",
    "unreachable",
  ]),
  /** It can grant a lock now. */
  voting: z.boolean(),
  /** It is not `voting`, for a reason that only concerns this engine: quarantine, drain, guard requirements or the console's permissions. */
  openToOthers: z.boolean().optional(),
  /** The nodes are one server and its replicas, and another node stands for that server. */
  isCopy: z.boolean().optional(),
  /** host:port of its primary; left out unless it is a replica. */
  replicaOf: z.string().optional(),
  /** Only for a Redis Cluster. */
  shards: z
    .array(
      z.strictObject({
        address: z.string(),
        slots: z.number().int(),
        replicas: z.number().int(),
        keys: z.number().nullable(),
        problem: z.string().nullable(),
        /** It only refuses reads because another shard has failed. */
        isClusterDown: z.literal(true).optional(),
      }),
    )
    .optional(),
  role: z.string().nullable(),
  version: z.string().nullable(),
  runId: z.string().nullable(),
  uptimeMs: z.number().nonnegative().nullable(),
  roundTripMs: z.number().nonnegative().nullable(),
  /** Current time limit for a vote, milliseconds. It follows the measured round trip, unless REDLOCK_NODE_TIMEOUT_MS is set. */
  voteLimitMs: z.number().positive().optional(),
  clockOffsetMs: z.number().nullable(),
  persistence: z.string().nullable(),
  evictionPolicy: z.string().nullable(),
  keys: z.number().int().nonnegative().nullable(),
  /** Age of the last answer, milliseconds; null when there never was one. */
  lastAnswerMsAgo: remainingMs.nullable(),
  /** Problems, as sentences with the next step. */
  faults: z.array(z.string()),
  /** What cannot be known of it, as sentences: managed servers lack some commands. */
  notes: z.array(z.string()).optional(),
  identification: identificationSchema.optional(),
  mirror: nodeScanSchema.omit({ node: true }),
});

const readingReportSchema = z.strictObject({
  /** Every node was read. New locks can still be missing, which `gaps` includes. */
  complete: z.boolean(),
  /** How far the console lags behind the nodes that respond. It is about 0 while the console keeps up, and the age of the last scan on a polled node. */
  behindMs: z.number().int().nonnegative().optional(),
  problems: z.array(
    z.strictObject({
      /** Null for a problem that is not about one node. */
      node: z.string().nullable(),
      kind: z.enum([...READING_PROBLEMS, "internal_error"]),
      /** A sentence with the next step. */
      message: z.string(),
    }),
  ),
});

export const clusterSchema = z.strictObject({
  readAt: epochMs,
  n: z.number().int().positive(),
  quorum: z.number().int().positive(),
  up: z.number().int().nonnegative(),
  /** Nodes whose votes count now. */
  voting: z.number().int().nonnegative(),
  /** Voting nodes that may still fail before no lock can be acquired; negative: how many are missing already. */
  canLose: z.number().int(),
  embedded: z.boolean(),
  readOnly: z.boolean(),
  /** Present while the console's database cannot be read or written. */
  databaseOutage: z.strictObject({ message: z.string(), rulesLoaded: z.boolean() }).optional(),
  environment: z.string().nullable(),
  nodeTimeoutMs: z.number().positive(),
  /** Whether a node that may have forgotten votes is kept out, and for how long. */
  guard: z.strictObject({ mode: z.enum(["full", "connection", "off"]), quarantineMs: remainingMs }),
  demonstration: z.strictObject({
    available: z.boolean(),
    running: z.boolean(),
    clients: z.number().int().nonnegative(),
  }),
  nodes: z.array(nodeSchema),
  gaps: gapsSchema,
  /** Problems because of which locks may be missing in every list. */
  reading: readingReportSchema,
});

const clusterSummarySchema = clusterSchema.pick({ environment: true, n: true, quorum: true, voting: true }).extend({
  /** For `?cluster=`. */
  id: z.string(),
  label: z.string(),
});

export const clusterListSchema = z.strictObject({ clusters: z.array(clusterSummarySchema) });

export type ClusterSummary = z.infer<typeof clusterSummarySchema>;
export type ClusterNode = z.infer<typeof nodeSchema>;
export type Cluster = z.infer<typeof clusterSchema>;
export type ReadingReport = z.infer<typeof readingReportSchema>;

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

/** Why a missing quorum may be no outage: the nodes could be one working primary and its replicas. */
export function describeUnknownRoles(
  cluster: Pick<Cluster, "n" | "voting" | "nodes" | "embedded">,
): string | undefined {
  if (cluster.embedded || assessAvailability(cluster).canLose >= 0) return undefined;
  const unknown = cluster.nodes.filter(({ role, state }) => role === null && state === "down");
  const [primary, ...others] = cluster.nodes.filter((node) => !unknown.includes(node) && node.replicaOf === undefined);
  if (unknown.length === 0 || others.length > 0 || !(primary?.voting || primary?.openToOthers)) return undefined;
  const names = unknown.map(({ id }) => id).join(", ");
  return `Role unknown, not read since the console started: ${names}. If the nodes are independent masters, there is no quorum. If they are one primary (${primary.id}) and its replicas, clients can still acquire locks.`;
}
