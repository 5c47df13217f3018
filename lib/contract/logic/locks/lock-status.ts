interface LockStatusRow {
  /** The word on pages and in the CLI. */
  readonly label: string;
  readonly meaning: string;
  /** What an operator should do. */
  readonly action: string;
}

/** Every status by its name in the API, worst first. Help, tooltips and the manual show these texts. */
export const LOCK_STATUS_TABLE = {
  lost: {
    label: "lost",
    meaning: "Its keys were lost, but its holder may still rely on it.",
    action: "Check whether the holder is still working. Stop it if the work must not run twice.",
  },
  split: {
    label: "split",
    meaning:
      "The nodes have different tokens, and none has a quorum. No client that requires one holds the lock, but its keys may block everyone.",
    action: "Wait for the keys to expire, or check that no process relies on them and force-expire them.",
  },
  stuck: {
    label: "stuck",
    meaning:
      "It is held too long, may be deadlocked, or has a disconnected or unresponsive holder. The holder may still be working.",
    action: "Follow the steps on the lock's page. Force-expire it only after its work has stopped.",
  },
  blocking: {
    label: "blocking",
    meaning: "Other processes have been waiting for it. The holder may just be slow.",
    action: "Check that the holder is making progress.",
  },
  blocked: {
    label: "blocked by its queue",
    meaning: "Nobody holds it, but only the first waiter in its queue may acquire it.",
    action: "Check that the first waiter is still running.",
  },
  suspect: {
    label: "may be stuck",
    meaning:
      "It is held unusually long, or another process may be waiting for it. A leader or a long job looks the same.",
    action:
      "Check that the holder is making progress. If such holds are normal, add a rule with their expected hold time.",
  },
  crash_loop: {
    label: "crash loop",
    meaning: "Its holders keep dying soon after they start.",
    action: "Read their logs and exit codes.",
  },
  expiring: {
    label: "expires unreleased",
    meaning: "Its holds keep expiring instead of being released.",
    action:
      "If the work outlasts the TTL, raise the TTL or renew the lock. Otherwise check that its release works, or add a rule if it is meant to expire.",
  },
  no_expiry: {
    label: "no TTL",
    meaning: "The key has no TTL and never expires.",
    action: "Check that its work has stopped, then force-expire it. Make the application set a TTL.",
  },
  no_leader: {
    label: "no leader",
    meaning: "No process holds this leader lock.",
    action: "Start the process that should hold it.",
  },
  possibly_held: {
    label: "unknown",
    meaning: "Whether it is held depends on nodes that are down, not voting or just restarted.",
    action: "Treat it as held, and check the Nodes page.",
  },
  leftover: {
    label: "leftover",
    meaning: "Keys remain on less than a quorum of nodes, typically after a crash or a failed acquire.",
    action: "Wait for the keys to expire. If they block other processes, follow the steps on the lock's page.",
  },
  at_risk: {
    label: "at risk",
    meaning: "It is held, but it cannot be extended, or its holder may lose the quorum if one more node loses the key.",
    action: "Restore the nodes that are down, and restart no others.",
  },
  expiry: {
    label: "unusual TTL",
    meaning: "The TTL is unusually long, exceeds the configured maximum, or differs between nodes.",
    action: "Check the TTL that the application sets, and its unit.",
  },
  revoked: {
    label: "revoked",
    meaning: "Revoked by an operator. Nobody can acquire it until it expires.",
    action: "Wait, or check that the old holder has stopped and force-expire it.",
  },
  held: {
    label: "held",
    meaning: "One process holds it on a quorum of nodes.",
    action: "Nothing.",
  },
  possible: {
    label: "possible lock",
    meaning: "This key may not be a lock, so it raises no issues or alerts.",
    action: "On the Overview, confirm whether such keys are locks.",
  },
  free: {
    label: "free",
    meaning: "No key on any node that responded.",
    action: "If a client still cannot acquire it, look for errors and evictions on its page.",
  },
} as const satisfies Record<string, LockStatusRow>;

export type LockStatusKind = keyof typeof LOCK_STATUS_TABLE;

export const LOCK_STATUSES = Object.keys(LOCK_STATUS_TABLE) as [LockStatusKind, ...LockStatusKind[]];

export const LOCK_STATUS_LABELS = Object.fromEntries(
  LOCK_STATUSES.map((status): [LockStatusKind, string] => [status, LOCK_STATUS_TABLE[status].label]),
) as Readonly<Record<LockStatusKind, string>>;

interface Shown {
  readonly status: LockStatusKind;
  readonly verdict: LockStatusKind;
}

/** The verdict's label if the status does not imply it, as for a lock without TTL that is also split. */
export function getSecondaryVerdict({ status, verdict }: Shown): string | null {
  const isImplied = status === verdict || ["possible", "blocked", "lost"].includes(status) || verdict === "held";
  return isImplied ? null : LOCK_STATUS_LABELS[verdict];
}

/** Whether a row shows a status. One such as "no TTL (split)" shows two. */
export function showsStatus(lock: Shown, status: LockStatusKind): boolean {
  return lock.status === status || (lock.verdict === status && getSecondaryVerdict(lock) !== null);
}

/** For example "held", "stuck" or "no TTL (split)". */
export function formatLockStatus(lock: Shown): string {
  const verdict = getSecondaryVerdict(lock);
  return LOCK_STATUS_LABELS[lock.status] + (verdict === null ? "" : ` (${verdict})`);
}
