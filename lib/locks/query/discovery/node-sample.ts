import type { DiscoveryAnswer } from "@/lib/contract";
import { type Clock, sleep } from "@/lib/engine/core";
import { type KeyReading, type Master, toKeySample } from "@/lib/masters";
import { isHelperKey, isNameTooLong } from "@/lib/masters/layouts";
import { reasonOf } from "../../observe/mirror/scan-reasons";
import type { NodeKeySample } from "./groups";

/** Keys read in one step, which takes the node one or two milliseconds. */
export const PAGE_KEYS = 250;
/** Keys read from one node. They are a fair sample, since SCAN returns keys in the order of their hashes. */
export const SAMPLE_KEYS = 2000;
/** Time limit for the sample of a node, and for reading keys found on other nodes, milliseconds. */
export const SAMPLE_MS_MAX = 5000;
const COMPARE_MS_MAX = 3000;
/** After this many timeouts in a row no more is read from a node. */
const ATTEMPTS_MAX = 3;

/** Some of the keys of one node. */
export interface NodeSample {
  readonly master: Master;
  /** The keys that were read, without the helper keys of lock libraries. `summary.sampled` counts those too. */
  readonly samples: readonly NodeKeySample[];
  readonly summary: DiscoveryAnswer["nodes"][number];
}

/** Reads some keys of a node, page by page with pauses, within a time limit. Never rejects. */
export async function sampleNode(master: Master, clock: Clock): Promise<NodeSample> {
  const endAt = clock.now() + SAMPLE_MS_MAX;
  await master.probe();
  const seen = new Set<string>();
  const samples: NodeKeySample[] = [];
  const end = (complete: boolean, reason: string | null): NodeSample => {
    const of = seen.size === 0 && !complete ? null : master.status().keys;
    return { master, samples, summary: { node: master.id, sampled: seen.size, of, complete, reason } };
  };
  let failures = 0;
  for (let cursor = "0"; ;) {
    const sentAt = clock.now();
    const answer = await master.scan({ cursor, match: "*", count: PAGE_KEYS });
    if (answer.kind === "page") {
      failures = 0;
      for (const reading of answer.readings) {
        // A scan may name a key twice.
        if (seen.has(reading.resource)) continue;
        seen.add(reading.resource);
        if (!isHelperKey(reading.resource, reading.type) && !isNameTooLong(reading.resource))
          samples.push(sampleOf(master, reading));
      }
      cursor = answer.cursor;
      if (cursor === "0") return end(true, null);
      if (seen.size >= SAMPLE_KEYS) return end(false, null);
    } else {
      failures += 1;
      if (answer.kind !== "timeout" || failures === ATTEMPTS_MAX) return end(false, reasonOf(answer));
    }
    if (clock.now() >= endAt) return end(false, `sampling timed out after ${SAMPLE_MS_MAX / 1000}s`);
    await pauseAfterRequest(clock, clock.now() - sentAt);
  }
}

/**
 * Reads given keys from a node, within a time limit. Scans of two servers return different keys first, so samples alone do not show whether two
 * nodes have the same key. Never rejects.
 *
 * @returns the keys that exist, as far as the node replied
 */
export async function readExisting(
  master: Master,
  keys: readonly string[],
  clock: Clock,
): Promise<readonly NodeKeySample[]> {
  const endAt = clock.now() + COMPARE_MS_MAX;
  const samples: NodeKeySample[] = [];
  for (let start = 0; start < keys.length && clock.now() < endAt; start += PAGE_KEYS) {
    const sentAt = clock.now();
    const answer = await master.read(keys.slice(start, start + PAGE_KEYS));
    if (answer.kind !== "readings") return samples;
    for (const reading of answer.readings) if (reading.type !== "none") samples.push(sampleOf(master, reading));
    await pauseAfterRequest(clock, clock.now() - sentAt);
  }
  return samples;
}

export function sampleOf({ id }: Master, reading: KeyReading): NodeKeySample {
  return { node: id, keySample: toKeySample(reading) };
}

/** Sleeps as long as the last request took, so that sampling uses at most half of the node's time. */
export function pauseAfterRequest(clock: Clock, tookMs: number): Promise<void> {
  return sleep(clock, Math.max(1, tookMs));
}
