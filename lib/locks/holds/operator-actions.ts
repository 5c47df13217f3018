import * as z from "zod";
import type { AuditEntry, Followed, Hold } from "@/lib/contract";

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

type Action = Hold["actions"][number];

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
  return { action, at, actor, reason, fingerprint: detailsSchema.parse(details).fingerprint };
}

/** With its details, and in words. */
export function readTakeAway({ action, actor, reason, details }: TakeAway, where = "") {
  const text = describeAction({ action: action === "lock.revoked" ? "revoke" : "force_expire", actor, reason }, where);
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
