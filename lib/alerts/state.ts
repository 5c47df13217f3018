import * as z from "zod";
import { ALERT_CAUSES, occurrenceSchema, silenceSchema, successorSchema } from "@/lib/contract";

// What is stored about the alerts of one cluster: one JSON document, so that a change is written whole or not at all.

const epochMs = z.number();

/** A problem as it was last seen. */
const problemSchema = z.object({
  id: z.string(),
  cause: z.enum(ALERT_CAUSES),
  /** The kind of the issue behind a lock alert. Missing in overflow alerts and in those of earlier versions. */
  issueKind: z.string().optional(),
  /** The issue that the alert has taken over: see `continueAlerts`. */
  issueId: z.string().optional(),
  title: z.string(),
  text: z.string(),
  nextStep: z.string(),
  /** Replaces `nextStep` for webhooks, and for those who may see the address of the first lock's holder. */
  operatorStep: z.string().optional(),
  runbookUrl: z.string().optional(),
  /** Path of the page about it. */
  page: z.string(),
  /** The nodes that it is about. */
  nodes: z.array(z.string()),
  /** The first locks that it is about, each with the nodes that have its key. */
  locks: z.array(
    z.object({
      resource: z.string(),
      fingerprint: z.string().nullable(),
      nodes: z.array(z.string()),
      /** Both are missing in alerts of earlier versions. */
      family: z.string().optional(),
      confirmedBy: z.string().optional(),
      /** Of its holder. Viewers must not get the host, so it is in neither `text` nor `nextStep`. */
      connection: z.object({ status: z.enum(["open", "closed", "unknown"]), host: z.string() }).optional(),
    }),
  ),
  /** For lock alerts: the first names, the number of locks, and whether all of them were silenced. */
  scope: z.object({ resources: z.array(z.string()), count: z.number(), isSilenced: z.boolean() }).optional(),
  /** For overlaps: their first holders, if these are few and all identified. */
  holders: z.array(z.object({ name: z.string(), pid: z.number() })).optional(),
  /** When it ends at the latest; null = not known. */
  until: epochMs.nullable(),
});

/** How the holds of a resolved alert ended, and what remains to be done. */
const endingSchema = z.object({ text: z.string(), nextStep: z.string().optional() });

/** What a lock alert had before it was last seen, since its locks may end one after another. */
const earlierSchema = z.object({
  /** The first holds that have left it, each with its end as last known. */
  holds: z.array(z.object({ resource: z.string(), fingerprint: z.string().nullable(), end: z.string() })),
  /** A lower bound on the number of all its holds. */
  total: z.number(),
  /** Its greatest number of locks, and its title at that time. */
  peak: z.object({ count: z.number(), title: z.string() }),
});

/** A hold or overlap that an alert has or has had, see `members.ts`. */
const memberSchema = z.object({
  resource: z.string(),
  /** For an overlap, the ID of its incident. */
  fingerprint: z.string().nullable(),
  isProven: z.boolean().optional(),
  number: z.number(),
  /** Null while it is not in the alert. */
  since: epochMs.nullable(),
  hasEnded: z.boolean().optional(),
});

/** Who was told of an alert. */
const toldSchema = z.object({
  /** Since when the alert lasted, as the message said; null when the last message was about its end. */
  since: epochMs.nullable(),
  /** Number of messages about its end. */
  ends: z.number(),
  /** When the last message was created, but always after the one before it, whatever the clock does. */
  at: epochMs.optional(),
  /** The alert's `growth` at that time. */
  growth: z.number().optional(),
  /** The number of its latest member at that time. */
  joined: z.number().optional(),
  /** Its least number of holds since then. */
  holdCount: z.number().optional(),
  /** The title of that message. */
  title: z.string().optional(),
  /** Messages about what the alert had gained: since it last began, and in all. */
  revision: z.number().optional(),
  updates: z.number().optional(),
  /** A message since it last began had a proven overlap. */
  hasProof: z.boolean().optional(),
  /** Its first message was due, but the queue was full. */
  isMissed: z.boolean().optional(),
  /** The message that announced it together with other alerts. */
  summary: z.object({ id: z.string(), title: z.string() }).optional(),
});

