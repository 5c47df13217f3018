import {
  type Advice,
  BULK_ITEMS_MAX,
  describeClient,
  type Evidence,
  isAbnormal,
  isStuck,
  type LockDetail,
  type LockHolding,
  type LockState,
} from "@/lib/contract";
import { quorumOf } from "@/lib/engine/core";

/** Waiting this long for a lock to expire is quicker and safer than any action. */
const EXPIRES_SOON_MS = 10_000;
/** A running client reconnects well within this time. */
const DISCONNECTED_MS = 10_000;
/** How long a holder gets to clean up before a release request counts as ignored. */
const CLEANUP_MS = 10_000;

const IF_EXITED =
  "If it has exited and the lock is not meant to outlive it, force-expire the lock or wait for its TTL.";

/** Everything that advice depends on. */
export interface AdviceFacts
  extends LockState,
    Pick<LockDetail, "rule" | "rulesUnavailable" | "forceExpireUnfinished"> {
  readonly lastRenewedAt: number | null;
  readonly mayNotBeLock: boolean;
  readonly holding?: LockHolding | null;
}

/** A destructive action cannot be advised without a check. */
type SafeAdvice = Advice &
  ({ readonly action: Exclude<Advice["action"], "revoke" | "force_expire"> } | { readonly check: string });

interface Rule {
  readonly when: (lock: AdviceFacts) => boolean;
  readonly advice: SafeAdvice | ((holder: string, lock: AdviceFacts) => SafeAdvice);
}

const none = (reason: string): SafeAdvice => ({ action: "none", reason, check: null });
const wait = (reason: string): SafeAdvice => ({ action: "wait", reason, check: null });
const investigate = (reason: string): SafeAdvice => ({ action: "investigate", reason, check: null });
const requestRelease = (reason: string): SafeAdvice => ({ action: "request_release", reason, check: null });
const revoke = (reason: string, holder: string): SafeAdvice => ({
  action: "revoke",
  reason,
  check: `Has the work of ${holder} stopped, or are its writes protected by a fencing token?`,
});

