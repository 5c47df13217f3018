import * as z from "zod";
import type { AuditEntry, Followed } from "@/lib/contract";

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

/** With its details, and in words. @param where after the name of the operator */
export function readTakeAway({ action, actor, reason, details }: TakeAway, where = "") {
  const why = reason === null ? "" : `: “${reason}”`;
  const text = `${action === "lock.revoked" ? "Revoked" : "Force-expired"} by ${actor}${where}${why}.`;
  return { ...detailsSchema.parse(details), text };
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
