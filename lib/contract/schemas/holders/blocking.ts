import * as z from "zod";
import { LOCK_IDS } from "../../logic/names/resource-id";
import { holderClientSchema } from "./clients";

/** One lock of a blocking tree. Its children are the locks that its holder waits for. */
const blockerSchema = z.strictObject({
  ...LOCK_IDS,
  resource: z.string(),
  /** 0 for the lock that was asked for. The parent is the closest earlier entry with a smaller depth. */
  depth: z.number().int().nonnegative(),
  /** The holder; null when it is not identified. */
  client: holderClientSchema.nullable(),
  /** How long the parent's holder has waited for this lock; null at depth 0. */
  waitingMs: z.number().nonnegative().nullable(),
  /**
   * `waiting`: the holder waits for other locks. `root`: it is not known to wait for any. `cycle`: it also holds an ancestor.
   * `repeated`: its children are listed earlier.
   */
  state: z.enum(["waiting", "root", "cycle", "repeated"]),
});

export const blockingSchema = z.strictObject({
  /** Depth first, starting with the lock itself. */
  locks: z.array(blockerSchema),
  truncated: z.boolean(),
});

export type Blocking = z.infer<typeof blockingSchema>;
export type Blocker = z.infer<typeof blockerSchema>;
