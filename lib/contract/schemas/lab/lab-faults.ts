import * as z from "zod";

/** Faults of a process or a connection. heal: the end of any fault. */
const LAB_FAULTS = ["kill", "pause", "clock", "disk", "cut", "refuse", "deafen", "delay", "heal"] as const;

/** The new state of the connection from one client to one node. */
const labLinkSchema = z.strictObject({
  client: z.string(),
  node: z.string(),
  /** cut: bytes are held in both directions. refused: connections are closed, and new ones refused. */
  way: z.enum(["open", "cut", "refused"]),
  /** Requests pass and replies are held. */
  isDeaf: z.boolean(),
  /** Delay of requests, milliseconds. */
  lateMs: z.number(),
});

/** A fault, or its end. */
export const labFaultSchema = z.strictObject({
  atMs: z.number(),
  kind: z.literal("fault"),
  target: z.string(),
  /** For a fault of a client's process: its name. */
  client: z.string().optional(),
  text: z.string(),
  act: z.enum(LAB_FAULTS),
  /** The changed connections between clients and nodes; empty for other faults. */
  links: z.array(labLinkSchema),
  /** Left out for a real fault. */
  isEmulated: z.literal(true).optional(),
  /** For a disk: duration of each fsync from now on, milliseconds; 0 = normal. */
  fsyncMs: z.number().optional(),
});

export type LabFaultEvent = z.infer<typeof labFaultSchema>;
export type LabLink = z.infer<typeof labLinkSchema>;
export type LabFault = (typeof LAB_FAULTS)[number];
