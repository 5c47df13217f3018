import * as z from "zod";
import { RULE_INTENTS } from "../../logic/locks/purposes";
import { hasWord, maskIds } from "../../logic/names/family";
import { count } from "../numbers";

/** Per cluster. Every key name is compared with the rules. */
export const RULES_MAX = 200;
const kindSchema = z
  .enum(["locks", "not_locks"])
  .meta({ title: "RuleKind" })
  .describe("Whether the rule confirms the matching keys as locks, or hides them.");
const HOLD_MS_MAX = 365 * 24 * 60 * 60 * 1000;

const patternSchema = z
  .string()
  .min(1, "enter a pattern such as orders:*")
  .max(1000)
  .describe("Redis glob pattern of the keys that the rule applies to. Spaces are significant.");
const holdSchema = z.number().int().min(100, "must be at least 100ms").max(HOLD_MS_MAX, "must be at most 365 days");
const intentSchema = z.enum(RULE_INTENTS).meta({ title: "RuleIntent" });
const runbookSchema = z
  .string()
  .trim()
  .max(1000)
  .refine(isWebLink, "must be an http:// or https:// URL without spaces or credentials");

function isWebLink(text: string): boolean {
  if (!/^https?:\/\/[^\s\p{C}<>]+$/iu.test(text) || !URL.canParse(text)) return false;
  const { username, password } = new URL(text);
  return username === "" && password === "";
}

/** What an admin has declared about the keys that match a pattern. */
export const ruleSchema = z
  .strictObject({
    id: z.string().describe("Rule ID."),
    pattern: patternSchema,
    kind: kindSchema,
    expectedHoldMs: holdSchema.nullable(),
    runbookUrl: runbookSchema.nullable(),
    intent: intentSchema.optional().describe("What the matching locks are for; absent if not declared."),
    author: z.string().describe("Who saved the rule."),
    time: count.describe("When the rule was saved (Unix time in ms)."),
  })
  .meta({ title: "Rule" });

/** Replaces the rule with the same pattern, if there is one. */
export const ruleBodySchema = z
  .strictObject({
    pattern: patternSchema,
    kind: kindSchema,
    expectedHoldMs: holdSchema.nullish(),
    runbookUrl: runbookSchema.nullish(),
    intent: intentSchema
      .nullish()
      .describe("What the matching locks are for; null or omitted to declare nothing. Only for the kind `locks`."),
  })
  .refine((rule) => rule.kind === "locks" || (rule.expectedHoldMs ?? rule.runbookUrl ?? null) === null, {
    path: ["kind"],
    message: "only a rule for locks can have an expected hold time or a runbook",
  })
  .refine((rule) => rule.kind === "locks" || (rule.intent ?? null) === null, {
    path: ["intent"],
    message: "only a rule for locks can have an intent",
  })
  .meta({ title: "RuleRequest" });

export const ruleListSchema = z
  .strictObject({
    rules: z
      .array(
        ruleSchema.extend({
          warning: z.string().nullable().describe("Why the rule does not take full effect; null if it does."),
        }),
      )
      .describe("Rules, most specific first."),
    warning: z
      .string()
      .nullable()
      .describe("Says that the database cannot be read, so the rules are the last known ones; otherwise null."),
  })
  .meta({ title: "RuleList" });

export const rulePreviewQuerySchema = z.strictObject({ pattern: patternSchema, kind: kindSchema });

/** The listed locks that a rule would apply to. */
export const rulePreviewSchema = z
  .strictObject({
    confirmed: count.describe("Number of confirmed locks that the rule would apply to."),
    possible: count.describe("Number of possible locks that the rule would apply to."),
    overridden: count.optional().describe("Number of matching locks to which a more specific rule applies instead."),
    examples: z.array(z.string()).describe("Some of the matching names."),
    replaces: ruleSchema.nullable().describe("The existing rule with this pattern; null if none."),
    exceptions: z
      .array(ruleSchema.omit({ id: true, author: true, time: true }))
      .optional()
      .describe('Rules to save before a "not locks" rule, so that it spares the confirmed locks among its keys.'),
    escapedPattern: z
      .string()
      .optional()
      .describe(
        "The pattern that was probably meant, if nothing matches and a backslash or bracket seems to " +
          "be part of a name.",
      ),
    warnings: z.array(z.string()).describe("Risks to review before saving."),
    notes: z.array(z.string()).describe("Limits of the preview that need no confirmation."),
  })
  .meta({ title: "RulePreview" });

export type Rule = z.infer<typeof ruleSchema>;
export type RuleList = z.infer<typeof ruleListSchema>;
export type RulePreview = z.infer<typeof rulePreviewSchema>;

/** The family of a name as a glob pattern. Only the name itself if its family would match unrelated names. */
export function suggestPattern(resource: string, family: string = maskIds(resource)): string {
  return hasWord(family) && !resource.includes("*")
    ? family.split("*").map(escapeGlob).join("*")
    : escapeGlob(resource);
}

/** The pattern that matches only this text. */
export function escapeGlob(text: string): string {
  return text.replace(/[*?[\]\\]/g, "\\$&");
}
