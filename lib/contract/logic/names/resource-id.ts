import * as z from "zod";
import { bytesOfKey, canonicalKey, keyFromBytes } from "@/lib/engine/core";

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
 * What proxies refuse or change once they have decoded a path: separators of segments, parameters, queries and fragments, escapes,
 * a trailing dot, and anything but visible ASCII.
 */
const CHANGED_BY_PROXIES = /[/\\;?#%+]|\.$|[^!-~]/;

/** The fields that identify a lock in a response. */
export const LOCK_IDS = {
  id: z
    .string()
    .describe("Lock ID, usually the percent-encoded resource name. In request paths, use `pathId` instead."),
  pathId: z
    .string()
    .describe(
      "Value for `{id}` in request paths: `~` and the resource name in base64url, which is safe in " +
        "any client or proxy.",
    ),
};

/** For records that are also stored. `pathId` is added when they are read. */
export const STORED_LOCK_IDS = { ...LOCK_IDS, pathId: LOCK_IDS.pathId.optional() };

export function lockIdsOf(resource: string): { id: string; pathId: string } {
  return { id: resourceIdOf(resource), pathId: codedIdOf(resource) };
}

/** The form of an id for links and requests. It stays readable unless a proxy could change it. */
export function toPathSegment(id: string): string {
  const name = id.startsWith(BYTES_MARK) ? null : resourceOfId(id);
  return name !== null && CHANGED_BY_PROXIES.test(name) ? codedIdOf(name) : id;
}

/** The path of a lock's page. */
export function getLockPath(id: string): string {
  return `/locks/${toPathSegment(id)}`;
}

/**
 * The node that a path segment names. Without a label, that can be the path of a socket.
 *
 * @throws URIError
 */
export function nodeOfSegment(segment: string): string {
  const name = resourceOfId(segment);
  // A Sentinel master's own name may begin with the mark.
  const isCoded = name !== null && bytesOfKey(name) === null && CHANGED_BY_PROXIES.test(name);
  return isCoded ? name : decodeURIComponent(segment);
}

/**
 * The `id` of a resource: its key percent-encoded, or `~` and base64url where that cannot work: a key that means something else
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
  const bytes = bytesOfKey(resource) ?? new TextEncoder().encode(resource);
  return BYTES_MARK + bytes.toBase64({ alphabet: "base64url", omitPadding: true });
}

/**
 * The resource an id names.
 *
 * @param id as it stands in a path, still percent-encoded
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

function fromBase64Url(text: string): Uint8Array | null {
  if (!/^[A-Za-z0-9_-]*$/.test(text)) return null;
  try {
    return Uint8Array.fromBase64(text, { alphabet: "base64url" });
  } catch {
    return null; // Not a possible length of base64.
  }
}
