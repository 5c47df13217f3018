import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import { expect, test } from "vitest";
import { formatDuration, PURPOSES } from "@/lib/contract";
import { CONDITIONS, type ConditionRow, rateStuck } from "@/lib/locks/diagnose/assess/conditions";
import { withMarkedText } from "../../../support/marked-text.mjs";

const PAGE = resolve("docs/conditions.md");

/** The page explains the asterisk below the table, and a row's summary any other computed rating. */
function describeRating({ rating }: ConditionRow): string {
  if (rating === rateStuck) return "varies\\*";
  return typeof rating === "function" ? "varies" : (rating.severity ?? "none");
}

function listPurposes(): string {
  const times = (...all: number[]) => all.map((ms) => (Number.isFinite(ms) ? formatDuration(ms) : "never")).join("; ");
  const rows = Object.entries(PURPOSES).map(([kind, { meaning, age, needsTtl }]) => {
    const initial = needsTtl ? "needs a TTL" : age ? times(age.initial.warningMs, age.initial.criticalMs) : "";
    return `| \`${kind}\` | ${meaning} | ${age ? times(age.unusualMs, age.stuckMs) : "never"} | ${initial} |`;
  });
  const head =
    "| Purpose | While it is held | Earliest warning; alert for its age | Without a baseline: warning; alert |";
  return [head, "|---|---|---|---|", ...rows].join("\n");
}

test("docs/conditions.md has the current tables; `--update` writes it", async () => {
  const rows = CONDITIONS.map((row) => `| \`${row.kind}\` | ${describeRating(row)} | ${row.summary} |`);
  const table = ["| Condition | Severity | Applies when |", "|---|---|---|", ...rows].join("\n");
  const page = withMarkedText(readFileSync(PAGE, "utf8"), "purposes", listPurposes());
  await expect(withMarkedText(page, "conditions", table)).toMatchFileSnapshot(PAGE);
});
