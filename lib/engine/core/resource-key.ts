/** Prefix of the text that stands for a key whose bytes are not UTF-8. A key that really begins with this prefix is written in the same form. */
const RAW_KEY_MARK = "\u0000bytes:";

/** How many bytes are passed to one call of `String.fromCharCode`. Many more arguments overflow the stack. */
const ARGUMENTS_MAX = 8192;

/** Prefix of the engine's own keys: restart guard, fence counters and queues of fair locks. */
const GUARD_PREFIX = "redlock:{guard}:";

/** Whether a lock of this name would overwrite or delete one of the engine's own keys. */
export function isGuardKey(resource: string): boolean {
  return resource.startsWith(GUARD_PREFIX) || resource.startsWith(RAW_KEY_MARK + GUARD_PREFIX);
}

/** Longest key that Redis accepts, bytes. */
export const KEY_BYTES_MAX = 512 * 1024 * 1024 - 1;

/** Whether a key is longer than `bytesMax`. Counts without encoding the key, which may be as large as the memory. */
export function isKeyLongerThan(resource: string, bytesMax: number): boolean {
  if (resource.startsWith(RAW_KEY_MARK)) return resource.length - RAW_KEY_MARK.length > bytesMax;
  // A UTF-16 unit is one to three bytes of UTF-8, so hardly any key has to be counted.
  if (resource.length > bytesMax) return true;
  if (3 * resource.length <= bytesMax) return false;
  let bytes = 0;
  for (const character of resource) bytes += bytesOfCodePoint(character.codePointAt(0) ?? 0);
  return bytes > bytesMax;
}

function bytesOfCodePoint(codePoint: number): number {
  if (codePoint < 0x80) return 1;
  if (codePoint < 0x800) return 2;
  return codePoint < 0x1_0000 ? 3 : 4;
}

/**
 * The text that stands for a Redis key everywhere, so that every key can be displayed, linked and released: the key itself when it is UTF-8, else a prefix
 * and its bytes as latin-1.
 */
export function keyFromBytes(bytes: Uint8Array): string {
  try {
    const text = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes);
    if (!text.startsWith(RAW_KEY_MARK)) return text;
  } catch {
    // Not UTF-8: use the form with the prefix.
  }
  return RAW_KEY_MARK + toLatin1(bytes);
}

/** One character for each byte. Browsers have no `Buffer`, and their `TextDecoder` reads latin-1 as Windows-1252. */
export function toLatin1(bytes: Uint8Array): string {
  const parts: string[] = [];
  for (let at = 0; at < bytes.length; at += ARGUMENTS_MAX)
    parts.push(Reflect.apply(String.fromCharCode, null, bytes.subarray(at, at + ARGUMENTS_MAX)));
  return parts.join("");
}

/** @returns the bytes of a key that is not UTF-8; null for an ordinary key */
export function bytesOfKey(resource: string): Uint8Array | null {
  if (!resource.startsWith(RAW_KEY_MARK)) return null;
  // `Uint8Array.from` would take seconds for a name of some megabytes.
  const bytes = new Uint8Array(resource.length - RAW_KEY_MARK.length);
  for (let at = 0; at < bytes.length; at += 1) bytes[at] = resource.charCodeAt(RAW_KEY_MARK.length + at);
  return bytes;
}

/**
 * Normalizes a name to the text that `keyFromBytes` gives for its key. Otherwise an ordinary key written with
 * `RAW_KEY_MARK` would evade every check of names.
 */
export function canonicalKey(resource: string): string {
  const bytes = bytesOfKey(resource);
  return bytes === null ? resource : keyFromBytes(bytes);
}
