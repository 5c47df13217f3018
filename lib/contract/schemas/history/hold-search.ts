import * as z from "zod";
import { LOCK_IDS } from "../../logic/names/resource-id";
import { lockListSchema } from "../locks/answers";
import { epochMs } from "../numbers";
import { holdListSchema, holdSchema } from "./holds";

export const holderSearchSchema = lockListSchema
  .pick({ readAt: true, locks: true, exactKey: true })
  .extend({
    holds: z
      .array(holdSchema.extend({ ...LOCK_IDS, resource: z.string() }))
      .describe("Recorded holds other than those in `locks`: the best matches first, and otherwise the latest."),
    complete: z
      .boolean()
      .describe(
        "All present locks and stored holds were searched, and every match is listed. " +
          "False if holds were deleted early, or after `from`. Not every hold is stored.",
      ),
    nextTo: epochMs.optional().describe("Value to send as `to` to search older holds (Unix time in ms)."),
    gaps: holdListSchema.shape.gaps
      .optional()
      .describe(
        "Times of the last day, or of the requested range, that were not observed, and all searched " +
          "times whose holds were deleted.",
      ),
    notes: z.array(z.string()).describe("What the search may have missed."),
  })
  .meta({ title: "HoldSearch" });

export type HolderSearch = z.infer<typeof holderSearchSchema>;
