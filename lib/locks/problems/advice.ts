import { type Advice, BULK_ITEMS_MAX, type Evidence, isProblem, type LockState } from "@/lib/api/contract";
import { quorumOf } from "@/lib/engine/core";

/** Waiting this long for a lock to expire is quicker and safer than any action. */
const EXPIRES_SOON_MS = 10_000;

/** Everything that advice depends on. */
export interface AdviceFacts extends LockState {
  readonly lastRenewedAt: number | null;
  readonly mayNotBeLock: boolean;
}

/** A destructive action cannot be advised without a check. */
type SafeAdvice = Advice &
  ({ readonly action: Exclude<Advice["action"], "revoke" | "force_expire"> } | { readonly check: string });

interface Rule {
  readonly when: (lock: AdviceFacts) => boolean;
  readonly advice: SafeAdvice;
}

const none = (reason: string): SafeAdvice => ({ action: "none", reason, check: null });
const wait = (reason: string): SafeAdvice => ({ action: "wait", reason, check: null });
const investigate = (reason: string): SafeAdvice => ({ action: "investigate", reason, check: null });

/** The first matching rule wins. Reasons contain no numbers, so they also apply to a group of locks and stay true in a notification. */
const RULES: readonly Rule[] = [
  {
    when: isUndecided,
    advice: wait("Too few nodes are available to tell who holds the lock. Restore the nodes first."),
  },
  { when: (lock) => lock.verdict === "free" && !isProblem(lock), advice: none("The lock is free.") },
  {
    when: (lock) => lock.revoked && !lock.noExpiry,
    advice: wait("The lock was revoked. The old holder may keep working until it expires."),
  },
  {
    when: (lock) => lock.verdict === "leftover" && !isProblem(lock),
    advice: none("The remaining keys block no client and will expire."),
  },
  {
    when: (lock) => !isProblem(lock) && lock.usualHoldMs === null,
    advice: none("No baseline yet: too few holds were observed to tell whether this one is unusually long."),
  },
  { when: (lock) => !isProblem(lock), advice: none("Nothing unusual was observed.") },
  {
    when: (lock) => expiresSoon(lock) && !isRenewing(lock),
    advice: wait("The lock is about to expire, and no recent renewal was seen."),
  },
  {
    when: (lock) => lock.mayNotBeLock,
    advice: investigate("This key may not be a lock. Find out which application writes it."),
  },
  {
    when: (lock) => has(lock, "held_long") && has(lock, "queue_stalled") && isRenewing(lock) && isRevocable(lock),
    advice: {
      action: "revoke",
      reason: "The lock has been renewed for unusually long while other clients wait.",
      check: "Has the holder's work stopped, or are its writes protected by a fencing token?",
    },
  },
  {
    when: blocksWithoutMajority,
    advice: {
      action: "force_expire",
      reason: "No token has a majority, but the keys block other clients.",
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
    when: (lock) => has(lock, "stopped_renewing"),
    advice: investigate(
      "Renewals have stopped. The holder may have exited, or be paused or partitioned and still working. Check its process.",
    ),
  },
  {
    when: (lock) => has(lock, "queue_stalled"),
    advice: investigate(
      "Clients are waiting and the queue is not moving. Check whether the holder is making progress.",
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
    advice: investigate(
      "Similar locks are released or renewed sooner, but this may be a slow job. Check whether the holder is making progress.",
    ),
  },
  {
    when: (lock) => has(lock, "above_max_ttl"),
    advice: investigate("The TTL exceeds REDLOCK_MAX_TTL_MS. Lower the client's TTL or raise the setting."),
  },
];

const OTHERWISE = investigate(
  "The nodes do not all report the same key and TTL. Check them and the client's connections.",
);
const EACH_LOCK = investigate("No single advice is known to apply to all of these locks. Open each lock for its own.");

/** Decides what an operator should do. Following advice without a `check` never changes a key. */
export function advise(lock: AdviceFacts): Advice {
  return RULES.find(({ when }) => when(lock))?.advice ?? OTHERWISE;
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
  // `advise` returns one object per rule.
  return locks.slice(1).every(({ resource }) => adviseLock(resource) === advice) ? advice : EACH_LOCK;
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
  return lock.lastRenewedAt !== null && !has(lock, "stopped_renewing") && !has(lock, "minority");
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
