import * as z from "zod";

export const CERTAINTIES = ["confirmed", "possible"] as const;
export type Certainty = (typeof CERTAINTIES)[number];

export const certaintySchema = z
  .enum(CERTAINTIES)
  .meta({ title: "Certainty" })
  .describe("Whether the key is known to be a lock. A `possible` lock raises no issue or alert.");

/** What can confirm that a key is a lock. */
export const confirmationSchema = z
  .enum([
    "rule",
    "configuration",
    "console",
    "client",
    "layout",
    "masters",
    "name_and_token",
    "behavior",
    "trace",
    "cycles",
  ])
  .meta({ title: "Confirmation" });
export type Confirmation = z.infer<typeof confirmationSchema>;

/** Each completes "Confirmed by …". */
export const CONFIRMATION_TEXTS: Readonly<Record<Confirmation, string>> = {
  rule: "a rule",
  configuration: "the configured key patterns",
  console: "this console, which acquired it",
  client: "its holder, which is registered as a lock client",
  layout: "its format, which is that of a lock library",
  masters: "the same token on independent masters",
  name_and_token: 'a word such as "lock" in its name, and a token as its value',
  behavior: "observed lock behavior",
  trace: "a trace, in which clients used it or its family as a lock",
  cycles:
    "its behavior: this name, or its family, was taken and deleted repeatedly, with new tokens or while other clients were refused",
};

export const certaintyCountFields = {
  confirmed: z.number().int().nonnegative().describe("Number of confirmed locks, regardless of any filter."),
  possible: z
    .number()
    .int()
    .nonnegative()
    .describe("Number of keys that are only possible locks, regardless of any filter."),
};
