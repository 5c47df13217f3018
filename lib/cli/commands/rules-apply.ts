import * as z from "zod";
import { countOf, RULES_MAX, readableKey, ruleBodySchema } from "@/lib/contract";
import { describeFileError, readTextFile } from "@/lib/engine/node-url";
import { type Arguments, EXIT, UsageError } from "../command";
import { plain } from "../output/text";
import type { Session } from "../session";
import { isConfirmed } from "./removal";

type Wanted = z.infer<typeof ruleBodySchema>;

/** The output of `rules list --json`. The fields that the console sets are ignored, but unknown ones are refused. */
const fileSchema = z.object({
  rules: z
    .array(
      z
        .looseObject({})
        .transform(({ id, author, time, warning, ...rule }): unknown => rule)
        .pipe(ruleBodySchema),
    )
    .max(RULES_MAX)
    .refine((rules) => new Set(rules.map(({ pattern }) => pattern)).size === rules.length, "a pattern occurs twice"),
});

/** Makes the rules equal to those of a file. After a failure, running it again does the rest. */
export async function applyRules(
  file: string,
  { values, output, signal }: Arguments,
  session: Session,
): Promise<number> {
  const wanted = readRules(file);
  const dryRun = values["dry-run"] === true;
  if (!dryRun) await session.check("POST /rules", []);
  const { rules, warning } = await session.call("GET /rules", {});
  if (warning !== null) {
    output.note(`Nothing was done. ${warning}`);
    return EXIT.unknown;
  }
  const saved = wanted.filter((rule) => !rules.map(formatRule).includes(formatRule(rule)));
  const outdated = rules.filter((rule) => !wanted.map(formatRule).includes(formatRule(rule)));
  const removed = outdated.filter(({ pattern }) => !wanted.some((rule) => rule.pattern === pattern));
  const difference = { dryRun, saved, removed };
  const lines = [...outdated.map((rule) => `- ${formatRule(rule)}`), ...saved.map((rule) => `+ ${formatRule(rule)}`)];
  for (const line of lines) output[values.json === true ? "note" : "print"](plain(line));
  const finish = (note: string): number => {
    output.answer(difference, () => output.note(note));
    return EXIT.done;
  };
  if (lines.length === 0) return finish("The rules already match the file.");
  if (dryRun) return finish("Dry run: nothing was changed.");
  if (values.yes !== true) {
    if (!output.isTerminal) throw new UsageError("Nothing was done. Without a terminal, add --yes.");
    if (!(await isConfirmed("Apply these changes?", session.target, signal))) return EXIT.refused;
  }
  const saves = saved.toSorted(locksFirst).map((body) => () => session.call("POST /rules", { body }));
  const removals = removed
    .toSorted((a, b) => locksFirst(b, a))
    .map(
      ({ id }) =>
        () =>
          session.call("DELETE /rules/{rule}", { params: { rule: id } }),
    );
  // Where there is room, new rules come before old ones go, so that no lock is without its rule meanwhile.
  const hasRoom = wanted.length + removed.length <= RULES_MAX;
  for (const change of hasRoom ? [...saves, ...removals] : [...removals, ...saves]) {
    if (signal.aborted) {
      output.note("Interrupted. To apply the rest, run the command again.");
      return EXIT.refused;
    }
    await change();
  }
  return finish(`${countOf(saved.length, "rule")} saved, ${removed.length} removed.`);
}

/** A rule for locks can be an exception to one that hides keys, so it is saved before and removed after that one. */
function locksFirst(a: Wanted, b: Wanted): number {
  return Number(b.kind === "locks") - Number(a.kind === "locks");
}

/** Equal texts mean equal rules. */
function formatRule({ pattern, kind, expectedHoldMs, intent, runbookUrl }: Wanted): string {
  const hold = expectedHoldMs && `expected hold ${expectedHoldMs}ms`;
  const settings = [kind === "locks" ? "locks" : "not locks", hold, intent, runbookUrl].filter(Boolean);
  return `${readableKey(pattern)}  ${settings.join(", ")}`;
}

function readRules(file: string): readonly Wanted[] {
  let content: unknown;
  try {
    content = JSON.parse(readTextFile(file));
  } catch (error) {
    const reason = error instanceof SyntaxError ? "it is not valid JSON" : describeFileError(error);
    throw new UsageError(plain(`${file} cannot be read (${reason}).`));
  }
  const { data, error } = fileSchema.safeParse(content);
  if (error === undefined) return data.rules;
  const problems = error.issues.map(({ path, message }) => `${z.core.toDotPath(path) || "the file"}: ${message}`);
  throw new UsageError(plain(`${file} is not like the output of rules list --json: ${problems.join("; ")}.`));
}
