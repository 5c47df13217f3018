import { append } from "@/lib/contract";
import { bytesOfKey } from "@/lib/engine/core";
import { TELLING_NAME } from "@/lib/masters/layouts";

/** Separators between the words of a key's name. */
const DELIMITERS = /([:/.|])/;
/** When there are up to this many different words at one position, they are kinds of keys. More of them are names of things, and become `*`. */
const WORDS_MAX = 4;
/** The first of several words is the kind of key in most clients, so more of them are still kinds. */
const PREFIXES_MAX = 50;
/** A word that at least this many keys have is a kind even among many others, and so is one that suggests a lock: there are few of them among other keys. */
const KIND_KEYS_MIN = 5;
const KIND_SHARE_MIN = 0.05;
/** Words of a name that are analysed. The rest becomes one `*`. */
const DEPTH_MAX = 6;

/** Numbers, identifiers and hashes: every word with a digit. */
const VARIABLE = /\d/;

/**
 * Glob patterns that cover the keys, one per kind of key: words that vary become `*`.
 *
 * @returns the keys of each pattern
 */
export function groupKeys(keys: readonly string[]): ReadonlyMap<string, readonly string[]> {
  const groups = new Map<string, string[]>();
  collect(
    keys.map((key) => ({ key, parts: nameOf(key).split(DELIMITERS) })),
    { depth: 0, pattern: "" },
    groups,
  );
  return groups;
}

/** The name of a key that is not UTF-8, with one character per byte. Bytes that are not letters become a control character. */
function nameOf(key: string): string {
  const bytes = bytesOfKey(key);
  if (bytes === null) return key;
  return Array.from(bytes, (byte) => (byte < 0x7f ? String.fromCharCode(byte) : "\u007f")).join("");
}

interface SplitKey {
  readonly key: string;
  /** Word, delimiter, word, … */
  readonly parts: readonly string[];
}

/** @param at how many words the keys have in common, and the pattern of these */
function collect(
  keys: readonly SplitKey[],
  at: { readonly depth: number; readonly pattern: string },
  groups: Map<string, string[]>,
): void {
  const place = 2 * at.depth;
  const ends = ({ parts }: SplitKey) => parts.length <= place + 1;
  const isPrefix = at.depth === 0;
  const lastKinds = kindsAmong(keys.filter(ends), place, WORDS_MAX);
  const innerKinds = kindsAmong(
    keys.filter((key) => !ends(key)),
    place,
    isPrefix ? PREFIXES_MAX : WORDS_MAX,
  );
  const branches = new Map<string, SplitKey[]>();
  for (const split of keys) {
    const { key, parts } = split;
    const kinds = ends(split) ? lastKinds : innerKinds;
    const isRest = at.depth === DEPTH_MAX;
    const pattern = isRest
      ? `${at.pattern}*`
      : at.pattern + nextPart(parts[place] ?? "", kinds) + escaped(parts[place + 1] ?? "");
    if (isRest || ends(split)) append(groups, pattern, key);
    else append(branches, pattern, split);
  }
  for (const [pattern, own] of branches) collect(own, { depth: at.depth + 1, pattern }, groups);
}

/** @returns the words at this position that are kinds, not names of things */
function kindsAmong(keys: readonly SplitKey[], place: number, wordsMax: number): ReadonlySet<string> {
  const counts = new Map<string, number>();
  for (const { parts } of keys) {
    const word = parts[place] ?? "";
    if (!VARIABLE.test(word)) counts.set(word, (counts.get(word) ?? 0) + 1);
  }
  const words = [...counts.keys()];
  const telling = words.filter((word) => TELLING_NAME.test(word));
  const countMin = Math.max(KIND_KEYS_MIN, KIND_SHARE_MIN * keys.length);
  const kinds = new Set(words.filter((word) => (counts.get(word) ?? 0) >= countMin));
  if (telling.length <= PREFIXES_MAX) for (const word of telling) kinds.add(word);
  const others = words.filter((word) => !kinds.has(word));
  return others.length > wordsMax ? kinds : new Set(words);
}

function nextPart(word: string, kinds: ReadonlySet<string>): string {
  return kinds.has(word) ? escaped(word) : "*";
}

/** Escaped for a glob pattern. A character that a list of patterns cannot contain becomes `?`. */
function escaped(text: string): string {
  return text.replace(/[*?[\]\\]/g, "\\$&").replace(/[\s,\p{Cc}]/gu, "?");
}
