import * as z from "zod";

/** Clients of a crowd, at least and at most. */
export const LAB_CROWD = { least: 2, most: 50 } as const;

/** Several clients that compete for one lock, where a scenario has them. */
export const labCrowdSchema = z.strictObject({
  clients: z.number().int().min(LAB_CROWD.least).max(LAB_CROWD.most),
  /** Whether the pauses between two attempts are random. */
  isJittered: z.boolean(),
  /** Whether the masters get their requests one after the other instead of all at once. */
  isInTurn: z.boolean(),
});
export type LabCrowd = z.infer<typeof labCrowdSchema>;

/** One node's reply, in words. */
export const labVoteSchema = z.strictObject({
  node: z.string(),
  kind: z.string(),
  text: z.string(),
  code: z.literal("clock").optional(),
});

/** Milliseconds since the run began, as in every event of a run. */
const common = { atMs: z.number() };
const held = { client: z.string(), id: z.string() };

/** The result of a crowd's competition for one lock. */
const contestSchema = z.strictObject({
  ...common,
  kind: z.literal("contest"),
  /** Which of several contests. */
  name: z.string(),
  crowd: labCrowdSchema,
  /** Duration, milliseconds. */
  tookMs: z.number(),
  /** By client. */
  wins: z.array(z.number()),
  tries: z.number(),
  /** Median duration of an attempt, from its first request to its last reply, milliseconds. */
  tryMs: z.number(),
  /** Attempts of others that were in progress when one began, on average. */
  besides: z.number(),
  /** Attempts with some votes, but too few. */
  splitTries: z.number(),
  /** Votes granted to unsuccessful attempts. */
  wastedVotes: z.number(),
  /** Commands of all clients to all masters. */
  commands: z.number(),
  /** Those of unsuccessful attempts, including the release of their votes. */
  wastedCommands: z.number(),
  /** From the first attempt to the grant, or to the end of the contest, milliseconds. */
  waitMs: z.strictObject({ median: z.number(), most: z.number() }),
  /** Waits that the end cut short. */
  cutWaits: z.number(),
});

/** Events of a lock in use: extensions, its loss, and writes that it protects. */
export const labWorkEvents = [
  /** An extension and its outcome. The client now relies on the lock until `untilMs`. */
  z.strictObject({
    ...common,
    ...held,
    kind: z.literal("extended"),
    askedMs: z.number(),
    outcome: z.string(),
    untilMs: z.number(),
    /** Nodes that had lost the key and get it back. */
    healing: z.array(z.string()),
    votes: z.array(labVoteSchema),
  }),
  /** The client's engine reported the lock as lost, and the client stopped its work. */
  z.strictObject({
    ...common,
    ...held,
    kind: z.literal("lost"),
    text: z.string(),
    /** Steps of its work: their number, and the start of the last one. */
    steps: z.number(),
    lastStepMs: z.number(),
  }),
  /** The client checked the remaining validity of its lock; 0 = over. */
  z.strictObject({ ...common, ...held, kind: z.literal("looked"), remainingMs: z.number() }),
  /** A write as the protected resource received it. */
  z.strictObject({
    ...common,
    kind: z.literal("write"),
    client: z.string(),
    ledger: z.string(),
    fence: z.number().nullable(),
    isAccepted: z.boolean(),
    text: z.string(),
  }),
  /** A node's measured wall clock minus that of the lab. Recorded again after each change. */
  z.strictObject({ ...common, kind: z.literal("clock"), node: z.string(), offsetMs: z.number() }),
  contestSchema,
] as const;
