import { bytesOfKey, keyFromBytes } from "@/lib/engine/core";
import type { Argument } from "./command";

/** Bytes, one character per byte (latin-1). */
export type Bytes = string;

/** The key of a resource, to be sent to Redis. */
export function keyArgument(resource: string): string | Buffer {
  const bytes = bytesOfKey(resource);
  return bytes === null ? resource : Buffer.from(bytes);
}

/** A key with text in front of it. */
export function prefixed(prefix: string, key: Argument): Argument {
  if (prefix === "") return key;
  return typeof key === "object" ? Buffer.concat([Buffer.from(prefix), key]) : `${prefix}${key}`;
}

/** The resource of a key that was read. Fast for ASCII keys, since there may be a hundred thousand. */
export function resourceOf(bytes: Bytes): string {
  return /^[ -~]+$/.test(bytes) ? bytes : keyFromBytes(Buffer.from(bytes, "latin1"));
}
