import * as z from "zod";
import { LOCK_IDS } from "../../logic/names/resource-id";
import { risingSchema } from "../cluster/rising";
import { count } from "../numbers";
import { joinedTraceSchema } from "./joined-trace";
import { traceAnswerSchema } from "./trace-answer";
import { commandListSchema, conclusionKindSchema } from "./trace-commands";

export const TRACE_MS_MAX = 30_000;
export const TRACE_MS_DEFAULT = 5000;
export const TRACE_BYTES_MAX = 64 * 2 ** 20;

/** Shown before a trace starts. */
export const TRACE_COST = `MONITOR raises a node's CPU load, and can halve the throughput of a busy one. A large write blocks it while it prints the value, about a second for 5 MB of binary data. A traced node sends every command, including its data, to the console until the trace ends or reaches ${TRACE_BYTES_MAX / 2 ** 20} MiB. The console keeps no values.`;

/** The target of a trace without a lock, in the audit log. */
export const ALL_KEYS = "*";

const connectionFields = {
  address: z.string().describe("The client's `host:port`, as the server sees it."),
  name: z.string().nullable().describe("Name from CLIENT SETNAME; null if unset."),
};

const clientsSchema = z
  .array(
    z
      .strictObject({
        ...connectionFields,
        role: z
          .enum(["holder", "waiter", "other"])
          .describe("The connection's relation to the lock at the end of the trace."),
        commands: count.describe("Number of the connection's commands on the key."),
      })
      .meta({ title: "TraceClient" }),
  )
  .describe("Connections that used the lock's key: holders first, then waiters.");

export const NO_COMMANDS = "The trace saw no command on this key.";

const stepsSchema = z
  .array(
    z
      .strictObject({
        at: count,
        address: z.string().describe("The client's `host:port`, as the server sees it."),
        name: z.string().optional().describe("Name from CLIENT SETNAME; absent if unset."),
        kind: z
          .enum(["acquired", "refused", "renewed", "deleted"])
          .describe("What the command did. It is inferred, since MONITOR shows no replies."),
        until: count
          .optional()
          .describe(
            "With `acquired` and `renewed`: when that hold ended, at most the end of the trace (Unix time in ms).",
          ),
      })
      .meta({ title: "TraceStep" }),
  )
  .describe("The latest operations on the key, oldest first.");

export const conclusionSchema = z
  .strictObject({
    kind: conclusionKindSchema.describe("Type of mistake or problem."),
    text: z.string().describe("What was seen, and how to fix it."),
    at: count.describe("When the trace ended (Unix time in ms)."),
    isOutdated: z.boolean().optional().describe("A later trace saw the lock used without this mistake."),
  })
  .meta({ title: "TraceConclusion" });
export type Conclusion = z.infer<typeof conclusionSchema>;

export const CONCLUSION_LABELS: Readonly<Record<Conclusion["kind"], string>> = {
  unchecked_delete: "deleted without comparing the token",
  separate_expire: "TTL set in a second step",
  saturated: "clients wait for each other",
  data_key: "blocked by a data key",
  unconditional_write: "written without NX",
  mismatched_release: "release does not match",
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
  node: z.string().describe("ID of the traced node. Of several, the one that all fields but `joined` describe."),
  durationMs: z.number().describe("How long MONITOR ran (ms)."),
  endedBy: z
    .enum(["duration", "byte_limit", "cancelled", "connection_lost"])
    .meta({ title: "TraceEnd" })
    .describe("Why the trace ended. Unless it is `duration`, clients may be missing."),
  rising: risingSchema,
};

export const traceSchema = z
  .strictObject({
    server: z.string().optional().describe("In a Redis Cluster: address of the primary of the key's shard."),
    clients: clientsSchema,
    steps: stepsSchema,
    ...commandListSchema.shape,
    joined: joinedTraceSchema.optional(),
    answer: traceAnswerSchema.optional(),
    conclusions: z.array(conclusionSchema),
    otherTraffic: z
      .strictObject({
        commands: count.describe("Number of commands on other keys of this node and database."),
        similarKeys: z
          .array(z.string())
          .describe("Up to five of those keys that contain the name, and that you may see; the busiest first."),
        hasKey: z.boolean().nullable().describe("The traced key existed at the end; null if it could not be read."),
      })
      .optional()
      .describe("Present if the trace saw no command on its key."),
    startedAt: count.describe("When the trace began (Unix time in ms)."),
    ...runFields,
  })
  .meta({ title: "Trace" });
