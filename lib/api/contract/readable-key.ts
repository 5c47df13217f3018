import { bytesOfKey } from "@/lib/engine/core";

/** Control characters and marks for text direction. They could make one name look like another. */
const UNSEEN = /[\p{Cc}\u061c\u200e\u200f\u202a-\u202e\u2066-\u2069]/gu;

/** A key with invisible characters escaped as in redis-cli. Of a key that is not text, all bytes outside ASCII are escaped. */
export function readableKey(resource: string): string {
  const bytes = bytesOfKey(resource);
  if (bytes !== null)
    return Array.from(bytes, (byte) => (byte >= 0x20 && byte < 0x7f ? letter(byte) : escaped(byte))).join("");
  return resource.replace(UNSEEN, (character) => escaped(character.charCodeAt(0)));
}

function letter(byte: number): string {
  return String.fromCharCode(byte);
}

function escaped(code: number): string {
  return code < 0x100 ? `\\x${code.toString(16).padStart(2, "0")}` : `\\u${code.toString(16).padStart(4, "0")}`;
}
