import * as z from "zod";
import { LOCK_IDS } from "../../logic/names/resource-id";

export const TRACE_MS_MAX = 30_000;
export const TRACE_MS_DEFAULT = 5000;
export const TRACE_BYTES_MAX = 64 * 2 ** 20;

/** Shown before a trace starts. */
export const TRACE_COST = `A trace runs MONITOR on one node. This raises its CPU load and can halve the throughput of a busy server. The node sends every command, including its data, to the console until the trace ends or reaches ${TRACE_BYTES_MAX / 2 ** 20} MiB. Only addresses, client names, times and counts are kept.`;

/** The target of a trace without a lock, in the audit log. */
export const ALL_KEYS = "*";

const count = z.number().int().nonnegative();

const connectionFields = {
  address: z.string(),
  /** From CLIENT SETNAME. */
  name: z.string().nullable(),
};

/** Connections that used the lock's key: holders first, then waiters. */
const clientsSchema = z.array(
  z.strictObject({ ...connectionFields, role: z.enum(["holder", "waiter", "other"]), commands: count }),
);

/** Shown with the steps of a trace. */
export const STEPS_ARE_INFERRED = "MONITOR shows commands without their replies, so outcomes are inferred.";

/** The latest, oldest first. */
const stepsSchema = z.array(
  z.strictObject({
    /** Unix time in milliseconds. */
    at: count,
    address: z.string(),
    /** Of the connection, if it has one. */
    name: z.string().optional(),
    kind: z.enum(["acquired", "refused", "renewed", "deleted"]),
    /** With `acquired` and `renewed`: when that hold ended, at most the end of the trace. */
    until: count.optional(),
  }),
);

export const conclusionSchema = z.strictObject({
  kind: z.enum(["unchecked_delete", "separate_expire", "saturated", "data_key"]),
  /** What was seen, and its cure. */
  text: z.string(),
  /** The end of its trace, Unix time in milliseconds. */
  at: count,
  /** A later trace saw the lock used without this mistake. */
  isOutdated: z.boolean().optional(),
});
export type Conclusion = z.infer<typeof conclusionSchema>;

export const CONCLUSION_LABELS: Readonly<Record<Conclusion["kind"], string>> = {
  unchecked_delete: "deleted without comparing the token",
  separate_expire: "TTL set in a second step",
  saturated: "saturated",
  data_key: "blocked by a data key",
};

export const CONCLUSION_IS_OUTDATED = "A later trace saw the lock used without this mistake.";

/** A conclusion in the audit log. This is a stored format. */
export const storedConclusionSchema = z.object({
  ...conclusionSchema.shape,
  /** Empty if `nameHash` stands for it. */
  resource: z.string(),
  nameHash: z.string().optional(),
  /** The start of its trace. */
  from: count,
  /** When the holds ended that it is about. Without it, it is about all holds of the trace. */
  ends: z.array(count).optional(),
});
export type StoredConclusion = z.infer<typeof storedConclusionSchema>;

const runFields = {
  node: z.string(),
  /** How long MONITOR ran. */
  durationMs: z.number(),
  endedBy: z.enum(["duration", "byte_limit", "cancelled", "connection_lost"]),
  /** What the result may be missing, and why. */
  notes: z.array(z.string()),
};

export const traceSchema = z.strictObject({
  clients: clientsSchema,
  steps: stepsSchema,
  conclusions: z.array(conclusionSchema),
  /** Unix time in milliseconds. */
  startedAt: count,
  ...runFields,
});
export type Trace = z.infer<typeof traceSchema>;

export const refusedKeysSchema = z.strictObject({
  /** Keys that clients failed to take at least twice, those with the most attempts first. Deduplication keys are refused too. */
  refused: z.array(
    z.strictObject({
      ...LOCK_IDS,
      resource: z.string(),
      /** Set if the lock is one field of a hash, which the console can neither list nor release. */
      field: z.string().nullable(),
      /** How to clear such a field. */
      fieldAdvice: z.string().optional(),
      attempts: count,
      /** It is a confirmed lock, possibly through this trace. Otherwise a rule can confirm it. */
      isConfirmed: z.boolean(),
      /** False if it was released, expired or changed hands during the trace. */
      hasSameHolder: z.boolean(),
      conclusions: z.array(conclusionSchema),
      clients: z.array(z.strictObject({ ...connectionFields, attempts: count })),
    }),
  ),
  ...runFields,
});
export type RefusedKeys = z.infer<typeof refusedKeysSchema>;

const waitFields = {
  /** Connections that were refused, and the longest time for which one was seen to try. */
  waiters: count,
  waitedMs: count,
};

/** What the audit log records of a key that had one holder throughout a trace. This is a stored format. */
export const traceFindingSchema = z.object({
  resource: z.string(),
  fingerprint: z.string(),
  /** Its value is a token, which no later holder has. */
  isUnique: z.boolean(),
  ...waitFields,
  /** Clients were refused throughout the trace. */
  isBlocking: z.boolean(),
  confirms: z.boolean(),
});
export type TraceFinding = z.infer<typeof traceFindingSchema>;

/** The latest trace of a lock's current hold, or else the latest of a lock that has a conclusion. Only the former has waiters and clients. */
export const lastTraceSchema = z.strictObject({
  /** Its end, Unix time in milliseconds. */
  at: count,
  durationMs: count,
  ...waitFields,
  /** Null for viewers, and in a process that did not run the trace. */
  clients: clientsSchema.nullable(),
  /** Empty in the same cases. */
  steps: stepsSchema,
  /** The latest of each kind, from the traces of the last week. */
  conclusions: z.array(conclusionSchema),
});

export function toConclusion({ kind, text, at, isOutdated }: StoredConclusion): Conclusion {
  return { kind, text, at, ...(isOutdated && { isOutdated }) };
}

/** A trace that is shown only for its conclusions says nothing about the waiters of the current hold. */
export function hasWaiterCount({ waiters, conclusions }: z.infer<typeof lastTraceSchema>): boolean {
  return waiters > 0 || conclusions.length === 0;
}
