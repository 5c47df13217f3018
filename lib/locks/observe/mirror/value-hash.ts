import type { Bytes } from "@/lib/masters/layouts";

const [FIRST_SEED = 0, SECOND_SEED = 0] = crypto.getRandomValues(new Uint32Array(2));

/**
 * A fast 53-bit hash that tells values apart within this process. A cryptographic digest of each key on each node would
 * cost more than the rest of a full scan. Collisions are rarer than those of fingerprints, which have 32 bits. The
 * random seeds never leave the process, so nobody outside can construct a collision or learn anything from a hash.
 */
export function hashValue(value: Bytes, hasExpiry: boolean): number {
  let first = FIRST_SEED ^ value.length;
  let second = SECOND_SEED ^ (hasExpiry ? 1 : 0);
  // Hash byte by byte. With larger words, changes to two of them could cancel each other for any seeds.
  for (let at = 0; at < value.length; at += 1) {
    const byte = value.charCodeAt(at);
    first = Math.imul(first ^ byte, 0x9e3779b1);
    first ^= first >>> 15;
    second = Math.imul(second ^ byte, 0x85ebca6b);
    second ^= second >>> 13;
  }
  return (first & 0x1fffff) * 0x1_0000_0000 + (second >>> 0);
}
