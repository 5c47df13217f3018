/** The most edits in a misspelling. A wrong, missing or extra letter is one edit; two swapped letters are two. */
const EDITS_MAX = 2;

/** The shortest name that is checked for misspellings. Shorter names are within two edits of many words. */
const LENGTH_MIN = 5;

/** @returns the name that `given` was probably meant to be; null when none is close, and when it is one of them */
export function nearestName(given: string, names: readonly string[]): string | null {
  if (given.length < LENGTH_MIN || names.includes(given)) return null;
  const distances = names.map((name) => editsBetween(given.toLowerCase(), name.toLowerCase()));
  const least = Math.min(...distances);
  return least <= EDITS_MAX ? (names[distances.indexOf(least)] ?? null) : null;
}

/** Levenshtein distance. */
function editsBetween(a: string, b: string): number {
  let row = Array.from({ length: b.length + 1 }, (_, index) => index);
  for (const [rowIndex, letter] of [...a].entries()) {
    const next = [rowIndex + 1];
    for (const [index, other] of [...b].entries()) {
      const replaced = (row[index] ?? 0) + (letter === other ? 0 : 1);
      next.push(Math.min(replaced, (row[index + 1] ?? 0) + 1, (next[index] ?? 0) + 1));
    }
    row = next;
  }
  return row[b.length] ?? 0;
}
