/** Separators in names, strongest first: otherwise the dashes of a UUID would give each name a pattern of its own. */
const SEPARATORS: readonly string[] = [":/|#", ".", "-_"];

/**
 * The pattern of the names like this one: everything up to the last separator, and a star. `orders:42` is one of `orders:*`, and so is
 * `orders:2f1c-77`. Null for a name without a separator.
 */
export function namePatternOf(resource: string): string | null {
  for (const characters of SEPARATORS) {
    // No regular expression: this runs for every lock at each reading.
    let last = -1;
    for (const character of characters) last = Math.max(last, resource.lastIndexOf(character));
    // A name that only begins with a separator has no parts.
    if (last > 0) return `${resource.slice(0, last + 1)}*`;
  }
  return null;
}
