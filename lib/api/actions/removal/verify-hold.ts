// Collects what `decideHold` needs from the nodes, the watch and the audit log, and turns its refusals into errors.

import { setTimeout as sleep } from "node:timers/promises";
import { AppError, type LockStatusKind } from "@/lib/contract";
import type { ValueScope } from "@/lib/locks";
import type { Master } from "@/lib/masters";
import type { ActionContext } from "../context";
import { findEarlierRemovals } from "./earlier-removals";
import { decideHold, type HoldDecision, type HoldEvidence, listExpiries, type NodeEvidence } from "./hold-decision";
import { formatHoldId, nameClock, type PreviewedHold, parseExpiry, parseHoldId } from "./hold-id";

/** A request counts as a repeat for this long. After that, a scheduled job may use the same reason again. */
const REPEAT_WINDOW_MS = 10 * 60_000;
/** Covers the rounding of the clocks. A hold is checked from this long before the time in its ID. */
const CLOCK_ERROR_MS = 3;
/** A renewal can arrive between any two steps of an action, which then reads the key again. */
export const ATTEMPTS_MAX = 3;

const ENDED = "The previewed hold has ended, and the lock was acquired again. Nothing was changed.";
const UNCLEAR =
  "The key has the same value, but the console cannot tell whether it is the previewed hold or a later one. Nothing was changed. " +
  'Preview it again. Expiry "any" skips this check, and can remove a new holder\'s lock.';
const REPEATED =
  "This request was already carried out, and the key has since been set again with the same value. Nothing was changed. " +
  "To act on the new holder, pass the hold ID from a new dry run or give a different reason.";
const NO_AUDIT_LOG =
  "Nothing was changed: the audit log could not be read to rule out a repeated request. Pass the expiry from a dry run (--expiry).";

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
  /** Exempts a hold from `skipConnected` if its connection has closed. */
  readonly includeClosed?: boolean;
  readonly reason: string;
  /** Only report what would happen. */
  readonly dryRun: boolean;
}

/** The chosen value as the nodes have it now. */
export interface CurrentValue {
  readonly scope: ValueScope;
  /** The nodes that have it. */
  readonly masters: readonly Master[];
  readonly quorum: number;
}

interface VerifiedHold {
  /** The expiry times for the nodes to compare during the change; undefined if only the value is compared. */
  readonly expiresAt: readonly number[] | undefined;
  /** Only for a dry run. */
  readonly holdId: string | undefined;
  /** Whether the key is watched between the preview and the action; undefined for an action without a preview. */
  readonly isWatched: boolean | undefined;
}

/** What a request is checked against. */
interface Check extends CurrentValue {
  readonly chosen: ChosenLock;
  readonly previewed: PreviewedHold | null;
  readonly seenExpiry: HoldEvidence["seenExpiry"];
}

/**
 * Verifies that a lock is still in the hold that the operator saw. A first dry run starts to watch the key.
 *
 * @throws AppError lock_changed, record_unavailable
 */
export async function verifyHold(
  context: ActionContext,
  chosen: ChosenLock,
  value: CurrentValue,
): Promise<VerifiedHold> {
  const { fingerprint, holdId, dryRun } = chosen;
  const previewed = holdId === undefined ? null : parseHoldId(holdId);
  if (previewed !== null && previewed.fingerprint !== fingerprint) throw new AppError("lock_changed", ENDED);
  const check: Check = { ...value, chosen, previewed, seenExpiry: parseExpiry(chosen.expiry) ?? previewed?.expiry };
  const started = dryRun && previewed === null ? await startWatch(context, chosen, value) : null;

  let evidence = await collectEvidence(context, check);
  for (let attempt = 1; attempt < ATTEMPTS_MAX && decideHold(evidence).kind === "unclear"; attempt += 1)
    evidence = await collectEvidence(context, check);
  let decision = decideHold(evidence);
  if (decision.kind === "unverified" && started === null) decision = await decideWithAuditLog(context, check, evidence);
  if (decision.kind === "ended" || decision.kind === "unclear")
    throw new AppError("lock_changed", decision.kind === "ended" ? ENDED : UNCLEAR);

  const { expiresAt } = decision;
  if (started === null) {
    const isWatched = previewed?.isWatched && evidence.nodes.every(({ fate }) => fate !== "unwatched");
    return { expiresAt, holdId: dryRun ? holdId : undefined, isWatched };
  }
  const expiry = listExpiries(evidence.nodes);
  return { expiresAt, holdId: formatHoldId({ ...started, fingerprint, expiry }), isWatched: started.isWatched };
}

