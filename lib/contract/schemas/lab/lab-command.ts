import * as z from "zod";

/** A step of a clock in the sandbox, milliseconds. */
const CLOCK_STEP_MS_MAX = 24 * 60 * 60 * 1000;
const LINK_DELAY_MS_MAX = 2000;
/** The server does not reply during an fsync, not even to the lab. */
const FSYNC_MS_MAX = 1000;

const name = z.string().min(1).max(32);

/** A viewer's command to a run that accepts commands. */
export const labCommandBodySchema = z
  .discriminatedUnion("on", [
    z.strictObject({
      on: z.literal("node").describe("Acts on a node."),
      node: name,
      act: z
        .enum(["kill", "pause", "resume", "restart", "restart-with-data", "flush"])
        .describe("A signal to the node's process, a restart without or with its data, or FLUSHALL."),
    }),
    z.strictObject({
      on: z.literal("disk").describe("Slows a node's disk."),
      node: name,
      fsyncMs: z
        .number()
        .int()
        .min(0)
        .max(FSYNC_MS_MAX)
        .describe("Minimum duration of each fsync, for which every vote waits (ms); 0 for normal."),
    }),
    z.strictObject({
      on: z.literal("clock").describe("Sets a node's wall clock."),
      node: name,
      aheadMs: z
        .number()
        .int()
        .min(-CLOCK_STEP_MS_MAX)
        .max(CLOCK_STEP_MS_MAX)
        .describe("How far the clock is ahead of the machine's (ms); 0 for the correct time."),
    }),
    z.strictObject({
      on: z.literal("link").describe("Acts on the connection between a client and a node."),
      client: name.describe("Name of the lab client."),
      node: name,
      act: z
        .enum(["cut", "deafen", "refuse", "mend"])
        .describe(
          "`cut` holds all bytes, `deafen` holds only replies, `refuse` refuses connections, and `mend` ends the fault.",
        ),
    }),
    z.strictObject({
      on: z.literal("distance").describe("Delays a client's requests to a node."),
      client: name.describe("Name of the lab client."),
      node: name,
      ms: z.number().int().min(0).max(LINK_DELAY_MS_MAX).describe("Delay of each request (ms)."),
    }),
    z.strictObject({
      on: z.literal("client").describe("Signals a client's process."),
      client: name.describe("Name of the lab client."),
      act: z
        .enum(["pause", "resume", "kill"])
        .describe("The signal. A killed client cannot be restarted, but a new one can be added."),
    }),
    z.strictObject({
      on: z.literal("work").describe("Sets what a client does from its next round on."),
      client: name.describe("Name of the lab client."),
      act: z
        .enum(["idle", "short", "forget", "long"])
        .describe("`short` acquires and releases the lock, `long` also extends it, and `forget` never releases it."),
    }),
    z.strictObject({
      on: z.literal("entrance").describe("Adds a client."),
      isGuarded: z.boolean().describe("The new client uses the restart guard."),
    }),
    z.strictObject({
      on: z.literal("lock").describe("Acts on the lock as an operator."),
      act: z.enum(["force-expire", "revoke"]).describe("The operator's action."),
    }),
    z.strictObject({
      on: z.literal("run").describe("Acts on the whole run."),
      act: z
        .enum(["heal", "end"])
        .describe("`heal` undoes every fault. `end` ends the run, which then has its result."),
    }),
  ])
  .meta({ title: "LabCommand" });

/** What was done, as a sentence. */
export const labCommandAnswerSchema = z.strictObject({ text: z.string() });

export type LabCommandBody = z.infer<typeof labCommandBodySchema>;
export type LabCommandAnswer = z.infer<typeof labCommandAnswerSchema>;
