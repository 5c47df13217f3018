import { setTimeout as sleep } from "node:timers/promises";
import * as z from "zod";
import { AppError, type AuditEntry, type LockStatusKind } from "@/lib/contract";
import { entriesByLock, type KeyFate } from "@/lib/locks";
import { EXPIRY_TOLERANCE_MS, type Master } from "@/lib/masters";
import type { ActionContext } from "./context";
import { formatHoldId, nameClock, type PreviewedHold, parseHoldId } from "./hold-id";

// Where many holds have the same value, the fingerprint does not identify one. Watching the key does, or else the time at which it expires.

/** The expiry time of a key without a TTL. */
export const NO_TTL = -1;

/** A request counts as a repeat for this long. After that, a scheduled job may use the same reason again. */
const REPEAT_WINDOW_MS = 10 * 60_000;
const AUDIT_ENTRIES_MAX = 500;

/** Covers the rounding of the clocks. A hold is checked from this long before the time in its ID. */
const CLOCK_ERROR_MS = 3;

const ENDED = "The previewed hold has ended, and the lock was acquired again. Nothing was changed.";
const EXPIRY_CHANGED =
  "The key has the same value but was written again: the lock was renewed or has a new holder. Nothing was changed. " +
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
  /** From the preview. */
  readonly holdId?: string;
  /** The lock must still have one of these. */
  readonly statuses?: readonly LockStatusKind[];
  /** Refuses a hold that a dry run would mark with `mayBeConnected`. */
  readonly skipConnected?: boolean;
  readonly reason: string;
  /** Only report what would happen. */
  readonly dryRun: boolean;
}

/** What a value identifies: one hold; a process or thread, which may acquire again; or nothing, as `1` does. */
export type ValueScope = "hold" | "holder" | "none";

interface VerifiedHold {
  /** The expiry times for the nodes to compare during the change; undefined if only the value is compared. */
  readonly expiresAt: readonly number[] | undefined;
  /** Only for a dry run. */
  readonly holdId?: string;
  /** A first preview found that only the expiry will tell holds apart. */
  readonly isUnwatched?: boolean;
}

/**
 * Verifies that a lock is still in the hold that the operator saw.
 *
 * @param masters the nodes that have its value now
 * @throws AppError lock_changed, record_unavailable
 */
export async function verifyHold(
  context: ActionContext,
  chosen: ChosenLock,
  masters: readonly Master[],
  scope: ValueScope,
): Promise<VerifiedHold> {
  const { resource, fingerprint, holdId, dryRun } = chosen;
  const expiry = scope === "hold" ? "any" : chosen.expiry;
  if (holdId !== undefined) {
    const expiresAt = await verifyPreviewed(context, { ...chosen, expiry }, masters, parseHoldId(holdId));
    // Any client's acquire can follow a release so closely that it looks like a renewal.
    if (scope === "none" && expiry !== "any") compareExpiries(expiresAt, expiry);
    return { expiresAt, holdId: dryRun ? holdId : undefined };
  }
  if (!dryRun) {
    if (scope !== "none" || expiry === "any") return { expiresAt: undefined };
    const current = await readExpiries(resource, masters);
    if (expiry === undefined && (await isRepeat(context, chosen, masters)))
      throw new AppError("lock_changed", REPEATED);
    return { expiresAt: compareExpiries(current, expiry) };
  }
  const isWatched = await context.cluster.inventory.watchKey(resource, masters);
  // Otherwise the acquire of a very young hold would count as a change since the preview.
  if (isWatched) await sleep(2 * CLOCK_ERROR_MS);
  const [first] = masters;
  if (first === undefined) throw new RangeError("A hold needs a node that has its key.");
  const time = { clock: nameClock(first), at: readClock(context, first) };
  const current = scope === "hold" ? undefined : await readExpiries(resource, masters);
  return {
    expiresAt: expiry === "any" ? undefined : compareExpiries(current, scope === "none" ? expiry : undefined),
    holdId: formatHoldId({ fingerprint, ...time, expiry: formatExpiry(current) }),
    isUnwatched: !isWatched,
  };
}

async function verifyPreviewed(
  context: ActionContext,
  { resource, fingerprint, expiry }: ChosenLock,
  masters: readonly Master[],
  previewed: PreviewedHold,
): Promise<VerifiedHold["expiresAt"]> {
  // Read first: the fates cover the time until then, and the nodes refuse the change after any later write.
  const current = expiry === "any" ? undefined : await readExpiries(resource, masters);
  const fates = await readFates(context, resource, masters, previewed);
  if (previewed.fingerprint !== fingerprint || fates.every((fate) => fate === "ended"))
    throw new AppError("lock_changed", ENDED);
  if (expiry === "any") return undefined;
  const seen = expiry ?? previewed.expiry;
  if (fates.every((fate) => fate === "renewed")) return current ?? compareExpiries(current, seen);
  const isComparable = seen !== undefined && !seen.includes("never");
  if (fates.includes("ended") || (fates.includes("rewritten") && !isComparable))
    throw new AppError("lock_changed", EXPIRY_CHANGED);
  return compareExpiries(current, seen);
}

async function readFates(
  context: ActionContext,
  resource: string,
  masters: readonly Master[],
  { clock, at }: PreviewedHold,
): Promise<readonly KeyFate[]> {
  const reference = context.cluster.masters.find((master) => nameClock(master) === clock);
  if (reference === undefined) return ["unknown"];
  return context.cluster.inventory.readKeyFates(resource, masters, readClock(context, reference) - at + CLOCK_ERROR_MS);
}

function readClock({ cluster }: ActionContext, master: Master): number {
  return Math.round(master.estimateTime?.() ?? cluster.wallClock() + (master.status().clockOffsetMs ?? 0));
}

/** @returns undefined if no node tells */
async function readExpiries(resource: string, masters: readonly Master[]): Promise<VerifiedHold["expiresAt"]> {
  const replies = await Promise.all(masters.map((master) => master.readExpiry?.(resource)));
  const times = replies.filter((time) => typeof time === "number");
  return times.length === 0 ? undefined : [...new Set(times)];
}

/** @throws AppError lock_changed */
function compareExpiries(current: VerifiedHold["expiresAt"], expiry: string | undefined): VerifiedHold["expiresAt"] {
  if (expiry === undefined) return current;
  const seen = expiry.split(",").map((time) => (time === "never" ? NO_TTL : Number(time)));
  const isSeen = (time: number): boolean => seen.some((other) => Math.abs(time - other) <= EXPIRY_TOLERANCE_MS);
  if ((current ?? []).every(isSeen)) return seen;
  throw new AppError("lock_changed", EXPIRY_CHANGED);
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
