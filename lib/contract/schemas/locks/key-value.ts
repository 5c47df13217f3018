import * as z from "zod";

/** Starts the target of an audit entry that has the SHA-256 hash of a key's name in place of the name. */
export const HASHED_NAME_PREFIX = "sha256:";

const lineSchema = z
  .strictObject({
    field: z
      .string()
      .nullable()
      .describe("The hash field, sorted set member or list index whose value starts on this line; otherwise null."),
    text: z.string().describe("Part of the value. Bytes that cannot be displayed are escaped, and tokens are masked."),
    comment: z.string().nullable().describe("The dates of Unix times in the line, and what was cut; null if neither."),
  })
  .meta({ title: "ValueLine" });
export type ValueLine = z.infer<typeof lineSchema>;

export const keyValueSchema = z
  .strictObject({
    readAt: z.int().describe("When the value was read (Unix ms)."),
    values: z
      .array(
        z.strictObject({
          nodes: z.array(z.string()).describe("IDs of the nodes on which the part that was read is the same."),
          type: z.string().describe("Redis type of the key."),
          lines: z.array(lineSchema).describe("The value, formatted for display."),
          notes: z.array(z.string()).describe("What was left out or masked."),
        }),
      )
      .describe("Each distinct value, the most common first; empty if no node that was read has the key."),
    unread: z
      .array(
        z.strictObject({
          node: z.string().describe("Node ID."),
          reason: z.string().describe("Why the node was not read."),
        }),
      )
      .describe("The nodes that could not be read."),
  })
  .meta({ title: "KeyValue" });
export type KeyValue = z.infer<typeof keyValueSchema>;

/** What a reading says about its nodes, besides their values. */
export function listValueGaps({ values, unread }: KeyValue): string[] {
  const missing =
    unread.length === 0 ? "No node has this key." : "The key was not found, but some nodes were not read.";
  return [
    ...(values.length === 0 ? [missing] : []),
    ...unread.map(({ node, reason }) => `Node ${node} was not read: ${reason}`),
  ];
}
