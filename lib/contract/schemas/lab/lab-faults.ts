import * as z from "zod";

/** Faults of a process or a connection. heal: the end of any fault. */
const LAB_FAULTS = ["kill", "pause", "clock", "disk", "cut", "refuse", "deafen", "delay", "heal"] as const;

/** The new state of the connection from one client to one node. */
const labLinkSchema = z.strictObject({
  client: z.string().describe("Name of the lab client."),
  node: z.string(),
  way: z
    .enum(["open", "cut", "refused"])
    .describe("`cut`: bytes are held in both directions. `refused`: connections are closed, and new ones refused."),
  isDeaf: z.boolean().describe("Requests pass and replies are held."),
  lateMs: z.number().describe("Delay of requests (ms)."),
});

/** A fault, or its end. */
export const labFaultSchema = z.strictObject({
  atMs: z.number(),
  kind: z.literal("fault").describe("A fault, or its end."),
  target: z.string().describe("What the fault affects."),
  client: z.string().optional().describe("For a fault of a client's process: its name."),
  text: z.string(),
  act: z.enum(LAB_FAULTS).meta({ title: "LabFaultType" }).describe("Type of fault. `heal` is the end of any fault."),
  links: z.array(labLinkSchema).describe("The changed connections between clients and nodes; empty for other faults."),
  isEmulated: z.literal(true).optional().describe("The fault is emulated; absent for a real one."),
  fsyncMs: z.number().optional().describe("For a disk: duration of each fsync from now on (ms); 0 for normal."),
});

export type LabFaultEvent = z.infer<typeof labFaultSchema>;
export type LabLink = z.infer<typeof labLinkSchema>;
export type LabFault = (typeof LAB_FAULTS)[number];
