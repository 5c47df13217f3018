/** Matches one character of a key: a literal character, or a predicate for `?` or a `[…]` class. */
type CharacterMatcher = string | ((character: string) => boolean);

/**
 * Redis's glob patterns (`*`, `?`, `[a-z]`, `[^a]`, `\x`) as a test of a key. The time is at most proportional to pattern length times key length:
 * each part between two stars has a fixed length, and its first occurrence is always the best one.
 *
 * Source: `stringmatchlen` in Redis's `util.c`.
 *
 * @param pattern as in `SCAN … MATCH`
 */
export function globMatcher(pattern: string): (key: string) => boolean {
  const [first = [], ...others] = partsOf(pattern);
  const last = others.pop();
  if (last === undefined) return (key) => key.length === first.length && matchesAt(first, key, 0);
  return (key) => {
    if (!matchesAt(first, key, 0)) return false;
    let from = first.length;
    for (const part of others) {
      while (from + part.length <= key.length && !matchesAt(part, key, from)) from += 1;
      from += part.length;
    }
    const lastAt = key.length - last.length;
    return lastAt >= from && matchesAt(last, key, lastAt);
  };
}

function matchesAt(part: readonly CharacterMatcher[], key: string, at: number): boolean {
  if (at + part.length > key.length) return false;
  for (let index = 0; index < part.length; index += 1) {
    const place = part[index];
    const character = key.charAt(at + index);
    if (typeof place === "function" ? !place(character) : place !== character) return false;
  }
  return true;
}

/** The parts between the stars of a pattern: one more than there are stars. */
function partsOf(pattern: string): readonly (readonly CharacterMatcher[])[] {
  let part: CharacterMatcher[] = [];
  const parts = [part];
  for (let index = 0; index < pattern.length; index += 1) {
    const character = pattern.charAt(index);
    if (character === "*") {
      part = [];
      parts.push(part);
    } else if (character === "?") part.push(() => true);
    else if (character === "[") {
      const { place, end } = classAt(pattern, index + 1);
      part.push(place);
      index = end;
    } else {
      if (character === "\\" && index + 1 < pattern.length) index += 1;
      part.push(pattern.charAt(index));
    }
  }
  return parts;
}

/** @param start index after the bracket @returns where the class ends: at its closing bracket, or at the end of the pattern */
function classAt(pattern: string, start: number): { readonly place: CharacterMatcher; readonly end: number } {
  const isNegated = pattern.charAt(start) === "^";
  const ranges: (readonly [string, string])[] = [];
  let index = isNegated ? start + 1 : start;
  for (; index < pattern.length && pattern.charAt(index) !== "]"; index += 1) {
    const isEscaped = pattern.charAt(index) === "\\" && index + 1 < pattern.length;
    if (isEscaped) index += 1;
    const from = pattern.charAt(index);
    let to = from;
    if (!isEscaped && pattern.charAt(index + 1) === "-" && index + 2 < pattern.length) {
      index += 2;
      to = pattern.charAt(index);
    }
    ranges.push(from <= to ? [from, to] : [to, from]);
  }
  const isListed = (character: string) => ranges.some(([from, to]) => from <= character && character <= to);
  return { place: (character) => isListed(character) !== isNegated, end: index };
}

/** The text with which every key that matches the pattern begins. */
function literalPrefix(pattern: string): string {
  let prefix = "";
  for (let index = 0; index < pattern.length; index += 1) {
    const character = pattern.charAt(index);
    if ("*?[".includes(character)) break;
    if (character === "\\" && index + 1 < pattern.length) index += 1;
    prefix += pattern.charAt(index);
  }
  return prefix;
}

/**
 * Prefixes that cover every key that matches one of the patterns. None of them begins with another one.
 *
 * @returns an empty list when a pattern matches keys with any beginning
 */
export function prefixesOf(patterns: readonly string[]): readonly string[] {
  const prefixes = [...new Set(patterns.map(literalPrefix))];
  if (prefixes.includes("")) return [];
  return prefixes.filter((prefix) => !prefixes.some((other) => other !== prefix && prefix.startsWith(other)));
}
