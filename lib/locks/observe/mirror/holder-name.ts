import { type Bytes, hasDataWord, hasLockWord, isScrambled } from "@/lib/masters/layouts";

const LENGTH_MAX = 120;
const MASK = "…";
/** JSON, markup, PHP's serialization, a URL, or bytes that are not printable. */
const DOCUMENT = /^[{[<]|^[aObis]:\d+[:;]|:\/\/|[^ -~]/;
/** Values that name no holder, since every holder may write them: a single word such as `locked`, or a state. */
const CONSTANT = /^"?(?:[a-z]*|(?:in|is|my|redis)[-_ ](?:progress|use|locked|lock|running)|lock[-_ ]value)"?$/i;
const UUID = /[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}/gi;
/** A long run that may be random. It includes separators, since Base64 and nanoid have them within the random part. */
const CHUNK = /[\w+/=-]{16,}/g;
const LONG_RUN = /[a-z\d]{8,}/gi;
/** A run that reads as a word, such as `importWorker`, `worker01` or `DESKTOP`. */
const WORD = /^(?:(?:[A-Z]?[a-z]{2,15})(?:[A-Z][a-z]{2,15})*|[A-Z]{3,15})\d{0,4}$/;
const HEX = /^[\da-f]+$/i;
/** What must remain after masking: a word of three or more letters, or an IPv4 address. */
const READABLE = /(?<![a-zA-Z\d])(?:[A-Z]?[a-z]{2}|[A-Z]{2})[a-zA-Z]|\d+(?:\.\d+){3}/;

/** A value as the name of its holder, with the random parts masked; null for a constant, a document or a random token. */
export function readHolderName(resource: string, value: Bytes): string | null {
  if (value.length > LENGTH_MAX || DOCUMENT.test(value) || CONSTANT.test(value)) return null;
  // An admin's broad rule can confirm a session or a credential as a lock, and such a value must stay hidden.
  if (hasDataWord(resource) && !hasLockWord(resource)) return null;
  const masked = value
    .replace(UUID, MASK)
    .replace(CHUNK, (chunk) => (chunk.split(/[\W_]/).some(isScrambled) ? maskChunk(chunk) : chunk))
    .replace(LONG_RUN, (run) => (WORD.test(run) && !HEX.test(run) ? run : MASK))
    .trim();
  return READABLE.test(masked) ? masked : null;
}

/** Keeps leading words in lower case, as in `worker-V1StGXR8_Z5jdHi6B-myT`. */
function maskChunk(chunk: string): string {
  return `${/^(?:(?=[a-z]*[aeiou])[a-z]{4,}[-_/])*/.exec(chunk)?.[0] ?? ""}${MASK}`;
}
