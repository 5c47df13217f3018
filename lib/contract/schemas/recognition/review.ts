import * as z from "zod";
import { LOCK_IDS } from "../../logic/names/resource-id";
import { count, epochMs } from "../numbers";

/** Signs that a possible lock is a lock in trouble, the most urgent first. */
export const REVIEW_SIGNS = ["accessed", "renewed_long", "expiring", "held_long"] as const;
const REVIEW_EVIDENCE = [
  ...REVIEW_SIGNS,
  "renewed",
  "released",
  "token",
  "lock_word",
  "ttl",
  "no_ttl",
  "data_name",
  "counter",
] as const;

const reviewGroupSchema = z
  .strictObject({
    pattern: z.string().describe("Redis glob pattern, as a rule takes it."),
    keys: count.describe("Number of possible locks that exist now."),
    recent: count.describe("Number of recently seen names that are free now, as a lower bound."),
    likelihood: z
      .enum(["likely", "unclear", "data"])
      .describe(
        "How likely the keys are locks. `data`: most names suggest sessions, caches or credentials, " +
          "or most values are counts.",
      ),
    evidence: z
      .array(z.strictObject({ kind: z.enum(REVIEW_EVIDENCE).describe("Type of evidence."), text: z.string() }))
      .describe("Evidence for and against the keys being locks."),
    examples: z
      .array(
        z.strictObject({
          ...LOCK_IDS,
          resource: z.string(),
          sign: z
            .enum(REVIEW_SIGNS)
            .nullable()
            .describe("What suggests that the key is a lock in trouble; null if nothing does."),
        }),
      )
      .describe("Some of its names, those with a sign first."),
  })
  .meta({ title: "ReviewGroup" });

/** The possible locks by name pattern. */
export const reviewSchema = z
  .strictObject({
    readAt: epochMs,
    groups: z.array(reviewGroupSchema).describe("Possible locks by name pattern, likeliest first."),
    moreGroups: count.describe("Number of less likely groups that are not listed."),
  })
  .meta({ title: "Review" });

export type Review = z.infer<typeof reviewSchema>;
export type ReviewGroup = z.infer<typeof reviewGroupSchema>;
export type ReviewSign = (typeof REVIEW_SIGNS)[number];