/** The first matching rule wins. Reasons contain no times or counts, so they also apply to a group of locks and stay true in a notification. */
const RULES: readonly Rule[] = [
  {
    when: shouldFinishForceExpire,
    advice: (holder) => ({
      action: "force_expire",
      reason:
        "An operator already force-expired this token, but some nodes still have it and cannot grant the lock. Force-expire it again to delete the remaining keys.",
      check: `Has the work of ${holder} stopped, or are its writes protected by a fencing token?`,
    }),
  },
  {
    when: (lock) => lock.nodes.length === 1 && isUndecided(lock),
    advice: wait("The server cannot be read, so the holder is unknown. Restore the connection first."),
  },
  {
    when: isUndecided,
    advice: wait("Too few nodes are available to tell who holds the lock. Restore the nodes first."),
  },
  { when: (lock) => lock.verdict === "free" && !isAbnormal(lock), advice: none("The lock is free.") },
  {
    when: (lock) => lock.revoked && !lock.noExpiry,
    advice: wait("The lock was revoked. The old holder may consider it valid until it expires."),
  },
  { when: (lock) => lock.rule?.kind === "not_locks", advice: none("A rule marks this key as not a lock.") },
  {
    when: (lock) => lock.verdict === "leftover" && !isAbnormal(lock) && hasLastingKey(lock),
    advice: none(
      "The remaining keys block no client now. Until they expire, their nodes cannot grant this lock, so it tolerates fewer node failures.",
    ),
  },
  {
    when: (lock) => lock.verdict === "leftover" && !isAbnormal(lock),
    advice: none("The remaining keys block no client and will expire."),
  },
  {
    when: (lock) => !isAbnormal(lock) && lock.holding?.intent === "expire",
    advice: none("The lock is left to expire on purpose."),
  },
  {
    when: (lock) => !isAbnormal(lock) && isSilent(lock) && !expiresSoon(lock),
    advice: (holder) =>
      investigate(
        `The holder cannot be reached, possibly only for a moment. Check whether ${holder} is still running.`,
      ),
  },
  {
    when: (lock) => !isAbnormal(lock) && isSilent(lock),
    advice: wait("The holder cannot be reached. The lock expires soon unless it is renewed."),
  },
  {
    when: (lock) => !isAbnormal(lock) && isHolderUnverified(lock) && !expiresSoon(lock),
    advice: (holder) =>
      investigate(
        `The holder's status is unknown while a node is unreachable. Check whether ${holder} is still running.`,
      ),
  },
  {
    when: (lock) => !isAbnormal(lock) && lock.holding?.intent === "leader",
    advice: none("The holder is a leader: it is expected to keep the lock while others wait."),
  },
  {
    when: (lock) => !isAbnormal(lock) && lock.rulesUnavailable === true,
    advice: none("Rules are not loaded, so the expected hold time is unknown."),
  },
  {
    when: (lock) => !isAbnormal(lock) && lock.usualHoldMs === null && !lock.rule?.expectedHoldMs,
    advice: (holder, lock) =>
      none(
        `No baseline yet: too few holds were observed to tell whether this one is unusually long.${lock.mayNotBeLock || lock.holder?.client?.status === "responsive" ? "" : ` If clients are blocked, check whether ${holder} is running. ${describeNextSteps(lock)}`}`,
      ),
  },
  { when: (lock) => !isAbnormal(lock), advice: none("No sign of a stuck lock was observed.") },
  {
    when: (lock) => expiresSoon(lock) && !isRenewing(lock),
    advice: wait("The lock is about to expire, and no recent renewal was seen."),
  },
  {
    when: (lock) => lock.mayNotBeLock,
    advice: investigate("This key may not be a lock. Find out which application writes it."),
  },
  {
    when: (lock) => lock.revoked && lock.noExpiry && !lock.rulesUnavailable,
    advice: {
      action: "force_expire",
      reason: "The lock was revoked and has no TTL, so it blocks every client until it is force-expired.",
      check: "Has the work of the old holder stopped, or are its writes protected by a fencing token?",
    },
  },
  {
    when: (lock) => lock.rulesUnavailable === true,
    advice: (holder) =>
      investigate(
        `Rules are not loaded, and one may allow this hold or mark the key as not a lock. Check whether ${holder} is making progress.`,
      ),
  },
  {
    when: (lock) => isLongDisconnected(lock) && blocksOthers(lock),
    advice: (holder) => ({
      action: "force_expire",
      reason: "The holder is disconnected and other clients wait. A partitioned process may still be working.",
      check: `Has ${holder} exited, and is the lock meant to end with it (not handed over or left to expire)?`,
    }),
  },
  {
    when: (lock) => blocksOthers(lock) && getRequestState(lock) === "pending",
    advice: wait("A release was requested. Give the holder time to clean up."),
  },
  {
    when: (lock) => has(lock, "deadlock") && getRequestState(lock) === "possible",
    advice: (holder) =>
      requestRelease(
        `Possible deadlock. Releasing one lock breaks a cycle: ask ${holder} to stop its work and release.`,
      ),
  },
  {
    when: (lock) => blocksOthers(lock) && getRequestState(lock) === "possible",
    advice: requestRelease(
      "The holder responds, but has kept other clients waiting for a long time. Unless this is a slow job that should finish, ask it to stop and release.",
    ),
  },
  {
    when: (lock) => wouldRevokeHelp(lock) && getRequestState(lock) === "ignored",
    advice: (holder) => revoke("The holder keeps renewing after a release request while other clients wait.", holder),
  },
  {
    when: (lock) => wouldRevokeHelp(lock) && has(lock, "deadlock"),
    advice: (holder) =>
      revoke("Possible deadlock, and the holder cannot be asked to release. Ending one lock breaks a cycle.", holder),
  },
  {
    when: (lock) => wouldRevokeHelp(lock) && has(lock, "held_long"),
    advice: (holder) => revoke("The lock has been renewed for unusually long while other clients wait.", holder),
  },
  {
    when: blocksWithoutMajority,
    advice: {
      action: "force_expire",
      reason: "No token has a quorum, but the keys block other clients.",
      check: "Has every client stopped relying on these keys? If a node lost data, one may still be working.",
    },
  },
  {
    when: (lock) => lock.noExpiry,
    advice: investigate(
      "The key has no TTL, which says nothing about its holder. Find out which application wrote it and whether it is still in use.",
    ),
  },
  {
    when: (lock) => has(lock, "holder_disconnected"),
    advice: (holder) =>
      investigate(
        `The holder is disconnected, which does not prove that it has stopped. Check whether ${holder} is still running. ${IF_EXITED}`,
      ),
  },
  {
    when: (lock) => has(lock, "holder_unresponsive"),
    advice: (holder) =>
      investigate(
        `The holder does not respond and may resume at any time. Check whether ${holder} is paused, busy or partitioned, then resume or stop it.`,
      ),
  },
  {
    when: (lock) => has(lock, "deadlock"),
    advice: (holder) =>
      investigate(
        `Possible deadlock that a release request cannot end. If ${holder} makes no progress, stop it. Its lock then expires or can be force-expired.`,
      ),
  },
  {
    when: (lock) => has(lock, "stopped_renewing"),
    advice: (_holder, lock) =>
      investigate(
        `Renewals have stopped. The holder may have exited, or be paused or partitioned and still working. ${describeNextSteps(lock)}`,
      ),
  },
  {
    when: (lock) => !lock.holder?.client && isRenewing(lock) && (has(lock, "queue_stalled") || has(lock, "held_long")),
    advice: investigate(
      "An unidentified holder keeps renewing the lock. Run Trace (admin role) to find its connection, then check whether that process is making progress.",
    ),
  },
  {
    when: (lock) => has(lock, "queue_stalled"),
    advice: (holder, lock) =>
      investigate(
        `Clients are waiting and the queue is not moving. Check whether ${holder} is making progress. ${describeNextSteps(lock)}`,
      ),
  },
  {
    when: (lock) => has(lock, "long_expiry"),
    advice: investigate(
      "The TTL is unusually long, which says nothing about the holder. Check whether a long job or a time slot needs it.",
    ),
  },
  {
    when: (lock) => has(lock, "held_long") || has(lock, "never_renewed"),
    advice: (_holder, lock) =>
      investigate(
        `The lock was expected to be released or renewed sooner, but this may be a slow job. Check whether the holder is making progress. ${describeNextSteps(lock)}`,
      ),
  },
  {
    when: (lock) => has(lock, "above_max_ttl"),
    advice: investigate("The TTL exceeds REDLOCK_MAX_TTL_MS. Lower the client's TTL or raise the setting."),
  },
  {
    when: (lock) => lock.nodes.some(({ reading }) => reading === "unknown"),
    advice: (_holder, lock) =>
      investigate(
        `Some nodes did not respond or could not be read. Restore them first.${doReadingsDiffer(lock) ? " The other nodes do not all report the same key and TTL." : ""}`,
      ),
  },
  {
    // A single server counts unless it is a replica without a link to its primary.
    when: ({ nodes, verdict }) =>
      nodes.length === 1 && nodes[0]?.notCounted !== undefined && verdict === "possibly_held",
    advice: investigate(
      "The server is a replica with no link to its primary, so its keys may be out of date. Restore replication, or connect to the primary.",
    ),
  },
  {
    when: (lock) =>
      !doReadingsDiffer(lock) &&
      lock.nodes.some(({ notCounted, quarantined }) => notCounted !== undefined || quarantined),
    advice: investigate("The nodes agree, but not all of their votes count. Check the condition of each node."),
  },
];

