// The result of a trace by client: its commands on all nodes, joined into attempts.

import * as z from "zod";
import { count } from "../numbers";
import { traceCommandSchema } from "./trace-commands";

const groupSchema = z
  .strictObject({
    at: count.describe("When the first of them began (Unix time in ms)."),
    until: count.describe("When the last of them began (Unix time in ms)."),
    count: count.describe("How many went alike."),
    nodes: z
      .array(z.enum(["done", "no_effect", "none", "untraced"]))
      .describe("By node: whether its command took effect, or the node ran none."),
    result: z.string().describe("Their outcome, such as `2 of 5`; may be empty."),
    commands: z
      .array(
        z.strictObject({ node: z.string(), command: traceCommandSchema.describe("The command that this node ran.") }),
      )
      .describe("The commands of the first of them, if they were kept."),
  })
  .meta({ title: "TraceRowGroup" });

const rowSchema = z
  .strictObject({
    kind: z
      .enum(["attempt", "extension", "release", "clean_up", "write"])
      .describe("A `clean_up` is the release after a failed attempt, and a `write` any other change of the key."),
    label: z.string().describe("Such as `4 attempts` or `2 DEL`."),
    count: count.describe("How often the client sent it to the nodes."),
    quorums: count.describe("How many of these attempts or extensions had a quorum."),
    nodes: z
      .array(
        z
          .strictObject({
            ran: count.describe("The commands that the node ran."),
            done: count.describe("The commands that took effect."),
          })
          .nullable(),
      )
      .describe(
        "By node, in the order of `nodes`; null if it ran none while it was traced, and was not traced throughout.",
      ),
    result: z.string().describe("Their outcome, such as `4 had a quorum, TTL 10s`; may be empty."),
    differences: z
      .array(
        z.strictObject({
          label: z.string().describe("What differs, such as `later by`."),
          nodes: z.array(z.string()).describe("The text for each node; may be empty."),
        }),
      )
      .describe("Where the nodes differ: in the delay of the commands, their database or their TTL."),
    groups: z.array(groupSchema).describe("Those that went alike on each node, for up to eight kinds."),
  })
  .meta({ title: "TraceRow" });

const markSchema = z
  .strictObject({
    kind: z
      .enum([
        "held",
        "may_have_held",
        "lost_keys",
        "second_holder",
        "refused",
        "failed",
        "found_no_key",
        "deleted_keys",
      ])
      .describe("The first four are periods of a hold. The others are commands."),
    from: count.describe("When it began (Unix time in ms)."),
    until: count.describe("When it ended (Unix time in ms)."),
  })
  .meta({ title: "TraceMark" });

const timelineSchema = z
  .strictObject({
    from: count.describe("The start of the joined period (Unix time in ms)."),
    until: count.describe("The end of the joined period (Unix time in ms)."),
    lanes: z
      .array(
        z.strictObject({
          label: z.string().describe("The client's label."),
          marks: z.array(markSchema).describe("Up to 100 of each kind; those that begin close together are merged."),
        }),
      )
      .describe("One for each of up to 20 clients."),
  })
  .meta({ title: "TraceTimeline" });

export const joinedTraceSchema = z
  .strictObject({
    nodes: z
      .array(
        z.strictObject({
          node: z.string(),
          server: z.string().optional().describe("In a Redis Cluster: address of the primary of the key's shard."),
          traced: z.enum(["throughout", "partly", "no"]).describe("How much of the trace covered this node."),
        }),
      )
      .describe("The independent masters."),
    summary: z.string().describe("Who had the lock, and who was refused."),
    clients: z
      .array(
        z
          .strictObject({
            label: z.string().describe("Its name or host, with a number if several clients share that."),
            host: z.string().describe("The address from which it connects, without the port."),
            isInferred: z
              .boolean()
              .describe("Its value repeats or differs by node, so its commands were joined by host, thread and time."),
            rows: z.array(rowSchema).describe("One row for each kind of command that it sent."),
          })
          .meta({ title: "JoinedClient" }),
      )
      .describe("The clients that wrote the key, or tried to."),
    timeline: timelineSchema.optional().describe("What each client did over time."),
  })
  .meta({ title: "JoinedTrace" })
  .describe("The commands of all traced nodes by client. MONITOR shows no replies, so every effect is inferred.");
export type JoinedTrace = z.infer<typeof joinedTraceSchema>;
export type TraceMark = z.infer<typeof markSchema>;
export type TraceTimeline = z.infer<typeof timelineSchema>;
export type JoinedRow = z.infer<typeof rowSchema>;
