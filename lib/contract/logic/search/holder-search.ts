// The search among recorded holds: by a part of a name, a full token or a client ID. A token is enough to release its lock, so it must stay out of URLs.

import type { HolderSearch } from "../../schemas/history/hold-search";
import { createNameTest, isFilterWord, type SearchWord, searchWords } from "./search-words";

/** What the console keeps of a token or client ID. Any one of them identifies a hold. */
export interface HolderMarks {
  readonly fingerprints: readonly string[];
  readonly clientId: string | null;
  readonly process: string | null;
}

const HOLDER_ID_LENGTH = 8;
/** Hexadecimal, a UUID or base64, also unfinished. */
const TOKEN_SHAPES = [/^(?!\d{9,11}\b)[0-9a-f]{8}[0-9a-f-]/i, /^(?=.*[a-z])(?=.*[A-Z])(?=.*\d|.{16})[\w+/-]{9,}=*$/];
/** A piece of a token, or a token inside other text. Names have these too. */
const TOKEN_PARTS = [
  /[0-9a-f]{20}|[0-9a-f]{4}-[0-9a-f]{4}-/i,
  /^(?=.*\d)(?=.*[a-f])[0-9a-f-]{4,}$/i,
  /(?=[a-z]*\d+[a-z])[a-z\d]{12}/i,
  /(?=[a-zA-Z]*[a-z][A-Z]{2})[a-zA-Z\d]{16}/,
  /^[a-z\d]{20}|^\d{9,}\.\d{3}/i,
];

/** Removes what logs put around a value, as in `token=b'…',`. */
export function unwrapToken(text: string): string {
  return text.replace(/^(\w+=(?=.{9}))?(b?['"]|[([])?|['")\],.;]+$/g, "");
}

/** The text that a word compares with a holder. */
export function readHolderText({ qualifier, value, text }: SearchWord): string {
  return qualifier === "holder:" ? value : text;
}

export function looksLikeToken({ qualifier, value, text }: SearchWord): boolean {
  if (qualifier === "holder:") return value.length > HOLDER_ID_LENGTH;
  return TOKEN_SHAPES.some((shape) => shape.test(unwrapToken(text)));
}

/** The words of a search that may be or contain a token. */
export function listSecretWords(search: string): readonly SearchWord[] {
  return searchWords(search).filter((word) => looksLikeToken(word) || TOKEN_PARTS.some((part) => part.test(word.text)));
}

export function mayContainToken(search: string): boolean {
  return listSecretWords(search).length > 0;
}

/**
 * The start of a name that contains a hash or an ID, such as `framework/schedule-3f2a9c1b`. It is enough to scan for
 * the name, and too short to give a token away in a URL. Null for any other search.
 */
export function findNameStart(search: string): string | null {
  const [word, ...others] = searchWords(search);
  if (word === undefined || others.length > 0 || isFilterWord(word) || looksLikeToken(word)) return null;
  let start = word.text;
  while (mayContainToken(start)) start = start.slice(0, -1);
  start = start.replace(/([a-z\d]{8})[a-z\d]+$/i, "$1");
  return /[a-z]{3}[:/._-]/i.test(start) ? start : null;
}

/** Whether the result shows that a search only has parts of names, which are no secret. */
export function isNameSearch(search: string, { locks, holds }: HolderSearch): boolean {
  // Not the holder's label, which is read from the token.
  const names = [...locks.flatMap(({ resource, holder }) => [resource, holder?.client?.name]), holds[0]?.resource];
  const tests = listSecretWords(search).map((word) => createNameTest(readHolderText(word)));
  return (
    holds.every(({ resource }) => tests.every((fits) => fits(resource))) &&
    tests.every((fits) => names.some((name) => name !== undefined && fits(name)))
  );
}
