import { expect, test } from "vitest";
import { table, toJson } from "@/lib/cli/output/text";
import { formatName, resourceOf } from "@/lib/cli/resource";

test("a table can have more rows than a function takes arguments", () => {
  const lines = table(Array.from({ length: 200_000 }, (_, id) => [String(id), "held"]));
  expect([lines.length, lines[0]]).toEqual([200_000, "0       held"]);
});

test("a very long cell makes only its own row long", () => {
  const lines = table([
    ["a", "held"],
    ["x".repeat(8000), "held"],
    ["bcd", "free"],
  ]);
  expect(lines).toEqual(["a    held", `${"x".repeat(8000)}  held`, "bcd  free"]);
});

test("JSON has no character that controls a terminal, and keeps its value", () => {
  const value = { resource: "a\u009b31m\u202eb\n" };
  expect(toJson(value)).toBe('{"resource":"a\\u009b31m\\u202eb\\n"}');
  expect(JSON.parse(toJson(value))).toEqual(value);
});

test("a name that was not UTF-8 is refused, and a key with the replacement character is shown with an ID that works", () => {
  expect(() => resourceOf("lock:\ufffd")).toThrow("not valid UTF-8");
  expect(resourceOf(/\((~.*)\)/.exec(formatName("lock:\ufffd"))?.[1])).toBe("lock:\ufffd");
});
