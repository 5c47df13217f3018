import { bytesOfKey, canonicalKey, keyFromBytes, toLatin1 } from "@/lib/engine/core";

/** First character of an id that is the base64url of a key's bytes. */
const BYTES_MARK = "~";
/** Longest percent-encoded id, characters. */
const PLAIN_LENGTH_MAX = 2000;

/**
 * Names that mean something else in a path: browsers resolve `.` and `..`, `bulk` has a route of its own, Next answers `NAME.rsc` with the data
 * of the page NAME, and `~` begins the other form.
 */
const NOT_PLAIN = /^(\.\.?|bulk|~.*|.*\.rsc)$/s;

/**
 * The `{id}` of a resource in paths: its key percent-encoded, or `~` and base64url where that cannot work: a key that means something else
 * there, or, seen as bytes, is not valid UTF-8. Long ones get the shorter form, since servers limit the length of a path.
 *
 * @param resource the Redis key; keys that are not UTF-8 are held as latin-1 text behind a NUL, see `keyFromBytes`
 */
export function resourceIdOf(resource: string): string {
  const bytes = bytesOfKey(resource);
  const plain =
    bytes === null && !NOT_PLAIN.test(resource) && resource.isWellFormed() ? encodeURIComponent(resource) : null;
  if (plain !== null && plain.length <= PLAIN_LENGTH_MAX) return plain;
  const coded = codedIdOf(resource);
  return plain !== null && plain.length <= coded.length ? plain : coded;
}

/** The id of a resource in the form that has only letters, digits, `-` and `_` behind the `~`. */
export function codedIdOf(resource: string): string {
  return BYTES_MARK + base64Url(bytesOfKey(resource) ?? new TextEncoder().encode(resource));
}

/**
 * The resource an id names.
 *
 * @param id as it stands in a path, still percent-encoded, or already decoded by a router
 * @returns null when the id is malformed
 */
export function resourceOfId(id: string): string | null {
  if (id.startsWith(BYTES_MARK)) {
    const bytes = fromBase64Url(id.slice(BYTES_MARK.length));
    return bytes === null || bytes.length === 0 ? null : keyFromBytes(bytes);
  }
  try {
    const resource = canonicalKey(decodeURIComponent(id));
    return resource === "" ? null : resource;
  } catch {
    return null; // A lone percent sign.
  }
}

function base64Url(bytes: Uint8Array): string {
  const binary = toLatin1(bytes);
  return btoa(binary).replaceAll("+", "-").replaceAll("/", "_").replace(/=+$/, "");
}

function fromBase64Url(text: string): Uint8Array | null {
  if (!/^[A-Za-z0-9_-]*$/.test(text)) return null;
  try {
    const binary = atob(text.replaceAll("-", "+").replaceAll("_", "/"));
    return Uint8Array.from(binary, (character) => character.charCodeAt(0));
  } catch {
    return null; // Not a possible length of base64.
  }
}
