import * as z from "zod";
import { RULE_INTENTS } from "../../logic/locks/purposes";
import { hasWord, maskIds } from "../../logic/names/family";
import { count } from "../numbers";

/** Per cluster. Every key name is compared with the rules. */
export const RULES_MAX = 200;
const RULE_KINDS = ["locks", "not_locks"] as const;
const HOLD_MS_MAX = 365 * 24 * 60 * 60 * 1000;

/** Redis glob pattern. Spaces are significant, as in key names. */
const patternSchema = z.string().min(1, "enter a pattern such as orders:*").max(1000);
const holdSchema = z.number().int().min(100, "must be at least 100ms").max(HOLD_MS_MAX, "must be at most 365 days");
const intentSchema = z.enum(RULE_INTENTS);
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
export const ruleSchema = z.strictObject({
  id: z.string(),
  pattern: patternSchema,
  kind: z.enum(RULE_KINDS),
  expectedHoldMs: holdSchema.nullable(),
  runbookUrl: runbookSchema.nullable(),
  /** The purpose of its locks; left out without one. */
  intent: intentSchema.optional(),
  author: z.string(),
  /** When it was saved, Unix time in milliseconds. */
  time: count,
});

/** Replaces the rule with the same pattern, if there is one. */
export const ruleBodySchema = z
  .strictObject({
    pattern: patternSchema,
    kind: z.enum(RULE_KINDS),
    expectedHoldMs: holdSchema.nullish(),
    runbookUrl: runbookSchema.nullish(),
    intent: intentSchema.nullish(),
  })
  .refine((rule) => rule.kind === "locks" || (rule.expectedHoldMs ?? rule.runbookUrl ?? null) === null, {
    path: ["kind"],
    message: "only a rule for locks can have an expected hold time or a runbook",
  })
  .refine((rule) => rule.kind === "locks" || (rule.intent ?? null) === null, {
    path: ["intent"],
    message: "only a rule for locks can have an intent",
  });

export const ruleListSchema = z.strictObject({
  /** Most specific first. `warning` says why a rule does not take full effect. */
  rules: z.array(ruleSchema.extend({ warning: z.string().nullable() })),
  /** Set while the database cannot be read: the rules are then the last known ones. */
  warning: z.string().nullable(),
});

export const rulePreviewQuerySchema = z.strictObject({ pattern: patternSchema, kind: z.enum(RULE_KINDS) });

/** The listed locks that a rule would apply to. */
export const rulePreviewSchema = z.strictObject({
  confirmed: count,
  possible: count,
  examples: z.array(z.string()),
  /** The existing rule with this pattern. */
  replaces: ruleSchema.nullable(),
  /** Rules to save before a "not locks" rule, so that it spares the confirmed locks among its keys. */
  exceptions: z.array(ruleSchema.omit({ id: true, author: true, time: true })).optional(),
  /** The pattern that was probably meant, if nothing matches and a backslash or bracket seems to be part of a name. */
  escapedPattern: z.string().optional(),
  /** To be shown before saving. */
  warnings: z.array(z.string()),
  /** Limits of the preview that need no confirmation. */
  notes: z.array(z.string()),
});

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
