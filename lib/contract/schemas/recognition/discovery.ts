import * as z from "zod";
import { count } from "../numbers";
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

const databaseSampleSchema = z.strictObject({
  database: count,
  /** On the server that has most. */
  keys: count,
  /** Every key was examined. */
  complete: z.boolean(),
  /** Only confirmed and possible locks. */
  groups: discoverySchema.shape.groups,
});

/** How to monitor another database. */
const databaseOfferSchema = z.discriminatedUnion("kind", [
  z.strictObject({ kind: z.literal("monitored"), cluster: z.string() }),
  /** `body` is for `POST /connections`. */
  z.strictObject({
    kind: z.literal("connection"),
    body: z.strictObject({ id: z.string(), nodes: z.string(), readOnly: z.boolean(), credentialsFrom: z.string() }),
  }),
  /** `line` is for an `.env` file, and has a placeholder for each password. */
  z.strictObject({ kind: z.literal("setting"), line: z.string() }),
]);

/** The databases that have keys, and that this cluster does not read. */
export const otherDatabasesSchema = z.strictObject({
  databases: z.array(databaseSampleSchema.extend({ offer: databaseOfferSchema })),
  /** Why a node was not sampled as planned. */
  problems: z.array(z.string()),
});

export type DatabaseSample = z.infer<typeof databaseSampleSchema>;
export type DatabaseOffer = z.infer<typeof databaseOfferSchema>;
export type OtherDatabases = z.infer<typeof otherDatabasesSchema>;
