import * as z from "zod";
import { certaintySchema } from "../locks/certainty";
import { count } from "../numbers";
import { ruleSchema } from "./rules";

/** Most names of keys shown for each group. Values are never shown. */
const EXAMPLES_MAX = 3;

/** Groups of keys in a sample from every node, and which of them look like locks. */
export const discoverySchema = z
  .strictObject({
    readAt: z.number().int().nonnegative().describe("When the last node had been sampled (Unix time in ms)."),
    nodes: z
      .array(
        z.strictObject({
          node: z.string(),
          sampled: count.describe("Number of keys in the sample."),
          of: count.nullable().describe("Number of keys in the node's database; null if unknown."),
          complete: z.boolean().describe("The sample has every key."),
          reason: z.string().nullable().describe("Why the sample is smaller than planned; null when it is not."),
        }),
      )
      .describe("Size of the sample on each node."),
    groups: z
      .array(
        z
          .strictObject({
            pattern: z.string().describe("Redis glob pattern, as REDLOCK_KEY_PATTERNS takes it."),
            type: z.string().describe("Redis type."),
            keys: count.describe("Number of distinct keys of the group in the sample."),
            expiring: count.describe("Number of the group's keys that have a TTL."),
            covered: count.describe("Number of the group's keys that the current key patterns cover."),
            nodes: z.array(z.string()).describe("IDs of the nodes that have such keys."),
            looksLikeLock: z
              .enum(["certain", "probable", "possible", "no"])
              .describe("How much the keys look like locks."),
            certainty: certaintySchema
              .nullable()
              .optional()
              .describe(
                "Certainty of most of the keys, by this sample and the rules; null if they do not look like locks.",
              ),
            rule: ruleSchema.nullable().optional().describe("The rule that applies to all of the keys; null if none."),
            label: z.string().nullable().describe("The library that most of the keys suggest; null if none."),
            why: z.array(z.string()).describe("Reasons for `looksLikeLock`."),
            examples: z.array(z.string()).max(EXAMPLES_MAX).describe("Some of the key names."),
          })
          .meta({ title: "KeyGroup" }),
      )
      .describe("Groups of similar keys, those that look like locks first."),
    moreGroups: count.describe(
      "Number of groups that are not listed. None is likelier to be locks than the last listed one.",
    ),
    patterns: z
      .string()
      .nullable()
      .describe(
        "Suggested REDLOCK_KEY_PATTERNS line, including the current patterns; null if there is nothing to add.",
      ),
    current: z
      .array(z.string())
      .nullable()
      .describe("REDLOCK_KEY_PATTERNS as it is set; null when it is not, and every key is read."),
  })
  .meta({ title: "Discovery" });

export type DiscoveryAnswer = z.infer<typeof discoverySchema>;

const databaseSampleSchema = z.strictObject({
  database: count.describe("Number of the logical database."),
  keys: count.describe("Number of keys on the server that has most."),
  complete: z.boolean().describe("Every key was examined."),
  groups: discoverySchema.shape.groups.describe("Groups of confirmed and possible locks."),
});

/** How to monitor another database. */
export const databaseOfferSchema = z.discriminatedUnion("kind", [
  z.strictObject({
    kind: z.literal("monitored").describe("The console already monitors the database."),
    cluster: z.string().describe("ID of the cluster that reads the database."),
  }),
  z.strictObject({
    kind: z.literal("connection").describe("A new connection can monitor the database."),
    body: z
      .strictObject({
        id: z.string().describe("Suggested connection ID."),
        nodes: z.string().describe("Addresses of the nodes, with the database."),
        readOnly: z.boolean(),
        credentialsFrom: z.string().describe("ID of the saved connection that supplies the credentials."),
      })
      .describe("Request body for `POST /connections`."),
  }),
  z.strictObject({
    kind: z.literal("setting").describe("Monitoring the database needs a setting."),
    line: z.string().describe("Line for an `.env` file, with a placeholder for each password."),
  }),
]);

/** The databases that have keys, and that this cluster does not read. */
export const otherDatabasesSchema = z
  .strictObject({
    databases: z
      .array(databaseSampleSchema.extend({ offer: databaseOfferSchema.describe("How to monitor the database.") }))
      .describe("Databases that have keys, and that this cluster does not read."),
    problems: z.array(z.string()).describe("Why a node was not sampled as planned."),
  })
  .meta({ title: "OtherDatabases" });

export type DatabaseSample = z.infer<typeof databaseSampleSchema>;
export type DatabaseOffer = z.infer<typeof databaseOfferSchema>;
export type OtherDatabases = z.infer<typeof otherDatabasesSchema>;
