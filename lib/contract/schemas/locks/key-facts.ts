import * as z from "zod";

const factSchema = z
  .strictObject({
    text: z.string(),
    isKnown: z.boolean().describe("False if the text says that the fact is unknown."),
    durationMs: z
      .number()
      .optional()
      .describe("The age of the hold when it was read, or the length of the previous one (ms)."),
    precision: z.enum(["lower_bound", "estimate"]).optional().describe("Present if that duration is not exact."),
    endedAt: z.number().optional().describe("When the previous hold ended (Unix time in ms)."),
    caption: z.string().optional().describe("A few words to show below the duration."),
  })
  .meta({ title: "KeyFact" });

/** What was observed of a key, whatever its status. */
export const keyFactsSchema = z
  .strictObject({
    value: factSchema.describe("Describes the value, and never shows it."),
    held: factSchema.describe("How long the key has been held, and what is normal."),
    renewed: factSchema.describe("When and how often its TTL was set again."),
    holder: factSchema.describe("The process or connection that holds the key."),
    waiting: factSchema.describe("The clients that wait for the key."),
    previousHold: factSchema.describe("How the latest observed hold ended."),
  })
  .meta({ title: "KeyFacts" });

export type KeyFact = z.infer<typeof factSchema>;
export type KeyFacts = z.infer<typeof keyFactsSchema>;

/** In the order in which they are shown. */
export const KEY_FACT_LABELS: readonly (readonly [keyof KeyFacts, string])[] = [
  ["value", "Value"],
  ["held", "Held"],
  ["renewed", "Renewed"],
  ["holder", "Holder"],
  ["waiting", "Waiting"],
  ["previousHold", "Previous hold"],
];