const OTHERWISE = investigate(
  "The nodes do not all report the same key and TTL. Check them and the client's connections.",
);
const EACH_LOCK = investigate("Advice may differ between these locks. Open each lock to see its advice.");

/** Decides what an operator should do. Following advice without a `check` never changes a key. */
export function advise(lock: AdviceFacts): Advice {
  const advice = RULES.find(({ when }) => when(lock))?.advice ?? OTHERWISE;
  if (typeof advice !== "function") return advice;
  const client = lock.holder?.client;
  return advice(client ? describeClient(client) : "the holder", lock);
}

/** Whether the advice is to repeat a force-expire that left keys behind. */
export function shouldFinishForceExpire(lock: AdviceFacts): boolean {
  return lock.forceExpireUnfinished === true && hasLastingKey(lock) && !lock.mayNotBeLock && !lock.rulesUnavailable;
}

/** Advice for a group. Anything but `investigate` must hold for every lock, since operators act on the whole group. */
export function adviseGroup(
  locks: readonly { readonly resource: string }[],
  adviseLock: (resource: string) => Advice,
): Advice | null {
  if (locks[0] === undefined) return null;
  const advice = adviseLock(locks[0].resource);
  if (advice.action === "investigate") return advice;
  if (locks.length > BULK_ITEMS_MAX) return EACH_LOCK;
  const isSame = ({ reason, check }: Advice): boolean => reason === advice.reason && check === advice.check;
  return locks.slice(1).every(({ resource }) => isSame(adviseLock(resource))) ? advice : EACH_LOCK;
}