async function startWatch(
  context: ActionContext,
  { resource }: ChosenLock,
  { masters, quorum }: CurrentValue,
): Promise<Pick<PreviewedHold, "clock" | "at" | "isWatched">> {
  const [first] = masters;
  if (first === undefined) throw new RangeError("A hold needs a node that has its key.");
  const watched = await context.cluster.inventory.keys.watchKey(resource, masters);
  // Otherwise the acquire of a very young hold would count as a change since the preview.
  if (watched > 0) await sleep(2 * CLOCK_ERROR_MS);
  const isWatched = watched >= Math.min(quorum, masters.length);
  return { clock: nameClock(first), at: readClock(context, first), isWatched };
}

async function collectEvidence(context: ActionContext, check: Check): Promise<HoldEvidence> {
  const { chosen, previewed, masters, scope, quorum, seenExpiry } = check;
  // An action without a preview compares the expiry only of a constant, or if the request gives one.
  const needsExpiry = scope !== "engine" && (chosen.dryRun || scope === "constant" || (previewed ?? seenExpiry));
  // The expiry is read first: the fates cover the time until then, and the nodes refuse the change after any later write.
  const keys = await Promise.all(
    masters.map(async (master) => ({
      master,
      expiresAt: needsExpiry ? ((await master.readExpiry?.(chosen.resource)) ?? null) : null,
    })),
  );
  const isDated = context.cluster.masters.some((master) => nameClock(master) === previewed?.clock);
  const history = context.cluster.inventory.keys;
  const since = previewed && isDated ? history.dateBack(() => measureAgeMs(context, previewed) + CLOCK_ERROR_MS) : null;
  const nodes = await Promise.all(
    keys.map(async ({ master, expiresAt }): Promise<NodeEvidence> => {
      if (since === null) return { fate: "unwatched", expiresAt };
      const query = { node: master.id, resource: chosen.resource, expiresAt };
      return { fate: await history.readKeyFate(query, since), expiresAt };
    }),
  );
  return { scope, nodes, quorum, seenExpiry, wasWatched: previewed?.isWatched === true };
}

/**
 * Where no watch tells, the audit log may still show that the hold has ended: by any action since its preview, or else by the same request.
 *
 * @throws AppError lock_changed, record_unavailable
 */
async function decideWithAuditLog(context: ActionContext, check: Check, evidence: HoldEvidence): Promise<HoldDecision> {
  const { chosen, previewed, masters, scope, seenExpiry } = check;
  // A unique value that is back on a node is most likely the same hold, which its holder or a restart has restored.
  if (previewed === null && scope === "unique") return decideHold(evidence);
  const { resource, fingerprint, reason } = chosen;
  const period = previewed ? { periodMs: measureAgeMs(context, previewed) } : { periodMs: REPEAT_WINDOW_MS, reason };
  const removed = await findEarlierRemovals(context, { resource, fingerprint, ...period }).catch((cause) => {
    // An emergency force-expire runs without the audit log, so only a request that identifies nothing is refused.
    if (scope === "constant" && (previewed ?? seenExpiry) === undefined)
      throw new AppError("record_unavailable", NO_AUDIT_LOG, { cause });
    return new Set<string>();
  });
  const nodes = evidence.nodes.map(
    (node, index): NodeEvidence => (removed.has(masters[index]?.id ?? "") ? { ...node, fate: "ended" } : node),
  );
  const decision = decideHold({ ...evidence, nodes });
  if (previewed === null && decision.kind !== "unverified") throw new AppError("lock_changed", REPEATED);
  return decision;
}

/** By the console's own clock if the node that dates the preview is not configured here. */
function measureAgeMs(context: ActionContext, { clock, at }: PreviewedHold): number {
  const reference = context.cluster.masters.find((master) => nameClock(master) === clock);
  return (reference === undefined ? context.cluster.wallClock() : readClock(context, reference)) - at;
}

function readClock({ cluster }: ActionContext, master: Master): number {
  return Math.round(master.estimateTime?.() ?? cluster.wallClock() + (master.status().clockOffsetMs ?? 0));
}
