import * as z from "zod";
import { type AuditEntry, type Hold, type HoldRecord, STILL_BLOCKED_KINDS } from "@/lib/contract";

/** What a force-expire knew of one node's key. Times are Unix milliseconds. */
const recordSchema = z.object({
  node: z.string(),
  kind: z.enum(["shown", "spared", "unread"]),
  /** On the clock of the key's server; -1 without a TTL. For an unread node, it comes from an earlier reading. */
  expiresAt: z.number().optional(),
  errorMs: z.number().optional(),
  /** For a missed node: the time on the console's clock after which a write is not known to be this hold's. */
  at: z.number().optional(),
});
export type StoredRecord = z.infer<typeof recordSchema>;

/** What the audit log says of an action on one token. */
const detailsSchema = z
  .object({
    fingerprint: z.string().nullable().catch(null),
    /** The fingerprint of the marker that a revoke wrote. */
    replacement: z.string().nullable().catch(null),
    nodes: z.array(z.object({ node: z.string(), result: z.string(), isKept: z.boolean().optional() })).catch([]),
    /**
     * When the token would have expired; null without a TTL. Missing if the value is a constant such as `1`, or if the
     * key may be data.
     */
    tokenExpiresAt: z.number().nullable().optional().catch(undefined),
    /** The same where `tokenExpiresAt` is missing. */
    keyExpiresAt: z.number().nullable().optional().catch(undefined),
    /** The expiry times of the keys that a force-expire was aimed at; null for no TTL. Older entries have only the longest. */
    expiries: z.array(z.number().nullable()).optional().catch(undefined),
    records: z.array(recordSchema).optional().catch(undefined),
    oldKeysOnly: z.boolean().optional().catch(undefined),
    client: z.unknown().optional(),
    stillBlocked: z
      .object({ kinds: z.array(z.enum(STILL_BLOCKED_KINDS)), forMs: z.number().nullable() })
      .optional()
      .catch(undefined),
  })
  .catch({ fingerprint: null, replacement: null, nodes: [] });

/** A force-expire or a revoke of one token, with the ID of its audit entry and monotonic times. */
export type TokenRemoval = Omit<z.infer<typeof detailsSchema>, "keyExpiresAt" | "expiries" | "records"> &
  Omit<Action, "nodes"> & {
    readonly id: string;
    readonly outcome: string;
    /** Infinite for a key without a TTL. */
    readonly expiries: readonly number[];
    readonly records: readonly (StoredRecord & { readonly at: number })[];
  };

export type Action = Hold["actions"][number];

const ACTIONS: Readonly<Record<string, Action["action"]>> = {
  "lock.force_expired": "force_expire",
  "lock.revoked": "revoke",
  "lock.release_requested": "request_release",
};
const VERBS = { force_expire: "Force-expired", revoke: "Revoked", request_release: "Release requested" } as const;

/**
 * An action as a sentence.
 *
 * @param where text to insert after the operator's name
 */
export function describeAction({ action, actor, reason }: Omit<Action, "at">, where = ""): string {
  return `${VERBS[action]} by ${actor}${where}${reason === null ? "" : `: “${reason}”`}.`;
}

/**
 * What an audit entry did to one token; null if it did nothing.
 *
 * @param epochOffsetMs wall clock minus monotonic clock
 */
export function readAction(
  entry: AuditEntry,
  epochOffsetMs: number,
): { readonly fingerprint: string | null; readonly action: Action; readonly tokenRemoval: TokenRemoval | null } | null {
  const { id, phase, outcome, actor, reason } = entry;
  const action = ACTIONS[entry.action];
  if (action === undefined || phase !== "outcome" || outcome === null) return null;
  if (/^(none|failed|refused|not_delivered)/.test(outcome)) return null;
  const details = detailsSchema.parse(entry.details);
  const done = { action, at: entry.at - epochOffsetMs, actor, reason };
  const nodes = details.nodes.filter(isRemoved).map(({ node }) => node);
  const tokenExpiresAt = details.tokenExpiresAt && details.tokenExpiresAt - epochOffsetMs;
  const longest = [details.tokenExpiresAt, details.keyExpiresAt].filter((time) => time !== undefined);
  const expiries = (details.expiries ?? longest).map((time) => (time ?? Number.POSITIVE_INFINITY) - epochOffsetMs);
  // An entry of version 0.11 or earlier does not say which node had which expiry, as if none had been read.
  const stored = details.records ?? details.nodes.map(({ node }): StoredRecord => ({ node, kind: "unread" }));
  const records = stored.map((record) => ({ ...record, at: (record.at ?? entry.at) - epochOffsetMs }));
  return {
    fingerprint: details.fingerprint,
    action: nodes.length > 0 ? { ...done, nodes } : done,
    tokenRemoval:
      action === "request_release" ? null : { ...details, ...done, id, outcome, tokenExpiresAt, expiries, records },
  };
}

/** The outcome of a force-expire that has only an intent. */
export const NO_OUTCOME = "unknown";

/**
 * Replaces each intent that has records but no outcome by an outcome that has missed every node: its process may have
 * died between two of them.
 *
 * @param entries the latest ones, so that no outcome is cut off
 */
export function addLostOutcomes(entries: readonly AuditEntry[]): AuditEntry[] {
  const ended = new Set(entries.flatMap(({ phase, correlationId }) => (phase === "outcome" ? correlationId : [])));
  return entries.map((entry) => {
    const records = ended.has(entry.correlationId) ? undefined : detailsSchema.parse(entry.details).records;
    if (records === undefined) return entry;
    const nodes = records.map(({ node }) => ({ node, result: "unreachable" }));
    return { ...entry, phase: "outcome", outcome: NO_OUTCOME, details: { ...Object(entry.details), nodes } };
  });
}

const restoredSchema = z.object({ fingerprints: z.array(z.string()) }).catch({ fingerprints: [] });

/** The fingerprints whose removal an audit entry has undone. */
export function readRestored({ action, details }: AuditEntry): readonly string[] {
  return action === "lock.restored" ? restoredSchema.parse(details).fingerprints : [];
}

export function isRemoved({ result }: TokenRemoval["nodes"][number]): boolean {
  return result === "deleted" || result === "revoked";
}

/**
 * The operator actions that removed a hold's token. A revoked lock lets the next client in only when its marker is
 * force-expired, so that counts too.
 *
 * @param holds of the same lock, oldest first
 */
export function listRemovalActions(hold: HoldRecord, holds: readonly HoldRecord[]): readonly Action[] {
  const actions = [...hold.actions];
  for (const later of holds.filter((each) => each !== hold && each.startedAt >= hold.startedAt)) {
    const isSameToken = later.fingerprint === hold.fingerprint;
    if (later.kind === "hold" && !isSameToken) break;
    // A record of the kind `keys` never had a quorum. The other kinds here can be a revoke's marker.
    if (isSameToken || (later.kind !== "keys" && actions.some(({ action }) => action === "revoke")))
      actions.push(...later.actions);
  }
  return actions.filter(({ nodes }) => nodes !== undefined);
}

/** The entries that an action on several locks would have had for each of them; other entries as they are. */
export function entriesByLock(entry: AuditEntry): readonly AuditEntry[] {
  const { details } = entry;
  const items = isObject(details) && Array.isArray(details.items) ? details.items : null;
  if (items === null) return [entry];
  return items.flatMap((item: unknown) => {
    if (!isObject(item) || typeof item.resource !== "string") return [];
    const outcome = typeof item.outcome === "string" ? item.outcome : null;
    return [{ ...entry, target: item.resource, outcome, details: item }];
  });
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null;
}
