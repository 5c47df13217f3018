import { hash } from "node:crypto";
import { asFingerprint, type Fingerprint } from "@/lib/engine/core";
import type { Bytes } from "./connection/key-bytes";

const DIGITS = 8;

/** The first 8 hexadecimal digits of the SHA-256 of a lock's value. The value itself is enough to release the lock, so only this may be shown. */
export function fingerprintOf(value: Buffer | string): Fingerprint {
  // `hash` instead of `createHash`: when all keys are read, an object per key would cost more than the rest.
  return asFingerprint(hash("sha256", value, "hex").slice(0, DIGITS));
}

/** The same for a value that was read from Redis. */
export function fingerprintOfBytes(bytes: Bytes): Fingerprint {
  // ASCII text has the same bytes in UTF-8 and latin-1.
  return fingerprintOf(/^[ -~]*$/.test(bytes) ? bytes : Buffer.from(bytes, "latin1"));
}
