import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import { expect, test } from "vitest";
import { EVIDENCE_WORDS } from "@/components/locks/detail/evidence-words";
import { formatDuration, LOCK_STATUS_TABLE, PURPOSES } from "@/lib/contract";
import type { ConditionRow } from "@/lib/locks/diagnose/assess/conditions/row";
import { rateStuck } from "@/lib/locks/diagnose/assess/conditions/stuck";
import { CONDITIONS } from "@/lib/locks/diagnose/assess/conditions/table";
import { formatTable } from "../../../support/markdown-table";
import { withMarkedText } from "../../../support/marked-text.mjs";

const PAGE = resolve("docs/conditions.md");

function formatLabel(label: string, apiName: string): string {
  return label === apiName ? `**${label}**` : `**${label}** (\`${apiName}\`)`;
}

function listStatuses(): string {
  const rows = Object.entries(LOCK_STATUS_TABLE).map(([kind, { label, meaning }]) => [
    formatLabel(label, kind),
    meaning,
  ]);
  return formatTable(["Status", "Meaning"], rows);
}

/** The summary of a row with its own rating function says when it is critical, or links to a section that does. */
function describeCondition({ summary, rating }: ConditionRow): string {
  if (rating === rateStuck) return `${summary} This can be critical: see [Absent holders](#absent-holders).`;
  return typeof rating !== "function" && rating.severity === "critical" ? `${summary} This is critical.` : summary;
}

/** A condition without a label of its own appears on screen as a status, or under another condition's label. */
function listConditions(): string {
  const labels = new Map(Object.entries(EVIDENCE_WORDS));
  const labeled = CONDITIONS.filter(({ kind }) => labels.has(kind));
  const rows = labeled.map((row) => [formatLabel(labels.get(row.kind) ?? "", row.kind), describeCondition(row)]);
  return formatTable(["Condition", "Meaning"], rows);
}

function listPurposes(): string {
  const formatLimit = (ms = Number.POSITIVE_INFINITY) => (Number.isFinite(ms) ? formatDuration(ms) : "never");
  const rows = Object.entries(PURPOSES).map(([kind, { meaning, age, needsTtl }]) => [
    `\`${kind}\``,
    needsTtl ? `${meaning} It needs a TTL.` : meaning,
    formatLimit(age?.unusualMs),
    formatLimit(age?.stuckMs),
    needsTtl ? "–" : formatLimit(age?.initial.warningMs),
    needsTtl ? "–" : formatLimit(age?.initial.criticalMs),
  ]);
  const limits = ["Warning with baseline", "Alert with baseline", "Warning without baseline", "Alert without baseline"];
  return formatTable(["Purpose", "While it is held", ...limits], rows);
}

test("docs/conditions.md has the current tables; `--update` writes it", async () => {
  let page = readFileSync(PAGE, "utf8");
  page = withMarkedText(page, "statuses", listStatuses());
  page = withMarkedText(page, "conditions", listConditions());
  page = withMarkedText(page, "purposes", listPurposes());
  await expect(page).toMatchFileSnapshot(PAGE);
});
