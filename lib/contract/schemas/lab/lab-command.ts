import * as z from "zod";

/** A step of a clock in the sandbox, milliseconds. */
const CLOCK_STEP_MS_MAX = 24 * 60 * 60 * 1000;
const LINK_DELAY_MS_MAX = 2000;
/** The server does not reply during an fsync, not even to the lab. */
const FSYNC_MS_MAX = 1000;

const name = z.string().min(1).max(32);

/** A viewer's command to a run that accepts commands. */
export const labCommandBodySchema = z.discriminatedUnion("on", [
  /** A signal to the node's process, a restart without or with its data, or FLUSHALL. */
  z.strictObject({
    on: z.literal("node"),
    node: name,
    act: z.enum(["kill", "pause", "resume", "restart", "restart-with-data", "flush"]),
  }),
  /** Minimum duration of each fsync of the node, for which every vote waits; 0 = normal. */
  z.strictObject({ on: z.literal("disk"), node: name, fsyncMs: z.number().int().min(0).max(FSYNC_MS_MAX) }),
  /** Sets the node's wall clock ahead of the machine's; 0 = correct. */
  z.strictObject({
    on: z.literal("clock"),
    node: name,
    aheadMs: z.number().int().min(-CLOCK_STEP_MS_MAX).max(CLOCK_STEP_MS_MAX),
  }),
  /** The connection between a client and a node: all bytes held, only the replies held, or connections refused. */
  z.strictObject({ on: z.literal("link"), client: name, node: name, act: z.enum(["cut", "deafen", "refuse", "mend"]) }),
  /** Delay of a client's requests to a node. */
  z.strictObject({
    on: z.literal("distance"),
    client: name,
    node: name,
    ms: z.number().int().min(0).max(LINK_DELAY_MS_MAX),
  }),
  /** A signal to the client's process. A killed client cannot be restarted, but a new one can be added. */
  z.strictObject({ on: z.literal("client"), client: name, act: z.enum(["pause", "resume", "kill"]) }),
  /** What a client does from its next round on. short: acquires and releases the lock. forget: never releases it. long: also extends it. */
  z.strictObject({ on: z.literal("work"), client: name, act: z.enum(["idle", "short", "forget", "long"]) }),
  /** A new client, with the restart guard or without. */
  z.strictObject({ on: z.literal("entrance"), isGuarded: z.boolean() }),
  /** An operator's action on the lock. */
  z.strictObject({ on: z.literal("lock"), act: z.enum(["force-expire", "revoke"]) }),
  /** heal: undoes every fault. end: ends the run, which then has its verdict. */
  z.strictObject({ on: z.literal("run"), act: z.enum(["heal", "end"]) }),
]);

/** What was done, as a sentence. */
export const labCommandAnswerSchema = z.strictObject({ text: z.string() });

export type LabCommandBody = z.infer<typeof labCommandBodySchema>;
export type LabCommandAnswer = z.infer<typeof labCommandAnswerSchema>;
