import * as z from "zod";
import { AppError, type AuditEntry } from "@/lib/contract";
import { entriesByLock } from "@/lib/locks";
import { EXPIRY_TOLERANCE_MS, type Master } from "@/lib/masters";
import type { ActionContext } from "./context";

// Where every holder writes the same value, such as `1`, the fingerprint does not identify a holder. The time at which the key expires does.

/** The expiry time of a key without a TTL. */
export const NO_TTL = -1;

/** A request counts as a repeat for this long. After that, a scheduled job may use the same reason again. */
const REPEAT_WINDOW_MS = 10 * 60_000;
const AUDIT_ENTRIES_MAX = 500;

const EXPIRY_CHANGED =
  "The key has the same value but a different expiry: the lock was renewed or has a new holder. Nothing was changed. " +
  'Inspect it again, or set expiry to "any" to compare only the value.';
const REPEATED =
  "This request was already carried out, and the key has since been set again with the same value. Nothing was changed. " +
  "To act on the new holder, pass the expiry from a new dry run or give a different reason.";

/** A lock that an operator chose, as it was seen. */
export interface ChosenLock {
  readonly resource: string;
  readonly fingerprint: string;
  /** See `expirySchema`. */
  readonly expiry?: string;
  readonly reason: string;
  /** Only report what would happen. */
  readonly dryRun: boolean;
}

/**
 * Verifies that a lock without a unique token is still the one that the operator saw.
 *
 * @param masters the nodes that have its value now
 * @returns the expiry times for the nodes to compare during the change; undefined if only the value is compared
 * @throws AppError lock_changed, record_unavailable
 */
export async function verifyExpiry(
  context: ActionContext,
  chosen: ChosenLock,
  masters: readonly Master[],
): Promise<readonly number[] | undefined> {
  if (chosen.expiry === "any") return undefined;
  const replies = await Promise.all(masters.map((master) => master.readExpiry?.(chosen.resource)));
  const current = replies.filter((time) => typeof time === "number");
  if (chosen.expiry !== undefined) {
    const seen = chosen.expiry.split(",").map((time) => (time === "never" ? NO_TTL : Number(time)));
    if (current.every((time) => seen.some((other) => Math.abs(time - other) <= EXPIRY_TOLERANCE_MS))) return seen;
    throw new AppError("lock_changed", EXPIRY_CHANGED);
  }
  if (!chosen.dryRun && (await isRepeat(context, chosen, masters))) throw new AppError("lock_changed", REPEATED);
  return current.length === 0 ? undefined : [...new Set(current)];
}

export function formatExpiry(times: readonly number[] | undefined): string | undefined {
  return times?.map((time) => (time === NO_TTL ? "never" : time)).join(",");
}

const outcomeDetailsSchema = z.object({
  fingerprint: z.string(),
  nodes: z.array(z.object({ node: z.string(), result: z.string() })),
});

/**
 * Whether the same request has already removed the value from one of these nodes, so that the key there is a new one. The audit log also has the
 * requests of the CLI, of other consoles, and from before a restart.
 */
async function isRepeat(
  { cluster: { audit, wallClock } }: ActionContext,
  { resource, fingerprint, reason }: ChosenLock,
  masters: readonly Master[],
): Promise<boolean> {
  let entries: readonly AuditEntry[];
  try {
    entries = await audit.list({
      resource,
      from: Math.round(wallClock()) - REPEAT_WINDOW_MS,
      limit: AUDIT_ENTRIES_MAX,
    });
  } catch (cause) {
    const message =
      "Nothing was changed: the audit log could not be read to rule out a repeated request. Pass the expiry from a dry run (--expiry).";
    throw new AppError("record_unavailable", message, { cause });
  }
  return entries
    .filter((entry) => entry.phase === "outcome" && entry.reason === reason)
    .flatMap(entriesByLock)
    .filter(({ target }) => target === resource)
    .flatMap(({ details }) => outcomeDetailsSchema.safeParse(details).data ?? [])
    .filter((details) => details.fingerprint === fingerprint)
    .flatMap(({ nodes }) => nodes)
    .some(({ node, result }) => ["deleted", "revoked"].includes(result) && masters.some(({ id }) => id === node));
}
