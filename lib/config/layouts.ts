// REDLOCK_LAYOUTS: how clients that the console does not know write their locks.

import * as z from "zod";
import type { DeclaredLayout } from "@/lib/masters/layouts";
import { entry, isObject, jsonList, shortText, textWhere } from "./json";

const TYPES = ["string", "hash", "set", "zset"] as const;
const HOLDERS = ["regex", "json", "field"];
const RELEASE_ERROR = 'release must be "delete", or { "refuse": "the reason as a sentence" }.';
const PUBLISH_ERROR = 'publish must be { "channel": "…", "message": "…" }; {key} stands for the key.';
const TEXT_MAX = 200;
/** The parts of an expression: an escape, a class, the start of a group, a repetition, or any other single character. */
const EXPRESSION_PARTS = /\\.|\[(?:\\.|[^\]\\])*\]|\(\??|\{\d+(?:,\d*)?\}|./gs;
const CHOICES = /^(?:[*+?|]|\{\d+,\d*\})$/;
const ENDLESS = /^(?:[*+]|\{\d+,\})$/;

const layout = entry({
  id: textWhere((id) => isText(id) && /^[a-z0-9-]+$/.test(id), "id must be a short name of a-z, 0-9 and dashes."),
  label: shortText("label", TEXT_MAX).optional(),
  pattern: textWhere(isText, "pattern must be a Redis glob pattern, such as pay:*:lock."),
  type: z
    .preprocess(
      (type) => (typeof type === "string" ? type.toLowerCase() : type),
      z.enum(TYPES, `type must be one of ${TYPES.join(", ")}.`),
    )
    .nullish(),
  holder: z.unknown().optional(),
  release: z
    .union(
      [z.literal("delete"), z.strictObject({ refuse: textWhere(isText, RELEASE_ERROR) }, RELEASE_ERROR)],
      RELEASE_ERROR,
    )
    .default("delete"),
  publish: z
    .strictObject(
      { channel: textWhere(isText, PUBLISH_ERROR), message: textWhere(isText, PUBLISH_ERROR) },
      PUBLISH_ERROR,
    )
    .optional(),
  locksOn: z
    .enum(
      ["one_server", "majority", "either"],
      'locksOn must be "one_server" (its clients lock on one server), "majority" (on a quorum of nodes) or "either".',
    )
    .default("either"),
}).transform(
  ({ id, label = id, pattern, type, holder, release, publish = null, locksOn }, context): DeclaredLayout => ({
    id,
    label,
    pattern,
    type: type ?? "string",
    holder: holder === undefined ? null : readHolder(holder, type ?? "string", context),
    refusal: release === "delete" ? null : release.refuse,
    publish,
    locksOn,
  }),
);

export const layouts = jsonList(layout, { entriesMax: 50, id: "id" });

function readHolder(holder: unknown, type: string, context: z.RefinementCtx): DeclaredLayout["holder"] {
  const [kind = "", ...more] = isObject(holder) ? Object.keys(holder) : [];
  const text = isObject(holder) ? holder[kind] : undefined;
  if (!HOLDERS.includes(kind) || more.length > 0 || !isText(text)) {
    context.addIssue('holder must be { "regex": "…" }, { "json": "path.to.it" } or { "field": "name" }.');
    return null;
  }
  if ((kind === "field") !== (type === "hash")) {
    context.addIssue("holder: field is required for type hash, and not allowed for other types.");
    return null;
  }
  if (kind === "json" && type !== "string") context.addIssue("holder: json requires type string.");
  if (kind === "json") return { kind, path: text.split(".") };
  if (kind === "field") return { kind, name: text };
  try {
    new RegExp(text);
    if (repeatsChoices(text))
      context.addIssue(
        "holder: a repeated group that contains a quantifier or alternation can cause catastrophic backtracking.",
      );
    return { kind: "regex", source: text };
  } catch (error) {
    context.addIssue(`holder: ${(error as Error).message}.`);
    return null;
  }
}

function isText(value: unknown): value is string {
  return typeof value === "string" && value.trim() !== "" && value.length <= TEXT_MAX;
}

/**
 * Whether a regular expression repeats a group without limit that can match one text in several ways, like `(\w+\s?)*`. When a text does not match,
 * the time doubles with each character, so any client that writes a key could block the console.
 *
 * @param source of a valid expression
 * @returns also true for some harmless ones such as `(a|b)*`, which can be written as `[ab]*`
 */
function repeatsChoices(source: string): boolean {
  const parts = source.match(EXPRESSION_PARTS) ?? [];
  /** For each open group, the outermost first: whether it contains a choice. */
  const open = [false];
  for (const [index, part] of parts.entries()) {
    if (part.startsWith("(")) open.push(false);
    else if (part === ")") {
      if (!open.pop()) continue;
      if (ENDLESS.test(parts[index + 1] ?? "")) return true;
      open[open.length - 1] = true;
    } else if (CHOICES.test(part)) open[open.length - 1] = true;
  }
  return false;
}
