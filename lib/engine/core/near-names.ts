/** The most edits in a misspelling. A wrong, missing or extra letter is one edit; two swapped letters are two. */
const EDITS_MAX = 2;

/** The shortest name that is checked for misspellings. Shorter names are within two edits of many words. */
const LENGTH_MIN = 5;

/**
 * @param includesShort whether a shorter name is checked too, and may then differ by one edit
 * @returns the name that `given` was probably meant to be; null when none is close, and when it is one of them
 */
export function nearestName(given: string, names: readonly string[], { includesShort = false } = {}): string | null {
  const isShort = given.length < LENGTH_MIN;
  if ((isShort && !includesShort) || names.includes(given)) return null;
  const editsMax = isShort ? 1 : EDITS_MAX;
  // Comparing lengths first saves most of the work, which a call with another library's options repeats every time.
  const candidates = names.filter((name) => Math.abs(name.length - given.length) <= editsMax);
  const distances = candidates.map((name) => editsBetween(given.toLowerCase(), name.toLowerCase()));
  const least = Math.min(...distances);
  return least <= editsMax ? (candidates[distances.indexOf(least)] ?? null) : null;
}

/** Levenshtein distance. */
export function editsBetween(a: string, b: string): number {
  let row = Array.from({ length: b.length + 1 }, (_, index) => index);
  for (const [rowIndex, letter] of a.split("").entries()) {
    const next = [rowIndex + 1];
    for (const [index, other] of b.split("").entries()) {
      const replaced = (row[index] ?? 0) + (letter === other ? 0 : 1);
      next.push(Math.min(replaced, (row[index + 1] ?? 0) + 1, (next[index] ?? 0) + 1));
    }
    row = next;
  }
  return row[b.length] ?? 0;
}
