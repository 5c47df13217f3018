import { expect, test } from "vitest";
import { createHold } from "@/lib/contract";
import type { Departure } from "@/lib/locks/holds/ending/departures";
import { decideEnd, isLastTtl } from "@/lib/locks/holds/ending/ending";
import type { TracedEnd } from "@/lib/locks/holds/holders/traced-hold";
import { createState, type HoldState } from "@/lib/locks/holds/state";

/** A key that was written at 0 with a TTL of 10s. */
function goneAt(at: number, changes: Partial<Departure> = {}): Departure {
  return {
    node: "a",
    at,
    isReported: true,
    readAt: 0,
    watchedUntil: at,
    endAt: 10_000,
    datedAt: 0,
    shortenedTo: null,
    ...changes,
  };
}

const traced = (cause: TracedEnd["cause"], at: number, lastTtlAt: number | null = null) => ({
  tracedEnd: { node: "a", cause, at, lastTtlAt },
});
const onThree = (key: Departure) => ["a", "b", "c"].map((node) => ({ ...key, node }));
const SHORTENED = goneAt(3000, { shortenedTo: 3000 });
const UNWATCHED = goneAt(10_000, { watchedUntil: 2000 });
const LATE = { isReleasedAfterLastTtl: true };

test.each<[string, string, number, Departure[], Partial<HoldState>]>([
  ["was deleted early", "released", 2000, [goneAt(2000)], {}],
  ["went with its TTL", "expired", 10_000, [goneAt(10_000)], {}],
  ["went unwatched", "unknown", 2000, [UNWATCHED], {}],
  [
    "went with its TTL, which its library may have meant as a release",
    "unknown",
    10_000,
    [goneAt(10_000)],
    { releasesByTtl: true },
  ],
  ["was deleted while its client kept claiming it", "lost", 2000, [goneAt(2000)], { claims: 2 }],
  ["went with a shortened TTL", "released", 3000, [SHORTENED], {}],
  ["went with a TTL whose shortening was traced", "released", 1000, [SHORTENED], traced("expired", 3000, 1000)],
  [
    "went with a shortened TTL before its release",
    "expired",
    3000,
    [SHORTENED],
    { ...traced("expired", 3000, 1000), ...LATE },
  ],
  ["did the same on three masters", "expired", 3000, onThree(SHORTENED), { quorum: 2, ...LATE }],
  ["was deleted in a trace alone", "released", 4000, [UNWATCHED], traced("deleted", 4000)],
  ["was deleted by an earlier holder", "lost", 2000, [goneAt(2000)], traced("deleted_by_earlier_holder", 2000)],
  ["went in a way that the trace cannot tell", "released", 2000, [goneAt(2000)], traced("unknown", 1900)],
  [
    "expired on three masters, whatever one trace says",
    "expired",
    10_000,
    onThree(goneAt(10_000)),
    { quorum: 2, ...traced("deleted", 4000) },
  ],
])("a hold whose key %s is %s at %i ms", (_, end, endedAt, departures, changes) => {
  const [{ at, shortenedTo, endAt }] = departures as [Departure];
  const record = { ...createHold("lock:a", "aaaaaaaa", 0), kind: "hold" as const, expiresAt: shortenedTo ?? endAt };
  const ending = { noticedAt: at, departures, kept: [], silent: [], isRevoked: false };
  expect(decideEnd({ ...createState(record), quorum: 1, ...changes }, ending, [])).toMatchObject({ end, endedAt });
});

test.each([
  ["a shorter TTL", true, { movedMs: -5000 }, undefined],
  ["a change within the error", false, { movedMs: -100 }, undefined],
  ["a first TTL", false, { movedMs: Number.NEGATIVE_INFINITY, hadTtl: false }, undefined],
  ["Redisson's shorter TTL", false, { movedMs: -5000 }, false],
  ["ShedLock's rewrite with the same deadline", true, { movedMs: 3, rewritesValue: true }, true],
  ["ShedLock's extension", false, { movedMs: 5000, rewritesValue: true }, true],
])("%s counts as a release: %s", (_, isRelease, change, releasesByTtl) => {
  expect(isLastTtl({ errorMs: 500, hadTtl: true, rewritesValue: false, ...change }, releasesByTtl)).toBe(isRelease);
});
