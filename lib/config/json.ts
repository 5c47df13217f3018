// Settings that are JSON, or the path of a JSON file.

import * as z from "zod";
import { describeFileError } from "@/lib/engine/node-url";
import { describeSyntaxError, findDuplicateKeys, findEntryLine } from "./json-position";
import { isMissingFile, type ListSchema, type ReadContext } from "./setting";

interface ListOptions {
  readonly entriesMax: number;
  /** Errors quote nothing of the list. */
  readonly isSecret?: boolean;
  /** Field that must be unique. */
  readonly id?: string;
}

/** ` (FILE, line N)` for an entry of a list or one of its fields; empty unless the list is in a file. */
type Locate = (index: number, field?: PropertyKey) => string;

/** Any other key may be a misplaced secret. */
const FIELD_NAME = /^(?=.{1,24}$)([A-Z_]+|[A-Za-z][a-z]*([A-Z_ -][a-z]+)*([A-Z]{1,3}|\d{1,3})?)$/;

/** A comma after the last entry is removed: JSON does not allow it, and it is a common mistake. */
const STRING_OR_LAST_COMMA = /("(?:\\.|[^"\\])*")|,(?=\s*[\]}])/g;

const DUPLICATE_WARNINGS_MAX = 20;

/** Reads a setting that is a JSON list, or the path of a file with one. Texts in it are trimmed. */
export function readJsonList(
  text: string,
  context: ReadContext,
  variable: string,
  { entriesMax, isSecret }: ListOptions,
): { list?: unknown[]; problem?: string; locate?: Locate } {
  const { parsed, problem, locate } = readJson(text, context, variable, isSecret);
  if (problem !== undefined) return { problem };
  if (!Array.isArray(parsed)) return { problem: "must be a list: [{ … }, { … }]." };
  if (parsed.length <= entriesMax) return { list: parsed, locate };
  return { problem: `it has ${parsed.length} entries; the limit is ${entriesMax}.` };
}

/** A list of objects. Invalid entries are reported by position and left out. */
export function jsonList<Entry>(schema: z.ZodType<Entry>, options: ListOptions): ListSchema<readonly Entry[]> {
  return (text, context, variable) => {
    const { errors, unreadable } = context;
    const { list = [], problem, locate } = readJsonList(text, context, variable, options);
    if (problem !== undefined) errors.push(`${variable}: ${problem}`);
    if (problem !== undefined || (list.length > 0 && !list.some(isObject))) unreadable.add(variable);
    const ids = new Set<unknown>();
    return list.flatMap((item, index) => {
      const result = schema.safeParse(item);
      const at = (field?: PropertyKey): string => locate?.(index, field) ?? "";
      const messages = new Set(
        result.error?.issues.map(
          (issue) => issue.message + at(issue.path[0] ?? ("keys" in issue ? issue.keys[0] : undefined)),
        ),
      );
      const id = options.id !== undefined && isObject(item) ? item[options.id] : undefined;
      if (id !== undefined && ids.has(id)) messages.add(`the ${options.id} ${id} is used twice.${at(options.id)}`);
      ids.add(id);
      for (const message of messages) errors.push(`${variable}: entry ${index + 1}: ${message}`);
      return result.success && messages.size === 0 ? [result.data] : [];
    });
  };
}

/** An object that refuses unknown fields. */
export function entry<Shape extends z.ZodRawShape>(shape: Shape) {
  return z.strictObject(shape, {
    error: (issue) =>
      issue.code === "unrecognized_keys"
        ? `unknown field ${FIELD_NAME.exec(issue.keys[0] ?? "")?.[0] ?? "***"}. Valid fields: ${Object.keys(shape).join(", ")}.`
        : "must be an object: { … }.",
  });
}

export function textWhere(isValid: (text: string) => boolean, error: string): z.ZodString {
  return z.string(error).refine(isValid, { error, abort: true });
}

/** One line of text, with a message for each way to get it wrong. */
export function shortText(field: string, lengthMax: number): z.ZodString {
  return z
    .string(`${field} must be a string.`)
    .min(1, { error: `${field} must not be empty.`, abort: true })
    .max(lengthMax, { error: `${field} must be a string of at most ${lengthMax} characters.`, abort: true })
    .regex(/^\P{Cc}*$/u, `${field} must not contain control characters, such as a line break.`);
}

export function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** Reads JSON, or the file that `text` names, and warns of duplicate keys. */
export function readJson(
  text: string,
  { readFile, files, warnings, empty }: ReadContext,
  variable: string,
  isSecret = false,
): { parsed?: unknown; problem?: string; locate?: Locate } {
  const file = files?.get(variable);
  const warn = (sentence: string): void => void warnings.push(`${variable}: ${sentence}`);
  // No path has several lines, so that is JSON with a mistake at its start.
  if (/^([[{]|\/\*)|\n/.test(text)) return parseJson("\n".repeat(file?.skippedLines ?? 0) + text, file?.path, warn);
  try {
    const content = readFile(text);
    if (content.trim() === "") empty?.add(variable);
    return parseJson(content, text.includes("://") ? undefined : text, warn);
  } catch (error) {
    const isLikePath = !/:\/\/|["{]/.test(text) && /^[./~]|\.json$/i.test(text);
    // Other text in a NAME_FILE is damaged JSON.
    if (isMissingFile(error) && (isLikePath || file === undefined)) empty?.add(variable);
    // Text that does not look like a path may be the secret itself, and the error of reading it would repeat it.
    if (isSecret && !isLikePath)
      return {
        problem: `${file ? `the content of ${file.path} ` : ""}must be JSON, or the path of a readable JSON file.`,
      };
    return { problem: `${text} must be JSON, or the path of a readable JSON file (${describeFileError(error)}).` };
  }
}

function parseJson(
  content: string,
  path: string | undefined,
  warn: (sentence: string) => void,
): ReturnType<typeof readJson> {
  const json = content.replace(STRING_OR_LAST_COMMA, (_, string?: string) => string ?? " ");
  const locate: Locate = (index, field) =>
    path === undefined ? "" : ` (${path}, line ${findEntryLine(json, index, field)})`;
  try {
    const parsed: unknown = JSON.parse(json, trimmed);
    for (const sentence of describeDuplicateKeys(json, path)) warn(sentence);
    return { parsed, locate };
  } catch {
    return { problem: `invalid JSON ${path === undefined ? "at" : `in ${path},`} ${describeSyntaxError(json)}.` };
  }
}

function describeDuplicateKeys(json: string, path: string | undefined): string[] {
  const duplicates = findDuplicateKeys(json);
  const sentences = duplicates.slice(0, DUPLICATE_WARNINGS_MAX).map(({ name, line, column }) => {
    const place = `${path === undefined ? "" : `${path}, `}line ${line}, column ${column}`;
    return `${FIELD_NAME.test(name) ? `"${name}"` : "a key"} is repeated in one object, and only its last value applies. Keep one. (${place})`;
  });
  const others = duplicates.length - sentences.length;
  return others > 0 ? [...sentences, `${others} more ${others === 1 ? "key is" : "keys are"} repeated.`] : sentences;
}

function trimmed(_key: string, value: unknown): unknown {
  return typeof value === "string" ? value.trim() : value;
}
