import { RULE_INTENTS, type Rule, type RuleList, readableKey } from "@/lib/contract";
import { type Arguments, type Command, EXIT, type Output, UsageError } from "../command";
import { findSimilarKeys } from "../explanations/similar-keys";
import { durationOf, plain, printTable, time } from "../output/text";
import type { Session } from "../session";
import { readAllKeys } from "../sessions/observation";
import { applyRules } from "./rules-apply";

export const rules: Command = {
  isRead: ([verb = "list"]) => verb === "list",
  takes: "[list | add PATTERN | remove PATTERN | apply FILE] …",
  summary:
    "List, add or remove rules that mark matching names as locks or not locks. apply makes the rules equal to a file from rules list --json.",
  options: {
    "not-locks": { type: "boolean", help: "add: the matching keys are not locks" },
    "expected-hold": { type: "string", takes: "TIME", help: "add: a longer hold is a critical issue, such as 10m" },
    intent: { type: "string", takes: "PURPOSE", help: `add: what the locks are for: ${RULE_INTENTS.join(", ")}` },
    runbook: { type: "string", takes: "URL", help: "add: link shown with the locks, their issues and alerts" },
    yes: { type: "boolean", help: "add: save without checking which locks match; apply: skip the confirmation" },
    "dry-run": { type: "boolean", help: "apply: only show the difference" },
  },
  async run(given, session) {
    const { words, output } = given;
    const [verb = "list", pattern = ""] = words;
    if (verb === "apply" && words.length === 2) return applyRules(pattern, given, session);
    if (given.values["dry-run"] === true) throw new UsageError("--dry-run is only for rules apply FILE.");
    if (verb === "list" && words.length <= 1) return printRules(await session.call("GET /rules", {}), output);
    if (verb === "add" && words.length === 2) return addRule(pattern, given, session);
    if (verb !== "remove" || words.length !== 2) {
      throw new UsageError("Usage: rules list, rules add 'PATTERN', rules remove 'PATTERN' or rules apply FILE");
    }
    const rule = (await session.call("GET /rules", {})).rules.find(
      (each) => each.pattern === pattern || each.id === pattern,
    );
    return printRules(await session.call("DELETE /rules/{rule}", { params: { rule: rule?.id ?? "none" } }), output);
  },
};

async function addRule(pattern: string, { values, output, signal }: Arguments, session: Session): Promise<number> {
  await session.check("POST /rules", []);
  const kind = values["not-locks"] === true ? "not_locks" : "locks";
  const hold = values["expected-hold"];
  const expectedHoldMs = hold === undefined ? null : durationOf("expected-hold", hold, 0);
  const runbookUrl = typeof values.runbook === "string" ? values.runbook : null;
  const intent = RULE_INTENTS.find((each) => each === values.intent);
  if (intent === undefined && values.intent !== undefined)
    throw new UsageError(`--intent must be one of: ${RULE_INTENTS.join(", ")}.`);
  if (values.yes !== true) {
    await readAllKeys(session, output, signal);
    const {
      confirmed,
      possible,
      overridden = 0,
      examples,
      exceptions = [],
      warnings,
      notes,
    } = await session.call("GET /rules/preview", {
      query: { pattern, kind },
    });
    const others = overridden > 0 ? `, ${overridden} under other rules` : "";
    output.note(`Matching locks: ${confirmed} confirmed, ${possible} possible${others}.`);
    for (const name of examples) output.note(`  ${readableKey(name)}`);
    for (const note of notes) output.note(plain(note));
    for (const each of exceptions)
      output.note(`To spare its locks, first add a rule for: ${readableKey(each.pattern)}`);
    if (confirmed + possible + overridden === 0 && warnings.length === 0)
      await noteNoMatch(pattern, { values, output, signal }, session);
    if (warnings.length > 0)
      throw new UsageError(`${plain(warnings.join(" "))} Nothing was saved. Add --yes to save the rule anyway.`);
  }
  if (signal.aborted) return EXIT.refused;
  const replaced = (await session.call("GET /rules", {})).rules.find((rule) => rule.pattern === pattern);
  const list = await session.call("POST /rules", { body: { pattern, kind, expectedHoldMs, runbookUrl, intent } });
  const saved = list.rules.find((rule) => rule.pattern === pattern);
  if (saved !== undefined) {
    const effect = kind === "locks" ? "are now confirmed locks" : "are no longer listed";
    const outcome = saved.warning === null ? `: matching keys ${effect}` : ", with a warning";
    const undo = session.formatCommand(["rules", ...buildUndoWords(saved, replaced)]);
    output.note(`Rule saved${outcome}. To undo, run: ${plain(undo)}`);
  }
  return printRules(list, output);
}

function buildUndoWords({ id, pattern }: Rule, replaced: Rule | undefined): string[] {
  if (replaced === undefined)
    return ["remove", pattern.startsWith("-") || readableKey(pattern) !== pattern ? id : pattern];
  const words = ["add", pattern, "--yes"];
  if (replaced.kind === "not_locks") words.push("--not-locks");
  if (replaced.expectedHoldMs !== null) words.push("--expected-hold", `${replaced.expectedHoldMs}ms`);
  if (replaced.intent !== undefined) words.push("--intent", replaced.intent);
  if (replaced.runbookUrl !== null) words.push("--runbook", replaced.runbookUrl);
  return words;
}

/** A pattern taken from a log often lacks the framework's prefix. */
async function noteNoMatch(
  pattern: string,
  given: Pick<Arguments, "values" | "output" | "signal">,
  session: Session,
): Promise<void> {
  given.output.note("No listed lock matches now. A pattern must match the whole key name, including any prefix.");
  const [literal = ""] = pattern.split(/\\.|\[[^\]]*\]|[*?]/).sort((a, b) => b.length - a.length);
  if (literal === "") return;
  for (const line of (await findSimilarKeys(literal, given, session)).lines) given.output.note(line);
}

function printRules(list: RuleList, output: Output): number {
  const rows = list.rules.map(({ pattern, kind, expectedHoldMs, intent, author, runbookUrl }) => [
    readableKey(pattern),
    kind === "locks" ? "locks" : "not locks",
    expectedHoldMs === null ? "" : time(expectedHoldMs),
    intent ?? "",
    author,
    runbookUrl ?? "",
  ]);
  output.answer(list, () => {
    if (rows.length === 0) output.note("No rules.");
    printTable(["PATTERN", "KIND", "EXPECTED HOLD", "INTENT", "AUTHOR", "RUNBOOK"], rows, output);
  });
  for (const { pattern, warning } of list.rules)
    if (warning !== null) output.note(plain(`Warning: ${readableKey(pattern)}: ${warning}`));
  if (list.warning !== null) output.note(`Warning: ${list.warning}`);
  return EXIT.done;
}
