import { canonicalKey } from "@/lib/engine/core";
import { isInvalidFilter } from "./search";
import { isFilterWord, type SearchWord, searchWords } from "./search-words";

/** Filters that are also plausible names, or parts of one. */
const NAME_LIKE_FILTER = /^(holder:|evidence:|revoked$)/i;

/** The key that a search may spell out: its whole text, with its case, spaces and wildcards. Null if it has a filter. */
export function findExactName(search: string): string | null {
  const text = search.trim();
  const quoted = /^"([^"]*)"$/.exec(text)?.[1];
  if (quoted === undefined && searchWords(text).some(isOnlyFilter)) return null;
  return canonicalKey(quoted ?? text) || null;
}

function isOnlyFilter(word: SearchWord): boolean {
  return isFilterWord(word) && !isInvalidFilter(word) && !NAME_LIKE_FILTER.test(word.text);
}
