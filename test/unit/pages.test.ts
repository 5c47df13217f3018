// The documentation names every setting that there is.

import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { settingsFor } from "@/lib/engine/core/options";

/** Names in the first column of the tables on a page. */
function namesOn(page: string): ReadonlySet<string> {
  const cells = [...readFileSync(page, "utf8").matchAll(/^\| (`[^|]+) \|/gm)].map(([, cell = ""]) => cell);
  return new Set(cells.flatMap((cell) => [...cell.matchAll(/`(\w+)`/g)].map(([, name = ""]) => name)));
}

test("docs/engine-options.md explains every option of the engine", () => {
  const names = namesOn("docs/engine-options.md");
  expect(Object.keys(settingsFor(5)).filter((name) => !names.has(name))).toEqual([]);
});
