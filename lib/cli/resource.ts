import { AppError, codedIdOf, readableKey, resourceOfId } from "@/lib/contract";
import { canonicalKey } from "@/lib/engine/core";

const SEARCHED_LENGTH_MAX = 200;
/** Node puts it in place of each byte of an argument that is not UTF-8. */
const REPLACEMENT = "\uFFFD";

/**
 * The lock that a word names. A word that begins with `~` is an id, as in the addresses of the pages: for names that no terminal can type.
 *
 * @throws AppError for an empty name, or one that is not UTF-8
 */
export function resourceOf(word: string | undefined): string {
  if (word?.includes(REPLACEMENT))
    throw new AppError(
      "invalid_request",
      "The lock name is not valid UTF-8. Pass its ID, which is ~ and the name's bytes in base64url.",
    );
  const resource = word?.startsWith("~") ? resourceOfId(word) : canonicalKey(word ?? "");
  if (resource !== null && resource !== "") return resource;
  throw new AppError("invalid_request", "A lock name is required. A name that starts with ~ must be a valid lock ID.");
}

/** A name as the pages show it, followed by its ID if it cannot be typed as shown. */
export function formatName(resource: string): string {
  const name = readableKey(resource);
  return name === resource && !name.startsWith("~") && !name.includes(REPLACEMENT)
    ? name
    : `${name} (${codedIdOf(resource)})`;
}

/** Whether a word may be the printed form of a different key. */
export function hasEscapes(word: string): boolean {
  return /\\(x[0-9a-f]{2}|u[0-9a-f]{4}|u\{[0-9a-f]+\})/i.test(word);
}

/** A search that matches at least the names that contain a text. A quoted term cannot have a quote, and its length is limited. */
export function quoteName(text: string): string {
  const [longest = ""] = text.split('"').sort((a, b) => b.length - a.length);
  return `"${longest.slice(0, SEARCHED_LENGTH_MAX)}"`;
}

export function containsText(name: string, text: string): boolean {
  return name.toLowerCase().includes(text.toLowerCase());
}
