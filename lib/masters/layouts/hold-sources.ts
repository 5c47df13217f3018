// Where each layout states when a hold began, and which other key describes it.

import type { Bytes } from "./bytes";
import { isComplete, type KeySample, pairsOf } from "./layout";
import { REDIS_PY_TOKEN } from "./random-tokens";
import { isEpochMs, uuid1Ms } from "./times";

/** A hash that the library keeps beside a lock. */
export interface Neighbor {
  key(lockKey: Bytes, value: Bytes): Bytes;
  /** The only fields that are read, by their meaning. `startedAt` is in epoch milliseconds. */
  readonly fields: Readonly<Partial<Record<"job" | "startedAt" | "worker" | "host" | "pid", string>>>;
}

interface HoldSource {
  /**
   * Reads when the hold began, in epoch milliseconds on the client's clock; NaN if the key does not say. It must not
   * return a deadline, or a time that each renewal replaces.
   */
  readonly start?: (sample: KeySample) => number;
  readonly neighbor?: Neighbor;
}

/**
 * Takes the start from the time in a version 1 UUID. That can be too early: redis-py creates its token before it waits
 * for the lock.
 */
const UUID1: HoldSource = {
  start: ({ value }) => (value !== null && REDIS_PY_TOKEN.value?.test(value) ? uuid1Ms(value) : Number.NaN),
};
const SHEDLOCK = inValue(/^ADDED:([\dT:.-]+(?:Z|[+-]\d\d:\d\d))@/, Date.parse);

/** The hold source of each layout that has one, keyed by layout ID. */
const HOLD_SOURCES: ReadonlyMap<string, HoldSource> = new Map(
  Object.entries<HoldSource>({
    "redis-py": UUID1,
    dogpile: UUID1,
    redbeat: UUID1,
    shedlock: SHEDLOCK,
    "shedlock-key": SHEDLOCK,
    "redlock-universal-lean": inValue(/^(\d{13})-/),
    "redlock-universal-metadata": inValue(/:(\d{13}):/),
    syncguard: inValue(/"acquiredAtMs":(\d{13})\b/),
    "sidekiq-unique-jobs": { start: readOldestJobTime },
    bullmq: {
      neighbor: {
        key: (lockKey) => lockKey.replace(/:lock$/, ""),
        fields: { job: "name", startedAt: "processedOn", worker: "pb" },
      },
    },
    "rq-scheduler": {
      neighbor: {
        key: (lockKey, name) => `${lockKey.slice(0, lockKey.indexOf("rq:scheduler-lock:"))}rq:scheduler:${name}`,
        fields: { host: "hostname", pid: "pid" },
      },
    },
  }),
);

export function readStatedStart(layoutId: string, sample: KeySample): number | undefined {
  const start = HOLD_SOURCES.get(layoutId)?.start?.(sample);
  return start !== undefined && isEpochMs(start) ? Math.round(start) : undefined;
}

export function findNeighbor(layoutId: string | undefined): Neighbor | undefined {
  return HOLD_SOURCES.get(layoutId ?? "")?.neighbor;
}

function inValue(time: RegExp, parse: (text: string) => number = Number): HoldSource {
  return { start: ({ value }) => parse(time.exec(value ?? "")?.[1] ?? "") };
}

/**
 * The earliest time in a sidekiq-unique-jobs hash, in epoch milliseconds. Each job's field holds epoch seconds: alone,
 * or from version 9 on as `time` in a JSON object.
 */
function readOldestJobTime(sample: KeySample): number {
  if (!isComplete(sample)) return Number.NaN;
  try {
    const times = pairsOf(sample).map(([, text]) => Number(text.startsWith("{") ? JSON.parse(text).time : text));
    return 1000 * Math.min(...times);
  } catch {
    return Number.NaN; // Invalid JSON states no time.
  }
}
