import { expect, test } from "vitest";
import { readableKey } from "@/lib/contract";
import { keyFromBytes } from "@/lib/engine/core";

test.each([
  ["plain text, also in other scripts", "заказ:42 ünï 🔒", "заказ:42 ünï 🔒"],
  ["control characters", "a\u0000b\nc", "a\\x00b\\x0ac"],
  ["characters that would turn the rest around", "orders:\u202e24", "orders:\\u202e24"],
  ["scripts with combining marks", "ताला:กุญแจ:잠금:قُفل", "ताला:กุญแจ:잠금:قُفل"],
  ["leading, repeated and trailing spaces", " a  b c ", "\\x20a\\x20\\x20b c\\x20"],
  ["other blanks", "a\u00a0b\u3000", "a\\u00a0b\\u3000"],
  ["zero-width characters", "\ufeffa\u200b\u00ad\ufe0f\u{e0041}", "\\ufeffa\\u200b\\u00ad\\ufe0f\\u{e0041}"],
  ["NFD beside NFC", "caf\u00e9:cafe\u0301", "café:cafe\\u0301"],
  ["decomposed Hangul and the Kelvin sign", "\u1100\u1161\u212a", "\\u1100\\u1161\\u212a"],
  ["a literal escape beside a class name", "App\\Jobs:a\\x20", "App\\Jobs:a\\x5cx20"],
  ["a key that is no text", keyFromBytes(Uint8Array.of(0xff, 0xfe, 0x00, 0x6c, 0x6f)), "\\xff\\xfe\\x00lo"],
])("shows %s", (_, key, shown) => {
  expect(readableKey(key)).toBe(shown);
});
