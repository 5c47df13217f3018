import * as z from "zod";
import { LOCK_IDS } from "../../logic/names/resource-id";
import { count, epochMs } from "../numbers";

/** Signs that a possible lock is a lock in trouble, the most urgent first. */
export const REVIEW_SIGNS = ["accessed", "renewed_long", "expiring"] as const;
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

const reviewGroupSchema = z.strictObject({
  /** Redis glob pattern, as a rule takes it. */
  pattern: z.string(),
  /** Possible locks that exist now. */
  keys: count,
  /** Names that were seen lately and are free now. A lower bound. */
  recent: count,
  /** `data`: most names suggest sessions, caches or credentials, or most values are counts. */
  likelihood: z.enum(["likely", "unclear", "data"]),
  evidence: z.array(z.strictObject({ kind: z.enum(REVIEW_EVIDENCE), text: z.string() })),
  /** Some of its names, those with a sign first. */
  examples: z.array(z.strictObject({ ...LOCK_IDS, resource: z.string(), sign: z.enum(REVIEW_SIGNS).nullable() })),
});

/** The possible locks by name pattern. */
export const reviewSchema = z.strictObject({
  readAt: epochMs,
  /** The likeliest first. */
  groups: z.array(reviewGroupSchema),
  /** Less likely groups that are left out. */
  moreGroups: count,
});

export type Review = z.infer<typeof reviewSchema>;
export type ReviewGroup = z.infer<typeof reviewGroupSchema>;
export type ReviewSign = (typeof REVIEW_SIGNS)[number];
