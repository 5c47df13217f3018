// The errors and evictions that keep occurring on the nodes. They are facts about a whole server.

import * as z from "zod";
import { formatDuration } from "../../helpers/duration";
import { escapeInvisible } from "../../logic/names/readable-key";

/** The most counters that are reported for one node. */
export const RISING_MAX = 6;

export const risingSchema = z
  .array(
    z
      .strictObject({
        node: z.string().describe("Node ID."),
        counter: z
          .string()
          .describe(
            "Name in INFO: `evicted_keys`, `rejected_connections`, `errorstat_` and an error's code, " +
              "or `total_error_replies` if the server has stopped counting errors by code.",
          ),
        count: z.number().int().positive().describe("The increase, without the console's own errors."),
        withinMs: z.number().int().nonnegative().describe("The recent period in which it rose (ms)."),
        evictionPolicy: z.string().optional().describe("With `evicted_keys`: the server's `maxmemory-policy`."),
      })
      .meta({ title: "RisingCounter" }),
  )
  .optional()
  .describe("Errors and evictions that keep occurring, on any key of the server; absent if none was seen.");

export type Rising = NonNullable<z.infer<typeof risingSchema>>;

export const RISING_SCOPE = "These figures are for the whole server, and may not concern this lock.";

interface LockKeys {
  readonly verdict: string;
  readonly status: string;
  readonly noExpiry: boolean;
  readonly looksLikeData?: boolean | undefined;
  readonly holderState?: { readonly renewal: string } | null | undefined;
  readonly nodes: readonly { readonly node: string; readonly reading: string }[];
}

const ERROR_PREFIX = "errorstat_";

/** The errors that can keep a client from writing a lock, and that no healthy client causes. */
const FAULT_CODES = ["CROSSSLOT", "OOM", "READONLY", "MISCONF", "NOREPLICAS", "CLUSTERDOWN", "WRONGPASS"] as const;
/** Healthy clients cause these too, mainly when they connect. */
const WRITE_ERROR_CODES = [...FAULT_CODES, "NOSCRIPT", "NOAUTH", "NOPERM"] as const;
export type WriteErrorCode = (typeof WRITE_ERROR_CODES)[number];

export const FAULT_COUNTERS: readonly string[] = FAULT_CODES.map((code) => ERROR_PREFIX + code);
const WRITE_ERROR_COUNTERS = WRITE_ERROR_CODES.map((code) => ERROR_PREFIX + code);

const ERROR_MEANINGS: ReadonlyMap<string, string> = new Map(
  Object.entries({
    OOM: "writes are refused because maxmemory is reached",
    NOSCRIPT: "a client calls a script that the server does not have, and must load it again",
    READONLY: "a client writes to a replica; one that counts replicas as voters gets only the primary's vote",
    TRYAGAIN:
      "a slot is migrating, and a command has keys on both sides; if that lasts, finish the migration with redis-cli --cluster fix",
    MOVED:
      "a client sends keys to the wrong member of a Redis Cluster; unless slots are moving, use one client for the whole Cluster",
    CROSSSLOT: "one command has keys from several hash slots",
    CLUSTERDOWN: "the Redis Cluster is down",
    NOPERM: "an ACL denies a command, key or channel; ACL LOG says which",
    NOAUTH: "a client sends commands without logging in",
    WRONGPASS: "a client logs in with a wrong password, or as an unknown or disabled user",
    WRONGTYPE: "a command does not fit the type of its key",
    MISCONF: "writes are refused because the server cannot save to disk",
    NOREPLICAS: "writes are refused because fewer replicas are in sync than min-replicas-to-write",
    MASTERDOWN: "a client uses a replica that has lost its primary",
    BUSY: "a long script blocks the server",
    LOADING: "the server is loading its data",
    EXECABORT: "a transaction is discarded because one of its commands was rejected",
    ERR: "often harmless, since healthy clients try optional commands on each new connection; otherwise an invalid command or a failing script",
  }),
);

