import { expect, test } from "vitest";
import { formatValue } from "@/lib/api/actions/queries/format-value";
import { fingerprintOf } from "@/lib/engine/redis";

const NOW = Date.UTC(2026, 0, 1);
const TOKEN = "0123456789abcdef0123456789abcdef01234567";
const MASK = `<token ${fingerprintOf(TOKEN)}>`;

function toWord(value: string | Buffer, cutBytes = 0) {
  const bytes = Buffer.from(value);
  return { start: bytes.toString("latin1", 0, bytes.length - cutBytes), length: bytes.length };
}
const format = (value: string | Buffer, cutBytes = 0) =>
  formatValue({ kind: "value", type: "string", size: null, elements: [[toWord(value, cutBytes)]] }, NOW);
const toText = (value: string | Buffer, cutBytes = 0) =>
  format(value, cutBytes)
    .lines.map(({ text }) => text)
    .join("\n");

test.each([
  ["web-01:4312", "web-01:4312"],
  ["größe <b>", "größe <b>"],
  ["a\n\x1b[2J\u009b\u202e", "a\\x0a\\x1b[2J\\u009b\\u202e"],
  [Buffer.from([0xac, 0xed, 0, 0x41]), "\\xac\\xed\\x00A"],
  ["\\x41 ", "\\x5cx41\\x20"],
  ['{"a":"\u202e"}', '{\n  "a": "\\u202e"\n}'],
])("%j is shown as text", (value, text) => {
  expect(toText(value)).toBe(text);
});

test("JSON is indented without changing its numbers, keys or strings", () => {
  expect(toText('{"id":9007199254740993,"id":[1.0,{ }],\n"s":"a,\\"{  b"}')).toBe(
    '{\n  "id": 9007199254740993,\n  "id": [\n    1.0,\n    {}\n  ],\n  "s": "a,\\"{  b"\n}',
  );
  expect(toText("[".repeat(2000) + "]".repeat(2000)).length).toBeLessThan(100_000);
});

test.each([
  ["1767225600", "2026-01-01T00:00:00Z"],
  ["host:1767225600123", "2026-01-01T00:00:00Z"],
  ["1767225600.25", "2026-01-01T00:00:00Z"],
  ["4312", null],
  ["9767225600", null],
  ["17672256001", null],
])("the date beside %s is %s", (value, comment) => {
  expect(format(value).lines).toEqual([{ field: null, text: value, comment }]);
});

test.each(["%22", "%3a", "%C3%A9", "%2522", "=22", "\\x22", "\\u0022", "\\f"])(
  "a token after the escape %s is masked, also if it was cut",
  (sequence) => {
    expect(toText(`id${sequence}${TOKEN}${sequence}`)).toContain(fingerprintOf(TOKEN));
    for (const cutBytes of [0, 1]) expect(toText(`id${sequence}${TOKEN}`, cutBytes)).not.toContain(TOKEN.slice(0, 8));
  },
);

test("a token is masked wherever it is, also if it was cut", () => {
  expect(toText(TOKEN)).toBe(MASK);
  expect(format(TOKEN).notes.join()).toContain("token");
  expect(toText(`{"token":"${TOKEN}"}`)).toContain(MASK);
  expect(toText(`x ${TOKEN}`, 1)).toBe("x\\x20");
  const elements = [[toWord(TOKEN), toWord(`${TOKEN}|1`)]];
  expect(formatValue({ kind: "value", type: "hash", size: 1, elements }, NOW).lines).toEqual([
    { field: MASK, text: `${MASK}|1`, comment: null },
  ]);
});

test("a cut inside a character leaves the others readable", () => {
  expect(format("ößü", 1).lines).toEqual([{ field: null, text: "öß", comment: "cut: 6 bytes in all" }]);
});
