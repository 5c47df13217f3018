// Locates errors in JSON settings. The messages of JSON.parse quote the text, which may hold secrets, and not all have a position.

import { FENCE, FENCE_MISTAKE } from "./quotes";

/** Line and column, from 1. */
export function findPosition(text: string, offset: number): { line: number; column: number } {
  const lines = text.slice(0, offset).split("\n");
  return { line: lines.length, column: (lines.at(-1)?.length ?? 0) + 1 };
}

/** Position and cause of the first syntax error, without any of the text. */
export function describeSyntaxError(text: string): string {
  let [valid, invalid] = [0, text.length + 1];
  while (invalid - valid > 1) {
    const middle = Math.floor((valid + invalid) / 2);
    if (isJsonPrefix(text.slice(0, middle))) valid = middle;
    else invalid = middle;
  }
  const { line, column } = findPosition(text, Math.min(valid, text.trimEnd().length));
  return `line ${line}, column ${column}: ${findCause(text.slice(0, valid), text.slice(valid))}`;
}

function isJsonPrefix(prefix: string): boolean {
  try {
    JSON.parse(prefix);
    return true;
  } catch (error) {
    const { message } = error as SyntaxError;
    return message.startsWith("Unexpected end") || Number(/JSON at position (\d+)/.exec(message)?.[1]) >= prefix.length;
  }
}

function findCause(before: string, rest: string): string {
  if (rest === "") return before.trim() === "" ? "it is empty" : "a closing quote or bracket is missing";
  const structure = before.replace(/"(?:\\.|[^"\\])*"/g, "S").trimEnd();
  if (structure.includes('"'))
    return rest < " " ? "a closing quote is missing, or a string contains a tab" : "write a backslash as \\\\";
  if (/^(\/[/*]|#)/.test(rest)) return "JSON does not allow comments";
  if (FENCE.test(rest)) return FENCE_MISTAKE;
  if (/^['`‘’“”„]/.test(rest)) return "use straight double quotes";
  if (/^[,:\]}]/.test(rest)) return `unexpected "${rest[0]}"`;
  if (/[S\d\]}]$|(true|false|null)$/.test(structure)) return "a comma, colon or closing bracket is missing";
  return "names and strings need double quotes";
}

/** In a valid JSON list, the offset of a field of an entry, or else of the entry. */
export function findEntry(text: string, entryIndex: number, field?: PropertyKey): number {
  let [depth, current] = [0, 0];
  let start: number | undefined;
  for (const { 0: token, 1: name, 2: colon, index } of text.matchAll(/"((?:\\.|[^"\\])*)"(\s*:)?|\S/g)) {
    if (depth > 0 && current === entryIndex) {
      start ??= index;
      if (depth === 2 && colon !== undefined && name === field) return index;
    }
    if (token === "[" || token === "{") depth += 1;
    else if (token === "]" || token === "}") depth -= 1;
    else if (token === "," && depth === 1) current += 1;
  }
  return start ?? 0;
}

/** In valid JSON, each key that its object already has, with its offset. `JSON.parse` silently keeps the last value. */
export function findDuplicateKeys(text: string): { readonly name: string; readonly offset: number }[] {
  const duplicates: { name: string; offset: number }[] = [];
  const openObjects: Set<string>[] = [];
  for (const { 0: token, 1: quoted = "", 2: colon, index } of text.matchAll(/("(?:\\.|[^"\\])*")(\s*:)?|[{}]/g)) {
    if (token === "{") openObjects.push(new Set());
    else if (token === "}") openObjects.pop();
    else if (colon !== undefined) {
      const name: string = JSON.parse(quoted);
      if (openObjects.at(-1)?.has(name)) duplicates.push({ name, offset: index });
      openObjects.at(-1)?.add(name);
    }
  }
  return duplicates;
}
