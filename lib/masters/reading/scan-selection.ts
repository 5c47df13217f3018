import type { KeyReading, KeyTtl, ScanStep } from "../master";
import { toRemainingMs } from "./ttl";

/** Which keys of one scan step are read. */
export interface ScanSelection {
  readonly wanted: readonly string[];
  /** Returns the keys that exist but are not among the readings, for `skipped` of a `ScanAnswer`. */
  listSkipped(readings: readonly KeyReading[]): readonly KeyTtl[];
}

export function selectAll(names: readonly string[]): ScanSelection {
  return { wanted: names, listSkipped: () => [] };
}

/**
 * Selects the keys for which `needsContent` returns true. A key that seems to be missing is selected too, because it
 * may be forbidden or on another shard.
 *
 * @param pttls one PTTL reply per name
 */
export function selectByTtl(
  names: readonly string[],
  pttls: readonly number[],
  needsContent: NonNullable<ScanStep["needsContent"]>,
): ScanSelection {
  const existing: KeyTtl[] = [];
  const wanted = names.filter((resource, index) => {
    const pttl = pttls[index] ?? -2;
    if (pttl === -2) return true;
    const key = { resource, remainingMs: toRemainingMs(pttl) };
    existing.push(key);
    return needsContent(key);
  });
  return {
    wanted,
    listSkipped(readings) {
      if (readings.length === 0) return existing;
      const read = new Set(readings.map(({ resource }) => resource));
      return existing.filter(({ resource }) => !read.has(resource));
    },
  };
}
