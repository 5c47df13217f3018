import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import { expect, test } from "vitest";
import { CONDITIONS, type ConditionRow, rateStuck } from "@/lib/locks/assess/conditions";
import { withMarkedText } from "../../support/marked-text.mjs";

const PAGE = resolve("docs/conditions.md");

/** The page explains the asterisk below the table, and a row's summary any other computed rating. */
function describeRating({ rating }: ConditionRow): string {
  if (rating === rateStuck) return "varies\\*";
  return typeof rating === "function" ? "varies" : (rating.severity ?? "none");
}

test("docs/conditions.md has the current table of conditions; `--update` writes it", async () => {
  const rows = CONDITIONS.map((row) => `| \`${row.kind}\` | ${describeRating(row)} | ${row.summary} |`);
  const table = ["| Condition | Severity | Applies when |", "|---|---|---|", ...rows].join("\n");
  await expect(withMarkedText(readFileSync(PAGE, "utf8"), "conditions", table)).toMatchFileSnapshot(PAGE);
});
