import * as z from "zod";
import { LOCK_STATUSES } from "../../logic/locks/lock-status";
import { clientIdentitySchema } from "../holders/clients";
import { severitySchema } from "../issues/impact";
import { actionFields, momentSchema, VERDICTS } from "../locks/inputs";
import { count, epochMs } from "../numbers";
import { doubleHolderSchema, rerunSchema } from "./incidents";
import { EVIDENCE_KINDS } from "./past";
import { type ServerEvent, serverEventSchema } from "./server-events";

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
  kind: z.enum(HISTORY_KINDS).optional(),
  /** Time zone of the summary. */
  tz: timeZoneSchema.default("UTC"),
});

/** From `at` on. `until` is null while it lasts. */
const lasting = { at: epochMs, until: epochMs.nullable() };
/** False when no console was running at its end, so that it may have lasted longer. */
const ending = { isEndKnown: z.boolean() };

const eventSchema = z.discriminatedUnion("kind", [
  z.strictObject({
    at: epochMs,
    kind: z.literal("action"),
    /** `correlationId` in the record. */
    id: z.string(),
    action: z.string(),
    target: z.string(),
    /** What a silence, rule or node start applies to, where `target` alone does not say. */
    subject: z.string().optional(),
    /** Number of resources, where there are several. */
    resources: count.optional(),
    /** Set for `force-expire --emergency`. */
    emergency: z.literal(true).optional(),
    actor: z.string(),
    reason: z.string().nullable(),
    /** Null when it is not known: the console ended before it could be recorded. */
    outcome: z.string().nullable(),
  }),
  z.strictObject({ at: epochMs, kind: z.literal("double_holder"), incident: doubleHolderSchema }),
  /** Too few nodes could vote. */
  z.strictObject({
    ...lasting,
    ...ending,
    kind: z.literal("outage"),
    voting: count,
    n: count,
    nodes: z.array(z.string()),
  }),
  /** A node that could not vote, or only slowly. */
  z.strictObject({ ...lasting, ...ending, kind: z.literal("node"), node: z.string(), state: z.string() }),
  /** Locks that were stuck, or had a missing or unusually long TTL, at the same time: one, or several with similar names. */
  z.strictObject({
    ...lasting,
    kind: z.literal(["stuck", "ttl"]),
    /** The resource, or a pattern of names such as `orders:*`. */
    name: z.string(),
    locks: count,
    /** The worst among them. */
    severity: severitySchema,
    evidence: z.array(z.enum(EVIDENCE_KINDS)),
    /** The holder of them all, where that is one identified client. */
    client: clientIdentitySchema.optional(),
  }),
  /** No console was running. With `deleted`, one may have been, but records of this time were deleted. */
  z.strictObject({ ...lasting, kind: z.literal("gap"), deleted: z.literal(true).optional() }),
  /** Events that are not listed one by one, since there are too many. */
  z.strictObject({ ...lasting, kind: z.literal("more"), count }),
  serverEventSchema,
  rerunSchema,
]);

export const historySchema = z.strictObject({
  from: epochMs,
  to: epochMs,
  /** Start of the most recent data, whatever the requested range; null without data. */
  defaultFrom: epochMs.nullable().optional(),
  /** Distance of the entries of `locks`, milliseconds. */
  stepMs: epochMs,
  /** From `at` on until the next entry. `voting` is null where no console was running. */
  quorum: z.array(z.strictObject({ at: epochMs, voting: count.nullable(), n: count })),
  /** `state` is a `condition` of `GET /cluster`, or `unknown` where no console was running. */
  nodes: z.array(
    z.strictObject({ node: z.string(), states: z.array(z.strictObject({ at: epochMs, state: z.string() })) }),
  ),
  /** Largest number in each step, by verdict. A missing step was not measured. */
  locks: z.array(
    z.strictObject({
      at: epochMs,
      held: count,
      atRisk: count,
      possiblyHeld: count,
      split: count,
      leftover: count,
    }),
  ),
  /** Newest first. */
  events: z.array(eventSchema),
  /** What happened, as sentences for a ticket. */
  summary: z.string(),
  /** The same sentences one by one, without the range. */
  summaryItems: z.array(z.string()).optional(),
});

export const momentQuerySchema = z.strictObject({ at: momentSchema });

/** Nodes and problem locks as they were at one time. */
export const historyMomentSchema = z.strictObject({
  at: epochMs,
  /** Null where no console was running. */
  voting: count.nullable(),
  n: count,
  /** `since` is null when it was so before the console was started. */
  nodes: z.array(z.strictObject({ node: z.string(), state: z.string(), since: epochMs.nullable() })),
  /** Number of locks that needed attention; null when it is not known. */
  problems: count.nullable(),
  /** The worst of them, each in its state at that time. */
  locks: z.array(
    z.strictObject({
      resource: z.string(),
      family: z.string().optional(),
      fingerprint: z.string().nullable(),
      client: clientIdentitySchema.optional(),
      verdict: z.enum(VERDICTS),
      status: z.enum(LOCK_STATUSES),
      severity: severitySchema,
      evidence: z.array(z.enum(EVIDENCE_KINDS)),
      since: epochMs,
      until: epochMs,
    }),
  ),
  /** Locks that two clients held then. */
  doubleHolders: z.array(doubleHolderSchema),
});

export type HistoryMoment = z.infer<typeof historyMomentSchema>;
export type History = z.infer<typeof historySchema>;
export type HistoryEvent = History["events"][number];

export function isServerEvent(event: HistoryEvent): event is ServerEvent {
  return SERVER_EVENT_KINDS.some((kind) => kind === event.kind);
}
