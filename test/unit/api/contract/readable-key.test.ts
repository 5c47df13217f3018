import { expect, test } from "vitest";
import { readableKey } from "@/lib/api/contract";
import { keyFromBytes } from "@/lib/engine/core";

test.each([
  ["plain text, also in other scripts", "заказ:42 ünï 🔒", "заказ:42 ünï 🔒"],
  ["control characters", "a\u0000b\nc", "a\\x00b\\x0ac"],
  ["characters that would turn the rest around", "orders:\u202e24", "orders:\\u202e24"],
  ["a key that is no text", keyFromBytes(Uint8Array.of(0xff, 0xfe, 0x00, 0x6c, 0x6f)), "\\xff\\xfe\\x00lo"],
])("shows %s", (_, key, shown) => {
  expect(readableKey(key)).toBe(shown);
});