/** A script's error has its first word as its code, which can be a key's name. This sums all unknown codes into one. */
export function hideUnknownCodes(rising: Rising): Rising {
  const unknown = rising.filter(
    ({ counter }) => counter.startsWith(ERROR_PREFIX) && !ERROR_MEANINGS.has(counter.slice(ERROR_PREFIX.length)),
  );
  if (unknown[0] === undefined) return rising;
  const count = unknown.reduce((sum, each) => sum + each.count, 0);
  const other = { ...unknown[0], counter: `${ERROR_PREFIX}Other`, count };
  return [...rising.filter((each) => !unknown.includes(each)), other];
}

/** The counters of all nodes. Several addresses of one server or Redis Cluster count once. */
export function listRising(nodes: readonly { runId: string | null; rising?: Rising | undefined }[]): Rising {
  const servers = Map.groupBy(nodes, (node) => node.runId ?? node);
  return [...servers.values()].flatMap((same) => same.find(({ rising }) => rising !== undefined)?.rising ?? []);
}

/** Whether an acquire, renewal or release may have failed: a node lacks the key, or it is late or keeps expiring. */
export function mayMissWrites({ verdict, status, holderState, nodes }: LockKeys): boolean {
  const isLate = holderState?.renewal === "late" || holderState?.renewal === "stopped";
  return isLate || status === "expiring" || verdict === "free" || nodes.some(({ reading }) => reading === "free");
}

/** Whether a key is due to expire, with no sign that its renewals succeed. */
export function isUnrenewed({ noExpiry, looksLikeData, holderState }: LockKeys): boolean {
  return !noExpiry && !looksLikeData && holderState?.renewal !== "renewing";
}

/** The counters that may explain a lock. On a node with its key, only errors that fail a renewal or release can. */
export function selectRising(rising: Rising, lock: LockKeys): Rising {
  const faults = isUnrenewed(lock) ? FAULT_COUNTERS : [];
  const besideKey = mayMissWrites(lock) ? WRITE_ERROR_COUNTERS : faults;
  const lacksKey = (node: string): boolean =>
    lock.verdict === "free" || lock.nodes.some((each) => each.node === node && each.reading === "free");
  return rising.filter(({ node, counter }) => lacksKey(node) || besideKey.includes(counter));
}

/** One label and text for each counter, summed over the nodes. They are sorted by name, so that lines stay in place. */
export function describeRising(rising: Rising, namesNodes: boolean): { label: string; text: string }[] {
  const sorted = rising.toSorted((a, b) => a.counter.localeCompare(b.counter, "en"));
  const groups = Map.groupBy(sorted, ({ counter, evictionPolicy }) => `${counter} ${evictionPolicy}`);
  return [...groups.values()].map((group) => {
    const count = group.reduce((sum, each) => sum + each.count, 0).toLocaleString("en-US");
    const seconds = Math.max(1, Math.round(Math.max(...group.map(({ withinMs }) => withinMs)) / 1000));
    const place = namesNodes ? ` on ${group.map(({ node }) => node).join(", ")}` : "";
    const [label, meaning] = explainCounter(group[0].counter, group[0].evictionPolicy);
    const figure = `${count} in ${formatDuration(1000 * seconds)}${place}`;
    return { label, text: meaning === undefined ? `${figure}.` : `${figure}: ${meaning}.` };
  });
}

export function explainCounter(counter: string, evictionPolicy?: string): [label: string, meaning: string | undefined] {
  if (counter === "rejected_connections")
    return ["Refused connections", "maxclients is reached, or protected mode turns a client away"];
  if (counter === "evicted_keys")
    return ["Evicted keys", `memory is full, and ${evictionPolicy ?? "the policy"} can evict a lock while it is held`];
  if (counter === "total_error_replies")
    return ["Errors", "counting by code is off, since the server saw over 128 codes; CONFIG RESETSTAT turns it on"];
  const code = counter.slice(ERROR_PREFIX.length);
  return [`${escapeInvisible(code)} errors`, ERROR_MEANINGS.get(code)];
}
