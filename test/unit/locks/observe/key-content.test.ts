import * as fc from "fast-check";
import { expect, test } from "vitest";
import { contentOf } from "@/lib/locks/observe/mirror/key-state";
import type { KeyReading } from "@/lib/masters";
import { KNOWN_LAYOUTS } from "@/lib/masters/layouts";

function reading(value: Uint8Array | null, remainingMs: number | null): KeyReading {
  return {
    resource: "a",
    type: "string",
    value: value === null ? null : Buffer.from(value).toString("latin1"),
    elements: null,
    remainingMs,
  };
}

test("what is the same on another node is kept once, anything else has a fingerprint of its own", async () => {
  const value = fc.uint8Array({ maxLength: 40 });
  // Nearly the same more often than by chance.
  const pair = fc.oneof(
    fc.tuple(value, value),
    fc.tuple(value, fc.nat(), fc.integer({ min: 1, max: 255 })).map(([one, at, by]) => {
      const other = one.map((byte, index) => (index === at % one.length ? byte ^ by : byte));
      return [one, other] as const;
    }),
  );
  await fc.assert(
    fc.property(pair, ([one, other]) => {
      const known = contentOf(reading(one, 1000), KNOWN_LAYOUTS, null);
      const again = contentOf(reading(other, 2000), KNOWN_LAYOUTS, known);
      const isSame = Buffer.compare(one, other) === 0;
      expect(again === known).toBe(isSame);
      expect(again.fingerprint === known.fingerprint).toBe(isSame);
    }),
    { numRuns: 2000 },
  );
});

test("a key without an expiry is looked at by itself, and so is one whose value is too long to be told", () => {
  const token = Buffer.from("0123456789abcdef0123456789abcdef");
  const known = contentOf(reading(token, 1000), KNOWN_LAYOUTS, null);
  expect(contentOf(reading(token, null), KNOWN_LAYOUTS, known)).not.toBe(known);
  const long = contentOf(reading(null, 1000), KNOWN_LAYOUTS, null);
  expect(contentOf(reading(null, 1000), KNOWN_LAYOUTS, long)).not.toBe(long);
});

test("locks of one client share what was recognised, unless it names another holder", () => {
  const recognitionOf = (value: string) =>
    contentOf(reading(Buffer.from(value), 1000), KNOWN_LAYOUTS, null).recognition;
  const [first, second] = ["a".repeat(40), "b".repeat(40)].map(recognitionOf);
  expect(first).not.toBeNull();
  expect(second).toBe(first);
  const holders = ["host-1", "host-2"].map((host) => recognitionOf(`${host}_42_${"0".repeat(32)}`)?.holderLabel);
  expect(holders).toEqual(["host-1, pid 42", "host-2, pid 42"]);
});
