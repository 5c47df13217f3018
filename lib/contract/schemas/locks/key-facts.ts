import * as z from "zod";

const factSchema = z.strictObject({
  /** For people. It may be reworded. */
  text: z.string(),
  /** False if the text says that this is unknown. */
  isKnown: z.boolean(),
});

/** What was observed of a key, whatever its status. */
export const keyFactsSchema = z.strictObject({
  /** Describes the value, and never shows it. */
  value: factSchema,
  /** For how long it has been held, and what is normal. */
  held: factSchema,
  /** When and how often its TTL was set again. */
  renewed: factSchema,
  /** The process or connection that holds it. */
  holder: factSchema,
  /** The clients that wait for it. */
  waiting: factSchema,
  /** How the latest observed hold ended. */
  previousHold: factSchema,
});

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