/** The lock whose advice comes first in `order`, among as many as one action takes. */
export function pickByAdvice<Lock extends { readonly resource: string }>(
  locks: readonly Lock[],
  order: readonly Advice["action"][],
  adviseLock: (resource: string) => Advice,
): Lock | undefined {
  const actions = locks.slice(0, BULK_ITEMS_MAX).map(({ resource }) => adviseLock(resource).action);
  const best = order.find((action) => actions.includes(action));
  return locks[best === undefined ? 0 : actions.indexOf(best)];
}

/** How to check on a holder, and what follows from the answer. */
function describeNextSteps({ holder, renewals }: LockState): string {
  if (holder?.client?.status === "responsive") return "Its process is running, so look at its logs.";
  const trace = renewals > 0 ? "with a Trace (admin role) that spans a renewal, or " : "";
  const how = holder?.client
    ? "Look at the logs of its process."
    : `Find its process ${trace}by searching your application's logs for the lock name or its job.`;
  return `${how} ${IF_EXITED}`;
}

function hasLastingKey({ nodes }: LockState): boolean {
  return nodes.some(
    ({ type, remainingMs }) => type !== null && (remainingMs === null || remainingMs > EXPIRES_SOON_MS),
  );
}

function doReadingsDiffer(lock: LockState): boolean {
  const read = lock.nodes.filter(({ reading }) => reading !== "unknown");
  return has(lock, "uneven_expiry") || new Set(read.map(({ fingerprint, type }) => fingerprint ?? type)).size > 1;
}

function blocksOthers(lock: LockState): boolean {
  return isStuck(lock) && (has(lock, "queue_stalled") || has(lock, "deadlock"));
}

function isSilent({ holder }: LockState): boolean {
  return holder?.client?.status === "disconnected" || holder?.client?.status === "unresponsive";
}

/** A holder that has exited cannot be called disconnected while one node cannot be asked. */
function isHolderUnverified({ holder, nodes }: LockState): boolean {
  return holder?.client?.status === "unknown" && nodes.some(({ reading }) => reading === "unknown");
}

function isLongDisconnected({ holder, readAt }: LockState): boolean {
  return holder?.client?.status === "disconnected" && readAt - holder.client.statusSince >= DISCONNECTED_MS;
}

function getRequestState({ holder, holding, readAt }: AdviceFacts): "impossible" | "possible" | "pending" | "ignored" {
  if (!holding || holder?.client?.status !== "responsive") return "impossible";
  if (holding.releaseRequestedAt === null) return holding.canRequestRelease ? "possible" : "impossible";
  return readAt - holding.releaseRequestedAt < CLEANUP_MS ? "pending" : "ignored";
}

/** A revoke only ends renewals: a lock that nobody renews is not free any sooner. */
function wouldRevokeHelp(lock: AdviceFacts): boolean {
  return blocksOthers(lock) && isRenewing(lock) && isRevocable(lock);
}

function has({ evidence }: LockState, kind: Evidence["kind"]): boolean {
  return evidence.some((item) => item.kind === kind);
}

function isUndecided({ verdict, nodes }: LockState): boolean {
  // A single-server lock only needs its own node.
  if (verdict === "held" || verdict === "at_risk") return false;
  const responding = nodes.filter(({ reading }) => reading !== "unknown").length;
  return responding < (verdict === "possibly_held" ? nodes.length : quorumOf(nodes.length));
}

function expiresSoon({ noExpiry, freeFromMs }: LockState): boolean {
  return !noExpiry && freeFromMs !== null && freeFromMs <= EXPIRES_SOON_MS;
}

/** Renewed before, and not overdue. Only the next renewal would prove that the holder is alive. */
function isRenewing(lock: AdviceFacts): boolean {
  return lock.lastRenewedAt !== null && !isSilent(lock) && !has(lock, "stopped_renewing") && !has(lock, "minority");
}

/** A revoke replaces a string and keeps its TTL: without a TTL it would block clients forever. */
function isRevocable({ noExpiry, nodes }: LockState): boolean {
  return !noExpiry && nodes.every(({ reading, type }) => reading !== "token" || type === "string");
}

function blocksWithoutMajority(lock: LockState): boolean {
  if (!has(lock, "minority") || lock.freeFromMs === 0 || lock.layout?.locksOn === "one_server") return false;
  return lock.nodes.every(
    ({ reading, isEnough, quarantined, notCounted }) =>
      (reading === "token" || reading === "free") && isEnough !== true && !quarantined && notCounted === undefined,
  );
}
