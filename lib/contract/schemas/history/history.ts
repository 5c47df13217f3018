import * as z from "zod";
import { clientIdentitySchema } from "../holders/clients";
import { severitySchema } from "../issues/impact";
import { actionFields, momentSchema } from "../locks/inputs";
import { lockStatusSchema, verdictSchema } from "../locks/states";
import { count, epochMs } from "../numbers";
import { doubleHolderSchema, rerunSchema } from "./incidents";
import { evidenceKindSchema } from "./past";
import { type ServerEvent, serverEventSchema } from "./server-events";

const nodeStateSchema = z
  .string()
  .describe("The node's `condition` as in `GET /cluster`, `login_refused`, or `unknown` if no console was observing.");

// `GET /history`: what the store has measured between two times.

export const SERVER_EVENT_KINDS = serverEventSchema.shape.kind.options;

/** Kinds of events. */
export const HISTORY_KINDS = [
  "action",
  "double_holder",
  "rerun",
  "outage",
  "node",
  "stuck",
  "ttl",
  "gap",
  ...SERVER_EVENT_KINDS,
] as const;
export type HistoryKind = (typeof HISTORY_KINDS)[number];

const timeZoneSchema = z
  .string()
  .max(64)
  .refine((timeZone) => {
    try {
      return new Intl.DateTimeFormat("en-GB", { timeZone }) !== undefined;
    } catch {
      return false;
    }
  }, "a time zone such as Europe/Berlin");

/** `from` and `to` are the last 24 hours when left out. The other fields of actions choose events. */
export const historyQuerySchema = z.strictObject({
  ...actionFields,
  kind: z.enum(HISTORY_KINDS).optional().describe("Only events of this type."),
  tz: timeZoneSchema.default("UTC").describe("IANA time zone of the summary."),
});

const lasting = {
  at: epochMs.describe("Start of the period (Unix time in ms)."),
  until: epochMs.nullable().describe("End of the period (Unix time in ms); null while it lasts."),
};
const ending = { isEndKnown: z.boolean() };

const eventSchema = z
  .discriminatedUnion("kind", [
    z.strictObject({
      at: epochMs,
      kind: z.literal("action").describe("An entry of the audit log."),
      id: z.string().describe("The action's `correlationId` in the audit log."),
      action: z.string().describe("Name of the action, such as `lock.force_expired`."),
      target: z.string(),
      subject: z
        .string()
        .optional()
        .describe(
          "What a silence, rule or node start applies to, where `target` alone does not say. " +
            "For an action on several resources, the one that the filter matches, unless that is `target`.",
        ),
      resources: count.optional().describe("Number of resources, where there are several."),
      oldKeysOnly: z.literal(true).optional().describe("The action finished an earlier force-expire."),
      emergency: z.literal(true).optional().describe("The action was `force-expire --emergency`."),
      actor: z.string(),
      reason: z.string().nullable().describe("Reason that the user gave; null if none."),
      outcome: z.string().nullable().describe("Result of the action; null if none was recorded."),
    }),
    z.strictObject({
      at: epochMs,
      kind: z.literal("double_holder").describe("Two clients may have held one lock."),
      incident: doubleHolderSchema.describe("Details of the overlap."),
    }),
    z.strictObject({
      ...lasting,
      ...ending,
      kind: z.literal("outage").describe("Too few nodes could vote."),
      voting: count.describe("Smallest number of nodes that could vote."),
      n: count,
      nodes: z.array(z.string()).describe("IDs of the nodes that could not vote."),
    }),
    z.strictObject({
      ...lasting,
      ...ending,
      kind: z.literal("node").describe("A node could not vote, or only slowly."),
      node: z.string(),
      state: nodeStateSchema,
    }),
    z.strictObject({
      ...lasting,
      kind: z
        .literal(["stuck", "ttl"])
        .describe("One lock, or several with similar names, were stuck or had a missing or unusually long TTL."),
      name: z.string().describe("The resource, or a pattern of names such as `orders:*`."),
      locks: count.describe("Number of locks."),
      severity: severitySchema.describe("Worst severity among the locks."),
      evidence: z.array(evidenceKindSchema),
      client: clientIdentitySchema
        .optional()
        .describe("Holder of all the locks; absent unless that is one identified client."),
    }),
    z.strictObject({
      ...lasting,
      kind: z.literal("gap").describe("A period without records: no console was observing, unless `deleted` is set."),
      deleted: z.literal(true).optional().describe("Records of this period were deleted."),
    }),
    z.strictObject({
      ...lasting,
      kind: z.literal("more").describe("Stands for events that are too many to list."),
      count: count.describe("Number of events that are not listed."),
    }),
    serverEventSchema,
    rerunSchema,
  ])
  .meta({ title: "HistoryEvent" });

