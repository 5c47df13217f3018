import { expect, test } from "vitest";
import { table } from "@/lib/cli/output/text";

test("a table can have more rows than a function takes arguments", () => {
  const lines = table(Array.from({ length: 200_000 }, (_, id) => [String(id), "held"]));
  expect([lines.length, lines[0]]).toEqual([200_000, "0       held"]);
});
