import { bytesOfKey, keyFromBytes, toLatin1 } from "@/lib/engine/core";

/** Bytes, one character per byte (latin-1). */
export type Bytes = string;

export function bytesOf(key: string): Bytes {
  if (/^[ -~]*$/.test(key)) return key;
  const bytes = bytesOfKey(key) ?? new TextEncoder().encode(key);
  return toLatin1(bytes);
}

/** Whether bytes are valid UTF-8, which is when `bytesOfKey` returns null. */
export function isText(bytes: Bytes): boolean {
  return bytesOfKey(keyFromBytes(Uint8Array.from(bytes, (byte) => byte.charCodeAt(0)))) === null;
}
