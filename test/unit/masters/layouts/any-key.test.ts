import * as fc from "fast-check";
import { expect, test, vi } from "vitest";
import { isHelperKey, type KeySample, KNOWN_LAYOUTS } from "@/lib/masters/layouts";

// Whatever stands in a key of somebody else: it is only ever looked at.

const CLIENT = "6f0829ed-bfd3-4e6f-bba3-6f3d66cd176c";
const keys = fc.oneof(
  fc.string({ unit: "binary", maxLength: 40 }),
  fc.constantFrom("lock:x", "redlock:x", "syncguard:x", "a:b:c:lock", "x:write", "semaphore:x", "uniquejobs:0:LOCKED"),
);
const bytes = fc.uint8Array({ maxLength: 60 }).map((value) => Buffer.from(value).toString("latin1"));
const words = fc.oneof(
  bytes,
  fc.constantFrom("mode", "read", "write", "1", "__write__", `${CLIENT}:1`, `${CLIENT}:1:write`, `${"S".repeat(43)}=`),
  fc.constantFrom("A==", "A==:lock_count", `WEB_1_${"0f".repeat(16)}`, "0a".repeat(16), CLIENT),
);
const samples: fc.Arbitrary<KeySample> = fc.record({
  key: keys,
  type: fc.constantFrom("string", "hash", "zset", "set", "list", "stream"),
  value: fc.option(fc.oneof(bytes, words)),
  elements: fc.option(fc.record({ size: fc.nat(40), words: fc.array(words, { maxLength: 12 }) })),
  hasExpiry: fc.boolean(),
});

test("is identified without a failure, and a release compares before it changes anything", async () => {
  await fc.assert(
    fc.property(samples, (sample) => {
      const release = KNOWN_LAYOUTS.identify(sample)?.release();
      if (release === undefined) return;
      if (release.kind === "refused") {
        // A command ends the text, so that no punctuation is copied with it.
        expect(release.reason).toMatch(/[.`]$/);
        return;
      }
      const { key, expects, steps } = release.recipe;
      expect(expects.length).toBeGreaterThan(0);
      expect(expects.every((one) => one.key === key)).toBe(true);
      expect(steps.length).toBeGreaterThan(0);
    }),
    { numRuns: 2000 },
  );
});

test.each([0, 1])("a read lock without a reader, of size %i, is not released: there is nothing to compare", (size) => {
  const sample: KeySample = {
    key: "x",
    type: "hash",
    value: null,
    elements: { size, words: ["mode", "read"] },
    hasExpiry: false,
  };
  expect(KNOWN_LAYOUTS.identify(sample)?.release()).toMatchObject({ kind: "refused" });
});

test("does not show its owner in the recognition", async () => {
  await fc.assert(
    fc.property(samples, (sample) => {
      const identity = KNOWN_LAYOUTS.identify(sample);
      const { id, holderLabel = null } = identity?.recognition ?? {};
      // The id of a job gives nobody the right to release it.
      if (
        identity?.owner == null ||
        holderLabel === null ||
        identity.owner.length < 8 ||
        id === "sidekiq-unique-jobs"
      ) {
        return;
      }
      expect(holderLabel).not.toContain(identity.owner);
    }),
    { numRuns: 2000 },
  );
});

test.each(["bull:", "uniquejobs:", ":", "lock:a:", "{", "a"])(
  "asks no expression about a name full of %s, which could keep it busy for ever",
  (part) => {
    const asked = vi.spyOn(RegExp.prototype, "exec");
    const lengths: number[] = [];
    try {
      for (const end of ["", ":lock", ":LOCKED", ":write", "!"]) {
        const key = part.repeat(9000) + end;
        const common = { key, hasExpiry: true };
        isHelperKey(key);
        for (const value of [CLIENT, `${CLIENT}:3`, "0a".repeat(16), "x", "1", "AbC0".repeat(4)]) {
          KNOWN_LAYOUTS.identify({ ...common, type: "string", value, elements: null });
          for (const type of ["hash", "zset", "set"]) {
            KNOWN_LAYOUTS.identify({ ...common, type, value: null, elements: { size: 1, words: [value, "1"] } });
          }
        }
      }
      lengths.push(...asked.mock.calls.map(([text]) => text.length));
    } finally {
      asked.mockRestore();
    }
    expect(Math.max(0, ...lengths)).toBeLessThan(2000);
  },
);
