import * as z from "zod";
import { count } from "./numbers";
import { ruleSchema } from "./rules";

/** Most names of keys shown for each group. Values are never shown. */
const EXAMPLES_MAX = 3;

/** Groups of keys in a sample from every node, and which of them look like locks. */
export const discoverySchema = z.strictObject({
  /** Epoch ms of the server when the last node had been sampled. */
  readAt: z.number().int().nonnegative(),
  nodes: z.array(
    z.strictObject({
      node: z.string(),
      /** Keys in the sample. */
      sampled: count,
      /** Keys in its database; null when not known. */
      of: count.nullable(),
      /** The sample has every key. */
      complete: z.boolean(),
      /** Why the sample is smaller than planned; null when it is not. */
      reason: z.string().nullable(),
    }),
  ),
  /** Those that look like locks first. */
  groups: z.array(
    z.strictObject({
      /** Redis glob pattern, as REDLOCK_KEY_PATTERNS takes it. */
      pattern: z.string(),
      /** Redis type. */
      type: z.string(),
      /** Different keys in the sample, on any node. */
      keys: count,
      /** How many of them expire by themselves. */
      expiring: count,
      /** How many of them the console reads with its current patterns. */
      covered: count,
      nodes: z.array(z.string()),
      looksLikeLock: z.enum(["certain", "probable", "possible", "no"]),
      /** Of most of the keys, judged by this sample and the rules; null if they do not look like locks. */
      certainty: z.enum(["confirmed", "possible"]).nullable().optional(),
      /** The rule that applies to all of the keys. */
      rule: ruleSchema.nullable().optional(),
      /** The client software most of them look like. */
      label: z.string().nullable(),
      why: z.array(z.string()),
      examples: z.array(z.string()).max(EXAMPLES_MAX),
    }),
  ),
  /** Groups that are not listed; none of them is likelier to be locks than the last listed one. */
  moreGroups: count,
  /** The line to set, including the current patterns; null when there is nothing to add. */
  patterns: z.string().nullable(),
  /** REDLOCK_KEY_PATTERNS as it is set; null when it is not, and every key is read. */
  current: z.array(z.string()).nullable(),
});

export type DiscoveryAnswer = z.infer<typeof discoverySchema>;
