import { hash } from "node:crypto";
import { expect, test } from "vitest";
import { KNOWN_LAYOUTS } from "@/lib/masters/layouts";

const UUID1 = "32e39800ce4f11f0925a0242ac110002";
const MADE_AT = Date.parse("2025-12-01T00:46:40Z");
const DAY_MS = 86_400_000;

function findHolder(value: string, at = MADE_AT, remainingMs: number | null = 30_000): string | null {
  const sample = {
    key: "orders:lock",
    type: "string",
    value,
    elements: null,
    hasExpiry: remainingMs !== null,
    remainingMs,
    at,
  };
  return KNOWN_LAYOUTS.identify(sample)?.recognition.holderLabel ?? null;
}

test.for([
  ["hex", 16, 30_000],
  ["base64url", 20, 2000],
  ["base64url", 24, 2000],
  ["base64url", 32, 2000],
  ["base64", 20, 2000],
  ["base64", 32, 2000],
] as const)("random %s tokens of %d bytes name no holder", ([encoding, bytes, count]) => {
  const tokens = Array.from({ length: count }, (_, seed) =>
    hash("sha256", String(seed), "buffer").toString(encoding, 0, bytes),
  );
  expect(tokens.flatMap((token) => findHolder(token) ?? [])).toEqual([]);
});

test("a version 1 UUID names its host only if its time fits the lock", () => {
  expect(findHolder(UUID1, MADE_AT + 60_000)).toMatch(/^MAC 02:42/);
  expect(findHolder(UUID1, MADE_AT + 30 * DAY_MS, null)).toMatch(/^MAC 02:42/);
  expect(findHolder(UUID1, MADE_AT + 30 * DAY_MS)).toBeNull();
  expect(findHolder(UUID1, MADE_AT - DAY_MS)).toBeNull();
});

test.for(["web-01", "web-01, pid 17", '{"host":"a"}'])(
  "the text %s after a token of bsm/redislock is its holder",
  (text) => {
    expect(findHolder(`AbCdEfGhIjKlMnOpQrS_-w${text}`)).toBe(text);
  },
);
