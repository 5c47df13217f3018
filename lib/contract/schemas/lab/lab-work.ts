import * as z from "zod";

/** Clients of a crowd, at least and at most. */
export const LAB_CROWD = { least: 2, most: 50 } as const;

/** Several clients that compete for one lock, where a scenario has them. */
export const labCrowdSchema = z
  .strictObject({
    clients: z
      .number()
      .int()
      .min(LAB_CROWD.least)
      .max(LAB_CROWD.most)
      .describe("Number of clients that compete for the lock."),
    isJittered: z.boolean().describe("Whether the pauses between two attempts are random."),
    isInTurn: z
      .boolean()
      .describe("Whether the masters get their requests one after the other instead of all at once."),
  })
  .meta({ title: "LabCrowd" });
export type LabCrowd = z.infer<typeof labCrowdSchema>;

/** One node's reply, in words. */
export const labVoteSchema = z
  .strictObject({
    node: z.string(),
    kind: z.string().describe("The node's reply, such as `granted` or `refused`."),
    text: z.string(),
    code: z.literal("clock").optional().describe("Present if the reply is due to the node's clock."),
  })
  .meta({ title: "LabVote" });

/** Milliseconds since the run began, as in every event of a run. */
const common = { atMs: z.number() };
const held = {
  client: z.string().describe("Name of the lab client."),
  id: z.string().describe("ID that the events of one acquire share."),
};

/** The result of a crowd's competition for one lock. */
const contestSchema = z.strictObject({
  ...common,
  kind: z.literal("contest").describe("Result of a competition for one lock."),
  name: z.string().describe("Name of the contest."),
  crowd: labCrowdSchema.describe("The competing clients."),
  tookMs: z.number().describe("Duration (ms)."),
  wins: z.array(z.number()).describe("Number of acquires by each client."),
  tries: z.number().describe("Number of attempts."),
  tryMs: z.number().describe("Median duration of an attempt, from its first request to its last reply (ms)."),
  besides: z.number().describe("Attempts of others that were in progress when one began, on average."),
  splitTries: z.number().describe("Attempts with some votes, but too few."),
  wastedVotes: z.number().describe("Votes granted to unsuccessful attempts."),
  commands: z.number().describe("Commands of all clients to all masters."),
  wastedCommands: z
    .number()
    .describe("Number of commands in unsuccessful attempts, including the release of their votes."),
  waitMs: z
    .strictObject({ median: z.number().describe("Median wait (ms)."), most: z.number().describe("Longest wait (ms).") })
    .describe("Time from a client's first attempt to its grant, or to the end of the contest (ms)."),
  cutWaits: z.number().describe("Number of waits that the end of the contest cut short."),
});

/** Events of a lock in use: extensions, its loss, and writes that it protects. */
export const labWorkEvents = [
  z.strictObject({
    ...common,
    ...held,
    kind: z.literal("extended").describe("A client tried to extend its lock."),
    askedMs: z.number(),
    outcome: z.string().describe("Result of the extension."),
    untilMs: z.number(),
    healing: z.array(z.string()).describe("Nodes that had lost the key and get it back."),
    votes: z.array(labVoteSchema),
  }),
  z.strictObject({
    ...common,
    ...held,
    kind: z.literal("lost").describe("The engine reported the lock as lost, and the client stopped its work."),
    text: z.string(),
    steps: z.number().describe("Number of work steps."),
    lastStepMs: z.number().describe("Start of the last work step (ms since the run began)."),
  }),
  z.strictObject({
    ...common,
    ...held,
    kind: z.literal("looked").describe("A client checked the validity of its lock."),
    remainingMs: z.number().describe("Validity left (ms); 0 if it is over."),
  }),
  z.strictObject({
    ...common,
    kind: z.literal("write").describe("The protected resource received a write."),
    client: z.string().describe("Name of the lab client."),
    ledger: z.string().describe("Name of the protected resource."),
    fence: z.number().nullable().describe("Fencing token of the write; null if none."),
    isAccepted: z.boolean().describe("The resource accepted the write."),
    text: z.string(),
  }),
  z.strictObject({
    ...common,
    kind: z.literal("clock").describe("A node's clock was measured."),
    node: z.string(),
    offsetMs: z.number().describe("The node's wall clock minus the lab's (ms)."),
  }),
  contestSchema,
] as const;
