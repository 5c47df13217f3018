import * as z from "zod";
import type { AuditEntry, Followed, Hold, HoldRecord } from "@/lib/contract";

/** What the record says of a lock that was taken from its holder. */
const detailsSchema = z
  .object({
    /** Of the holder's token, and of what a revoke put in its place. */
    fingerprint: z.string().nullable().catch(null),
    replacement: z.string().nullable().catch(null),
    nodes: z.array(z.object({ node: z.string(), result: z.string() })).catch([]),
  })
  .catch({ fingerprint: null, replacement: null, nodes: [] });

/** The outcome of a force-expire or a revoke. */
type TakeAway = AuditEntry & { readonly action: Followed["action"] };

export function isTakeAway(entry: AuditEntry): entry is TakeAway {
  return entry.phase === "outcome" && (entry.action === "lock.force_expired" || entry.action === "lock.revoked");
}

export type Action = Hold["actions"][number];

const ACTIONS: Readonly<Record<string, Action["action"]>> = {
  "lock.force_expired": "force_expire",
  "lock.revoked": "revoke",
  "lock.release_requested": "request_release",
};
const VERBS = { force_expire: "Force-expired", revoke: "Revoked", request_release: "Release requested" } as const;

/** @param where after the name of the operator */
export function describeAction({ action, actor, reason }: Omit<Action, "at">, where = ""): string {
  return `${VERBS[action]} by ${actor}${where}${reason === null ? "" : `: “${reason}”`}.`;
}

/** What an entry did to one token; null if it did nothing. */
export function readAction(entry: AuditEntry): (Action & { readonly fingerprint: string | null }) | null {
  const { phase, outcome, at, actor, reason, details } = entry;
  const action = ACTIONS[entry.action];
  if (action === undefined || phase !== "outcome" || outcome === null) return null;
  if (/^(none|failed|refused|not_delivered)/.test(outcome)) return null;
  const { fingerprint, nodes: results } = detailsSchema.parse(details);
  const nodes = results.flatMap(({ node, result }) => (result === "deleted" || result === "revoked" ? node : []));
  return { action, at, actor, reason, fingerprint, ...(nodes.length > 0 && { nodes }) };
}

/** The fingerprints of the token that was taken away, and of what a revoke put in its place. */
export function readTokens(details: AuditEntry["details"]): readonly (string | null)[] {
  const { fingerprint, replacement } = detailsSchema.parse(details);
  return [fingerprint, replacement];
}

/**
 * What took the token of a hold away. A revoked lock lets the next client in only when its marker is force-expired, so that counts too.
 *
 * @param holds of the same lock, oldest first
 */
export function listTakeAways(hold: HoldRecord, holds: readonly HoldRecord[]): readonly Action[] {
  const actions = [...hold.actions];
  for (const later of holds.filter((each) => each !== hold && each.startedAt >= hold.startedAt)) {
    const isSameToken = later.fingerprint === hold.fingerprint;
    if (later.kind === "hold" && !isSameToken) break;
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
