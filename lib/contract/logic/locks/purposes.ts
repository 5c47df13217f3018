// What a lock is for. Everything that differs between a mutex, a scheduled task, a leader and the others is in this table.

import type { Evidence } from "../../schemas/history/past";

/** A rule cannot declare `shared`, because only a layout can list several holders. */
export const RULE_INTENTS = ["mutex", "job", "schedule", "unique", "leader", "expire"] as const;
export const PURPOSE_KINDS = [...RULE_INTENTS, "shared"] as const;

export type Purpose = (typeof PURPOSE_KINDS)[number];

export interface PurposeRow {
  readonly label: string;
  /** What a hold means. */
  readonly meaning: string;
  /** What the application suffers while a hold is overdue. */
  readonly impact: string | null;
  /** The first step for an overdue hold, where the general advice would mislead. */
  readonly firstStep: string | null;
  /** The last resort for work that hangs and cannot be canceled. */
  readonly ifItHangs?: string;
  /** Null if the length of a hold says nothing: it is then not learned, and only a rule limits it. */
  readonly age: AgeLimits | null;
  /** Whether a key without a TTL is a fault at any age. */
  readonly needsTtl: boolean;
  /** The conditions that are normal for such a lock. */
  readonly ignores: readonly Evidence["kind"][];
}

export interface AgeLimits {
  /** The earliest warning, and the earliest critical issue, that follow from the normal holds. */
  readonly unusualMs: number;
  readonly stuckMs: number;
  /** The worst that a comparison with other names of the family can give. */
  readonly byFamily: "critical" | "warning" | "none";
  /** The limits of an unbounded hold until enough normal ones are known. `foundMs` is the warning for a key of unknown age. */
  readonly initial: { readonly warningMs: number; readonly foundMs: number; readonly criticalMs: number };
  /** Its TTL is a last resort, such as a day, so its holds count as unbounded, like those without a TTL. */
  readonly isUnbounded: boolean;
  /** A shorter hold only tested whether the lock is free. */
  readonly probeMs: number;
}

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;

const RUNNING_WORK: AgeLimits = {
  unusualMs: 30_000,
  stuckMs: 5 * MINUTE_MS,
  byFamily: "critical",
  initial: { warningMs: 10 * MINUTE_MS, foundMs: MINUTE_MS, criticalMs: 6 * HOUR_MS },
  isUnbounded: false,
  probeMs: 0,
};

const REFUSALS = ["clients_refused", "accessed"] as const;
const LONG_HOLD = ["held_long", "renewed_long", "queue_stalled", ...REFUSALS] as const;

export const PURPOSES: Readonly<Record<Purpose, PurposeRow>> = {
  mutex: {
    label: "Mutex",
    meaning: "Work is running, and no other client can take the lock.",
    impact: null,
    firstStep: null,
    age: RUNNING_WORK,
    needsTtl: false,
    ignores: [],
  },
  job: {
    label: "Queue job",
    meaning: "A worker has the job. Without this key, the queue runs the job again.",
    impact: "The job has not finished, and no other worker can take it.",
    firstStep: "Look for the job in its worker's log.",
    ifItHangs: "stop that worker with its children. Once the lock expires, the queue gives the job to another one.",
    age: RUNNING_WORK,
    needsTtl: true,
    ignores: ["accessed"],
  },
  schedule: {
    label: "Scheduled task",
    meaning: "A scheduled task is running, and its next runs are skipped meanwhile.",
    impact: "This task's runs are being skipped.",
    firstStep: "Check on each scheduler host whether the task is still running.",
    ifItHangs: "stop the task's process with its children.",
    age: { ...RUNNING_WORK, byFamily: "none", isUnbounded: true, probeMs: 10 },
    needsTtl: false,
    ignores: REFUSALS,
  },
  unique: {
    label: "Unique job",
    meaning: "A job is queued, delayed, retrying or running, and its duplicates are dropped.",
    impact: "Duplicates of this job are being dropped.",
    firstStep:
      "Look for the job in the queue first: while it is queued, delayed, retrying or running, removing the lock lets a duplicate in.",
    age: {
      ...RUNNING_WORK,
      unusualMs: 15 * MINUTE_MS,
      stuckMs: 6 * HOUR_MS,
      byFamily: "warning",
      initial: { warningMs: HOUR_MS, foundMs: 15 * MINUTE_MS, criticalMs: Number.POSITIVE_INFINITY },
    },
    needsTtl: false,
    ignores: [...REFUSALS, "renewed_long", "connection_closed"],
  },
  leader: {
    label: "Leader",
    meaning: "A leader is expected to keep this lock for as long as it runs, while others wait.",
    impact: null,
    firstStep: null,
    age: null,
    needsTtl: true,
    ignores: LONG_HOLD,
  },
  expire: {
    label: "Left to expire on purpose",
    meaning: "The lock is left to expire on purpose, so its expiry, overlaps and an exited holder are not reported.",
    impact: null,
    firstStep: null,
    age: null,
    needsTtl: true,
    ignores: [
      ...LONG_HOLD,
      "holder_disconnected",
      "holder_unresponsive",
      "connection_closed",
      "stopped_renewing",
      "long_expiry",
      "expiring",
      "crash_loop",
    ],
  },
  shared: {
    label: "Shared",
    meaning: "Several clients can hold it at once.",
    impact: "Its oldest holder has not released it.",
    firstStep: "Look in your application's logs for work that began when the oldest holder was first seen.",
    ifItHangs: "stop that process with its children.",
    age: null,
    needsTtl: false,
    ignores: ["accessed", "renewed_long", "expiring", "connection_closed"],
  },
};
