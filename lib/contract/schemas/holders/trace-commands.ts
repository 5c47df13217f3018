import * as z from "zod";
import { count } from "../numbers";

export const conclusionKindSchema = z.enum([
  "unchecked_delete",
  "separate_expire",
  "saturated",
  "data_key",
  "unconditional_write",
  "mismatched_release",
]);

export const traceValueSchema = z
  .strictObject({
    letter: z.string().describe("Stands for the value. Equal values have equal letters within one trace."),
    bytes: count.nullable().describe("Length of the value; null if it was too large to measure."),
    text: z
      .string()
      .optional()
      .describe("The first 100 bytes, escaped. Present only with `showValues`, for this key's own values."),
    isCut: z.literal(true).optional().describe("Present if the value is longer than `text`."),
  })
  .meta({ title: "TraceValue" });
export type TraceValue = z.infer<typeof traceValueSchema>;

const callFields = {
  command: z.string().describe("The command's name, in capitals."),
  args: z
    .array(z.union([z.string(), traceValueSchema]))
    .describe("Its arguments. A string is the key, a keyword, a TTL, or a placeholder such as `<script>`."),
};

export const traceCommandSchema = z
  .strictObject({
    at: count.describe("When the server ran the command (Unix time in ms)."),
    until: count.describe("When it ran the last repeat (Unix time in ms); equal to `at` without repeats."),
    count: count.describe("Number of commands in this row. A connection's repeats share the row of the first."),
    argumentsVary: z.boolean().describe("A repeat had other arguments than the first, such as a new token."),
    address: z.string().describe("The client's `host:port`, as the server sees it."),
    name: z.string().nullable().describe("Name from CLIENT SETNAME; null if unset."),
    ...callFields,
    inner: z
      .array(
        z
          .strictObject({
            ...callFields,
            isInvalid: z.literal(true).optional().describe("Present if Redis rejects the command's arguments."),
          })
          .meta({ title: "TraceInnerCommand" }),
      )
      .describe("The commands that a script ran on the key."),
    hasMoreInner: z.boolean().describe("The script ran too many commands to list them all."),
    isInTransaction: z.boolean().describe("The command ran between MULTI and EXEC."),
    effect: z
      .enum([
        "acquired",
        "refused",
        "renewed",
        "deleted",
        "created",
        "overwrote",
        "set_ttl",
        "removed_ttl",
        "shortened_ttl",
        "mismatch",
        "no_key",
        "unknown",
        "invalid",
        "reentered",
        "released_entry",
      ])
      .meta({ title: "TraceEffect" })
      .nullable()
      .describe("What the command did, as inferred; null for a read, or a command that the console does not know."),
    previousLetter: z
      .string()
      .optional()
      .describe("With `deleted`, `overwrote` and `mismatch`: the letter of the value that the key had, if known."),
    conclusion: conclusionKindSchema.optional().describe("The kind of the conclusion that rests on this row."),
  })
  .meta({ title: "TraceCommand" });
export type TraceCommand = z.infer<typeof traceCommandSchema>;

export const commandListSchema = z.strictObject({
  commands: z
    .array(traceCommandSchema)
    .describe("The commands that named the key, oldest first, in up to 1,000 rows. Consoles' reads are left out."),
  omittedCommands: count.describe("Number of earlier commands that did not fit into `commands`."),
  valueAtStart: traceValueSchema.nullable().describe("The string that the key had before the trace; null without one."),
});
export type CommandList = z.infer<typeof commandListSchema>;
