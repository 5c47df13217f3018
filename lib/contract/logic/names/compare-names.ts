/**
 * Orders by character code, and numbers by their value: `job:9` comes before `job:10`. Unlike with `Intl.Collator`, different names are never
 * equal, which cursors rely on.
 */
export function compareNames(a: string, b: string): number {
  if (a === b) return 0;
  let at = 0;
  while (a.charCodeAt(at) === b.charCodeAt(at)) at += 1;
  let start = at;
  while (isDigit(a, start - 1)) start -= 1;
  const byValue = isDigit(a, start) && isDigit(b, start) ? compareNumbers(a, b, start) : 0;
  return byValue || (a.charAt(at) < b.charAt(at) ? -1 : 1);
}

/** Compares the digits from `start` on, which may be too many for a number. Of equal values, the one with fewer zeros in front is first. */
function compareNumbers(a: string, b: string, start: number): number {
  const [aFrom, bFrom] = [skipZeros(a, start), skipZeros(b, start)];
  let byDigit = 0;
  let length = 0;
  for (; isDigit(a, aFrom + length) && isDigit(b, bFrom + length); length += 1)
    byDigit ||= a.charCodeAt(aFrom + length) - b.charCodeAt(bFrom + length);
  return Number(isDigit(a, aFrom + length)) - Number(isDigit(b, bFrom + length)) || byDigit || aFrom - bFrom;
}

function skipZeros(text: string, start: number): number {
  let at = start;
  while (text.charAt(at) === "0") at += 1;
  return at;
}

function isDigit(text: string, at: number): boolean {
  if (at < 0 || at >= text.length) return false;
  const code = text.charCodeAt(at);
  return code >= 48 && code <= 57;
}
