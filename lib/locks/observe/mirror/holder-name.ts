import { maskRandomParts } from "@/lib/contract";
import { type Bytes, hasDataWord, hasLockWord } from "@/lib/masters/layouts";

const LENGTH_MAX = 120;
/** JSON, markup, PHP's serialization, a URL, or bytes that are not printable. */
const DOCUMENT = /^[{[<]|^[aObis]:\d+[:;]|:\/\/|[^ -~]/;
/** Values that name no holder, since every holder may write them: a single word such as `locked`, or a state. */
const CONSTANT = /^"?(?:[a-z]*|(?:in|is|my|redis)[-_ ](?:progress|use|locked|lock|running)|lock[-_ ]value)"?$/i;
/** What must remain after masking: a word of three or more letters, or an IPv4 address. */
const READABLE = /(?<![a-zA-Z\d])(?:[A-Z]?[a-z]{2}|[A-Z]{2})[a-zA-Z]|\d+(?:\.\d+){3}/;

/** A value as the name of its holder, with the random parts masked; null for a constant, a document or a random token. */
export function readHolderName(resource: string, value: Bytes): string | null {
  if (value.length > LENGTH_MAX || DOCUMENT.test(value) || CONSTANT.test(value)) return null;
  // An admin's broad rule can confirm a session or a credential as a lock, and such a value must stay hidden.
  if (hasDataWord(resource) && !hasLockWord(resource)) return null;
  const masked = maskRandomParts(value);
  return READABLE.test(masked) ? masked : null;
}
