import type { Bytes } from "@/lib/masters/layouts";

const [FIRST_SEED = 0, SECOND_SEED = 0] = crypto.getRandomValues(new Uint32Array(2));

/**
 * A number of 53 bits that tells values apart within this process: a digest of each key on each node would cost a reading of everything more
 * than the rest of it. Two values are taken for one less often than by their fingerprints, which have 32 bits; and since the seeds never
 * leave the process, nobody outside can aim at that, or learn anything from a mark.
 */
export function markOf(value: Bytes, hasExpiry: boolean): number {
  let first = FIRST_SEED ^ value.length;
  let second = SECOND_SEED ^ (hasExpiry ? 1 : 0);
  // Byte by byte: of larger words two could be changed so that the changes cancel each other whatever the seeds are.
  for (let at = 0; at < value.length; at += 1) {
    const byte = value.charCodeAt(at);
    first = Math.imul(first ^ byte, 0x9e3779b1);
    first ^= first >>> 15;
    second = Math.imul(second ^ byte, 0x85ebca6b);
    second ^= second >>> 13;
  }
  return (first & 0x1fffff) * 0x1_0000_0000 + (second >>> 0);
}