const alertSchema = problemSchema.extend({
  since: epochMs,
  /** When it first began, if it has ended and returned since. */
  firstSince: epochMs.optional(),
  /** The latest times that it had fired before `since`, newest first. */
  occurrences: z.array(occurrenceSchema.strip()).optional(),
  /** Since when it is known to be over. */
  goneAt: epochMs.nullable(),
  ending: endingSchema.optional(),
  /** Neither observed nor known to be resolved; `text` already says so. */
  isUnconfirmed: z.literal(true).optional(),
  /** For an overflow alert: counts the evaluations in which issues joined it. */
  growth: z.number().optional(),
  /** The first locks that it has had since it began. Missing in alerts of earlier versions. */
  allResources: z.array(z.string()).optional(),
  members: z.array(memberSchema).optional(),
  /** The number of its holds, while they are too many to follow. */
  holdCount: z.number().optional(),
  /** Missing until a hold has left it. */
  earlier: earlierSchema.optional(),
  /** By channel. */
  told: z.record(z.string(), toldSchema),
});

const messageSchema = problemSchema
  .omit({
    issueKind: true,
    issueId: true,
    operatorStep: true,
    nodes: true,
    locks: true,
    scope: true,
    holders: true,
    until: true,
  })
  .extend({
    /** Of the message; receivers can recognise a second one by it. */
    id: z.string(),
    /** Missing in test messages and in those of earlier versions. */
    alertId: z.string().optional(),
    event: z.enum(["began", "ended", "test", "missed"]),
    /** A further message about an alert that is firing. */
    isUpdate: z.boolean().optional(),
    /** See `told.revision`. */
    revision: z.number().optional(),
    /** A sentence that names the locks that have joined since the previous message. */
    gained: z.string().optional(),
    /** For the event `missed`: the number of alerts, and the first titles. */
    missed: z.object({ count: z.number(), titles: z.array(z.string()) }).optional(),
    /** Why the alert ended, if its problem is not known to be over. */
    endReason: z.string().optional(),
    ending: endingSchema.optional(),
    successor: successorSchema.strip().optional(),
    webhook: z.string(),
    since: epochMs,
    at: epochMs,
    /** Orders the messages about one alert: its `told.at`. Missing in test messages and in those of earlier versions. */
    order: z.number().optional(),
    tries: z.number(),
    triedAt: epochMs.optional(),
    /** When it is sent next; null when that is over. */
    nextAt: epochMs.nullable(),
    failure: z.string().nullable(),
  });

const stateSchema = z.object({
  /** The process that looks after the alerts, and a number that it counts up: see `Leadership`. */
  leader: z.string().nullable(),
  beat: z.number(),
  alerts: z.array(alertSchema),
  /** The silences, under their stored name. */
  mutes: z.array(silenceSchema.strip()),
  /** Nodes that were taken out for maintenance, until they vote again. */
  maintenance: z.array(z.string()),
  /** Oldest first. */
  messages: z.array(messageSchema),
});

export type Problem = z.infer<typeof problemSchema>;
export type StoredAlert = z.infer<typeof alertSchema>;
export type Ending = z.infer<typeof endingSchema>;
export type Member = z.infer<typeof memberSchema>;
export type Told = z.infer<typeof toldSchema>;
export type Message = z.infer<typeof messageSchema>;
export type Silence = z.infer<typeof silenceSchema>;
export type AlertState = z.infer<typeof stateSchema>;

/** @param text as it was stored; null when nothing was */
export function readState(text: string | null): AlertState {
  if (text !== null) return stateSchema.parse(JSON.parse(text));
  return { leader: null, beat: 0, alerts: [], mutes: [], maintenance: [], messages: [] };
}

/** Whether the alert lasts, or a channel has yet to be told of its end. */
export function isOpen({ goneAt, told }: StoredAlert): boolean {
  return goneAt === null || Object.values(told).some(({ since }) => since !== null);
}

/** The number of an alert's locks, of which it stores only the first. */
export function countLocks({ scope, locks }: Problem): number {
  return scope?.count ?? locks.length;
}

export function listResources({ goneAt, allResources, scope, locks }: StoredAlert): string[] {
  return (goneAt === null ? undefined : allResources) ?? scope?.resources ?? locks.map(({ resource }) => resource);
}