export const historySchema = z
  .strictObject({
    from: epochMs,
    to: epochMs,
    defaultFrom: epochMs
      .nullable()
      .optional()
      .describe("Start of the most recent data, whatever the requested range (Unix time in ms); null without data."),
    stepMs: epochMs.describe("Length of each step in `locks` (ms)."),
    quorum: z
      .array(
        z.strictObject({
          at: epochMs,
          voting: count.nullable().describe("Number of voting nodes; null if no console was observing."),
          n: count,
        }),
      )
      .describe("Number of voting nodes over time. Each entry applies until the next."),
    nodes: z
      .array(
        z.strictObject({
          node: z.string(),
          states: z
            .array(
              z.strictObject({
                at: epochMs,
                state: nodeStateSchema,
              }),
            )
            .describe("State changes. Each applies until the next."),
        }),
      )
      .describe("State of each node over time."),
    locks: z
      .array(
        z.strictObject({
          at: epochMs.describe("Start of the step (Unix time in ms)."),
          held: count.describe("Peak number of `held` locks."),
          atRisk: count.describe("Peak number of `at_risk` locks."),
          possiblyHeld: count.describe("Peak number of `possibly_held` locks."),
          split: count.describe("Peak number of `split` locks."),
          leftover: count.describe("Peak number of `leftover` locks."),
          withQuorum: count.describe("Peak number of locks that were `held` or `at_risk` at the same time."),
        }),
      )
      .describe("Peak number of confirmed locks in each step, by verdict. A missing step was not measured."),
    events: z.array(eventSchema).describe("Events in the range, newest first."),
    summary: z.string().describe("What happened, as sentences for a ticket."),
    omissions: z
      .array(
        z.strictObject({
          cause: z.enum(["deleted", "limit"]).describe("With `limit`, a shorter range has the missing events."),
          text: z.string().describe("What is missing, as a sentence."),
        }),
      )
      .optional()
      .describe("Why `events` may be incomplete; absent if nothing is missing but actions that are counted as `more`."),
  })
  .meta({ title: "History" });

export const momentQuerySchema = z.strictObject({
  at: momentSchema.describe("The time to look up, in ISO 8601 or as Unix time in ms."),
});

/** Nodes and problem locks as they were at one time. */
export const historyMomentSchema = z
  .strictObject({
    at: epochMs.describe("The time that is described (Unix time in ms)."),
    voting: count.nullable().describe("Number of voting nodes; null if no console was observing."),
    n: count,
    nodes: z
      .array(
        z.strictObject({
          node: z.string(),
          state: nodeStateSchema,
          since: epochMs
            .nullable()
            .describe("When the state began (Unix time in ms); null if before the console started."),
        }),
      )
      .describe("State of each node at that time."),
    problems: count.nullable().describe("Number of locks that needed attention; null when it is not known."),
    locks: z
      .array(
        z.strictObject({
          resource: z.string(),
          family: z.string().optional(),
          fingerprint: z.string().nullable(),
          client: clientIdentitySchema.optional().describe("The holder; absent unless it is an identified client."),
          verdict: verdictSchema,
          status: lockStatusSchema,
          severity: severitySchema,
          evidence: z.array(evidenceKindSchema),
          since: epochMs.describe("When the lock entered this state (Unix time in ms)."),
          until: epochMs.describe("Until when the lock was seen in this state (Unix time in ms)."),
        }),
      )
      .describe("The locks with the worst issues, each in its state at that time."),
    doubleHolders: z.array(doubleHolderSchema).describe("Overlaps of two holders at that time."),
  })
  .meta({ title: "HistoryMoment" });

export type HistoryMoment = z.infer<typeof historyMomentSchema>;
export type History = z.infer<typeof historySchema>;
export type HistoryEvent = History["events"][number];

export function isServerEvent(event: HistoryEvent): event is ServerEvent {
  return SERVER_EVENT_KINDS.some((kind) => kind === event.kind);
}