export type Trace = z.infer<typeof traceSchema>;

export const runningTraceSchema = z
  .strictObject({
    ...commandListSchema.shape,
    joined: joinedTraceSchema.optional(),
    answer: traceAnswerSchema.optional(),
    startedAt: count.describe("When the trace began (Unix time in ms)."),
  })
  .meta({ title: "RunningTrace" });
export type RunningTraceRows = z.infer<typeof runningTraceSchema>;

export const refusedKeysSchema = z
  .strictObject({
    refused: z
      .array(
        z.strictObject({
          ...LOCK_IDS,
          resource: z.string(),
          field: z
            .string()
            .nullable()
            .describe(
              "The hash field that is the lock, which the console can neither list nor release; " +
                "null if the lock is a whole key.",
            ),
          fieldAdvice: z.string().optional().describe("How to clear the hash field; absent without `field`."),
          attempts: count.describe("Number of failed attempts."),
          isConfirmed: z
            .boolean()
            .describe("The key is a confirmed lock, possibly through this trace. Otherwise a rule can confirm it."),
          hasSameHolder: z
            .boolean()
            .describe("False if the lock was released, expired or changed hands during the trace."),
          conclusions: z.array(conclusionSchema),
          clients: z
            .array(
              z.strictObject({
                ...connectionFields,
                attempts: count.describe("Number of the connection's failed attempts."),
              }),
            )
            .describe("Connections that were refused."),
        }),
      )
      .describe(
        "Keys that clients failed to take at least twice, those with the most attempts first. " +
          "Deduplication keys are refused too.",
      ),
    notes: z.array(z.string()).describe("What the result may be missing, and why."),
    ...runFields,
  })
  .meta({ title: "RefusedKeys" });
export type RefusedKeys = z.infer<typeof refusedKeysSchema>;

const waitFields = {
  waiters: count.describe("Number of connections that were refused."),
  waitedMs: count.describe("Longest time for which one connection was seen to try (ms)."),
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
  /** The refused clients tried to write a value like the stored one. */
  offersSameForm: z.boolean().optional(),
});
export type TraceFinding = z.infer<typeof traceFindingSchema>;

/**
 * The latest trace of a lock's current hold, or else the latest that has a conclusion or commands. Only the former has
 * waiters and clients. The commands are absent wherever the steps are withheld.
 */
export const lastTraceSchema = z
  .strictObject({
    at: count.describe("When the trace ended (Unix time in ms)."),
    durationMs: count.describe("How long the trace ran (ms)."),
    ...waitFields,
    clients: clientsSchema
      .nullable()
      .describe("Connections that used the key; null for viewers, and on a console that did not run the trace."),
    steps: stepsSchema.describe(
      "The latest operations on the key; empty for viewers, and on a console that did not run the trace.",
    ),
    ...commandListSchema.partial().shape,
    joined: joinedTraceSchema.optional(),
    answer: traceAnswerSchema.optional(),
    conclusions: z
      .array(conclusionSchema)
      .describe("The latest conclusion of each kind, from the traces of the last week."),
  })
  .meta({ title: "LastTrace" });

export function toConclusion({ kind, text, at, isOutdated }: StoredConclusion): Conclusion {
  return { kind, text, at, ...(isOutdated && { isOutdated }) };
}

/** A trace that is shown only for its conclusions or commands says nothing about the waiters of the current hold. */
export function hasWaiterCount({ waiters, conclusions, commands = [] }: z.infer<typeof lastTraceSchema>): boolean {
  return waiters > 0 || conclusions.length + commands.length === 0;
}
