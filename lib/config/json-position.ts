// Locates errors in JSON settings. The messages of JSON.parse quote the text, which may hold secrets, and not all have a position.

import { iterator, type ObjectNode, parse } from "@humanwhocodes/momoa";
import { CODE_BLOCK, CODE_BLOCK_MISTAKE } from "./quotes";

/** Position and cause of the first syntax error, without any of the text. */
export function describeSyntaxError(text: string): string {
  try {
    // Without a last character that is invalid, the parser blames the last valid one for a missing bracket.
    parse(`${text.trimEnd()}@`);
    return "an unknown position";
  } catch (error) {
    const { line, column, offset } = error as { line: number; column: number; offset: number };
    return `line ${line}, column ${column}: ${findCause(text.slice(0, offset), text.trimEnd().slice(offset))}`;
  }
}

function findCause(before: string, rest: string): string {
  if (rest === "") return before.trim() === "" ? "it is empty" : "a closing quote or bracket is missing";
  const structure = before.replace(/"(?:\\.|[^"\\])*"/g, "S").trimEnd();
  if (structure.includes('"'))
    return rest < " " ? "a closing quote is missing, or a string contains a tab" : "write a backslash as \\\\";
  if (/^(\/[/*]|#)/.test(rest)) return "JSON does not allow comments";
  if (CODE_BLOCK.test(rest)) return CODE_BLOCK_MISTAKE;
  if (/^['`‘’“”„]/.test(rest)) return "use straight double quotes";
  if (/^[,:\]}]/.test(rest)) return `unexpected "${rest[0]}"`;
  if (/[S\d\]}]$|(true|false|null)$/.test(structure)) return "a comma, colon or closing bracket is missing";
  return "names and strings need double quotes";
}

/** In a valid JSON list, the line of a field of an entry, or else of the entry. */
export function findEntryLine(text: string, entryIndex: number, field?: PropertyKey): number {
  const { body } = parse(text);
  const entry = body.type === "Array" ? body.elements[entryIndex]?.value : undefined;
  const member = entry?.type === "Object" ? entry.members.find((each) => nameOf(each) === field) : undefined;
  return (member ?? entry ?? body).loc.start.line;
}

/** In valid JSON, each key that its object already has. `JSON.parse` silently keeps the last value. */
export function findDuplicateKeys(text: string): { name: string; line: number; column: number }[] {
  return [...iterator(parse(text))].flatMap(({ node, phase }) => {
    const names = new Set<string>();
    const members = phase === "enter" && node.type === "Object" ? (node as ObjectNode).members : [];
    const repeated = members.filter((each) => names.size === names.add(nameOf(each)).size);
    return repeated.map((each) => ({ name: nameOf(each), ...each.loc.start }));
  });
}

function nameOf({ name }: ObjectNode["members"][number]): string {
  return name.type === "String" ? name.value : name.name;
}
