// Turns the bytes of a value into text that is safe on a page and in a terminal.

import { isUtf8 } from "node:buffer";
import { escapeInvisible, type KeyValue, readableKey, type ValueLine } from "@/lib/contract";
import { keyFromBytes } from "@/lib/engine/core";
import { fingerprintOf } from "@/lib/engine/redis";
import type { StoredValue, ValueWord } from "@/lib/masters";

/** An escape can end in hexadecimal digits, which are not part of what follows: `%22`, `%2522`, `=22`, `\x22`, `\u0022`, `\f`. */
const ESCAPE = /(?:%(?:25){0,2}|=|\\x|\\u[0-9a-fA-F]{2})[0-9a-fA-F]{2}|\\[abf]/.source;
const HEX_START = `(?:(?<![0-9a-f])|(?<=${ESCAPE}))`;
/** The format of the engine's tokens. Whoever knows one can release its lock, wherever it is stored. */
const TOKEN = new RegExp(`${HEX_START}[0-9a-f]{40}(?![0-9a-f])`, "g");
/** What a cut may leave of a token, or of a UTF-8 character. */
const CUT_END = new RegExp(`(?:${HEX_START}[0-9a-f]{1,40}|[\\xc2-\\xf4][\\x80-\\xbf]{0,2})$`);
/** Seconds, milliseconds, microseconds or nanoseconds. */
const UNIX_TIME = /(?<![0-9A-Za-z])\d{10}(?:\d{3}){0,3}(?![0-9A-Za-z])/g;
const PLAUSIBLE_TIME_MS = 10 * 365 * 86_400_000;
const JSON_PART = /"(?:[^"\\]|\\.)*"|\{\s*\}|\[\s*\]|[{}[\],:]|[^\s{}[\],:"]+/gs;
const INDENT_LEVELS_MAX = 10;

const ELEMENT_NAMES: Readonly<Record<string, string>> = {
  hash: "fields",
  set: "members",
  zset: "members",
  list: "items",
};

/** @param now Unix milliseconds */
export function formatValue(value: StoredValue, now: number): Omit<KeyValue["values"][number], "nodes"> {
  const { type, elements } = value;
  const lines = elements.flatMap((words, index) => {
    const [name, content] = words.length === 2 ? words : [undefined, words[0]];
    if (content === undefined) return [];
    const field = name === undefined ? (type === "list" ? String(index) : null) : formatWord(name);
    const texts = formatContent(content);
    return texts.map((text, at): ValueLine => {
      const isFirst = at === 0;
      const comments = [
        ...listDates(`${isFirst ? field : ""} ${text}`, now),
        ...(isFirst && name !== undefined && isCut(name) ? [`name cut: ${describeLength(name)}`] : []),
        ...(isCut(content) ? [`${text === "" ? "not read" : "cut"}: ${describeLength(content)}`] : []),
        ...(content.length === 0 ? ["empty"] : []),
      ];
      return { field: isFirst ? field : null, text, comment: comments.join("; ") || null };
    });
  });
  return { type, lines, notes: listNotes(value) };
}

function listNotes({ type, size, elements, missingGrants, isTooLarge }: StoredValue): string[] {
  const notes: string[] = [];
  if (size === null && type !== "string") notes.push(`A value of type ${type} cannot be shown.`);
  if (size !== null && elements.length < size)
    notes.push(`Showing ${elements.length} of ${size.toLocaleString("en-US")} ${ELEMENT_NAMES[type]}.`);
  if (isTooLarge) notes.push("The elements are too large to read without delaying the server's other clients.");
  if (missingGrants !== undefined) notes.push(`To read part of this key, the Redis user needs ${missingGrants}.`);
  if (elements.flat().some((word) => trimCut(word).search(TOKEN) >= 0))
    notes.push("40 hexadecimal digits may be a token that releases a lock, so only their holder ID is shown.");
  return notes;
}

function isCut({ start, length }: ValueWord): boolean {
  return start.length !== length;
}

function describeLength({ start, length }: ValueWord): string {
  return `${length === null ? "over " : ""}${(length ?? start.length).toLocaleString("en-US")} bytes in all`;
}

function trimCut(word: ValueWord): string {
  return isCut(word) ? word.start.replace(CUT_END, "") : word.start;
}

function maskTokens(word: ValueWord): Buffer {
  const masked = trimCut(word).replace(TOKEN, (token) => `<token ${fingerprintOf(token)}>`);
  return Buffer.from(masked, "latin1");
}

/** One line, with the engine's tokens masked. */
export function formatWord(word: ValueWord): string {
  return readableKey(keyFromBytes(maskTokens(word)));
}

/** Only JSON has several lines. */
function formatContent(word: ValueWord): string[] {
  const bytes = maskTokens(word);
  const isJson = !isCut(word) && isUtf8(bytes) && isJsonDocument(bytes.toString());
  return isJson ? indentJson(bytes.toString()) : [formatWord(word)];
}

function isJsonDocument(text: string): boolean {
  try {
    return typeof JSON.parse(text) === "object";
  } catch {
    return false;
  }
}

/** Changes only whitespace. `JSON.stringify` would round large IDs, and drop repeated keys. */
function indentJson(json: string): string[] {
  const lines: string[] = [];
  let line = "";
  let depth = 0;
  const endLine = (depthChange: number): void => {
    lines.push(line);
    depth += depthChange;
    line = "  ".repeat(Math.min(depth, INDENT_LEVELS_MAX));
  };
  for (const [part] of json.matchAll(JSON_PART)) {
    if (part === "}" || part === "]") endLine(-1);
    line += part === ":" ? ": " : escapeInvisible(part.startsWith('"') ? part : part.replace(/\s/g, ""));
    if (part === "{" || part === "[") endLine(1);
    if (part === ",") endLine(0);
  }
  return [...lines, line];
}

function listDates(text: string, now: number): string[] {
  // The digits of an escape would hide the start of a number after it.
  const numbers = text.replace(/\\x[0-9a-f]{2}/g, " ").match(UNIX_TIME) ?? [];
  return numbers
    .map((digits) => Number(digits.slice(0, 10)) * 1000)
    .filter((ms) => Math.abs(ms - now) <= PLAUSIBLE_TIME_MS)
    .map((ms) => new Date(ms).toISOString().replace(".000", ""));
}
