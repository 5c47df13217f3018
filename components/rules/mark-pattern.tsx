import type { ReactNode } from "react";
import { toast } from "sonner";
import { countOf, PURPOSES, type Rule, type RulePreview, readableKey } from "@/lib/contract";
import { deleteRule, describeError, loadRulePreview, saveRule } from "@/lib/web";
import { Button } from "../ui/button";
import { openOverlay } from "../ui/overlay";
import { RuleDialog } from "./rule-dialog";
import { type Intent, RULE_LABELS } from "./rule-form";
import { WarningsDialog } from "./warnings-dialog";

const RESULT_OPTIONS = { duration: 20_000 } as const;

/** The server runs three previews at a time, for all users. */
const PREVIEWS_AT_ONCE = 2;
const PATTERNS_NAMED = 5;

type Change = { readonly body: Parameters<typeof saveRule>[0]; readonly replaced: Rule | null };
type Saved = { readonly rule: Rule; readonly replaced: Rule | null };
type Checked = {
  readonly pattern: string;
  readonly preview: RulePreview | undefined;
  readonly warnings: readonly string[];
};

/**
 * Saves a rule for each pattern at once, unless a preview needs a review.
 * The result is a toast or an overlay, because the row that was clicked may disappear.
 */
export async function markPatterns(patterns: readonly string[], kind: Rule["kind"]): Promise<void> {
  const checked: Checked[] = [];
  for (let from = 0; from < patterns.length; from += PREVIEWS_AT_ONCE)
    checked.push(
      ...(await Promise.all(patterns.slice(from, from + PREVIEWS_AT_ONCE).map((each) => check(each, kind)))),
    );
  const label = RULE_LABELS[kind].toLowerCase();
  const saveAll = async (accepted: readonly Checked[]): Promise<void> => {
    const exceptions = accepted
      .flatMap(({ preview }) => preview?.exceptions ?? [])
      .map((body) => ({ body, replaced: null }));
    if (!(await save(exceptions, "Kept as locks", () => []))) return;
    await save(
      accepted.map(({ pattern, preview }) => ({ body: { pattern, kind }, replaced: preview?.replaces ?? null })),
      `Marked as ${label}`,
      (count) =>
        describeEffect(
          kind,
          accepted.slice(0, count).map(({ preview }) => preview),
        ),
    );
  };
  if (checked.every(({ warnings }) => warnings.length === 0)) await saveAll(checked);
  else if (patterns.length === 1) openOverlay(<RuleDialog draft={{ pattern: patterns[0] ?? "", kind }} />);
  else
    openOverlay(
      <WarningsDialog title={`Mark ${patterns.length} patterns as ${label}`} checked={checked} onSave={saveAll} />,
    );
}

async function check(pattern: string, kind: Rule["kind"]): Promise<Checked> {
  const preview = await loadRulePreview(pattern, kind);
  if (preview === undefined)
    return { pattern, preview, warnings: ["The preview failed, so it is not known which keys match."] };
  const { warnings, replaces, exceptions = [] } = preview;
  const sparing = exceptions.map((each) => `Saving spares ${readableKey(each.pattern)} with a rule of its own.`);
  const replacing =
    replaces === null ? [] : [`Replaces the “${RULE_LABELS[replaces.kind]}” rule by ${replaces.author}.`];
  return { pattern, preview, warnings: [...warnings, ...sparing, ...replacing] };
}

/**
 * Saves an intent at once, unless the preview of a new rule needs a review.
 *
 * @param applying the rule that applies now: only the most specific rule counts, so a new one takes over its settings
 */
export async function declareIntent(pattern: string, intent: Intent, applying: Rule | null): Promise<void> {
  const preview = await loadRulePreview(pattern, "locks");
  const replaced = preview?.replaces ?? null;
  const { expectedHoldMs = null, runbookUrl = null } = replaced ?? applying ?? {};
  const body = { pattern, kind: "locks", intent, expectedHoldMs, runbookUrl } as const;
  if (preview === undefined || (replaced === null ? preview.warnings.length > 0 : replaced.kind !== "locks")) {
    openOverlay(<RuleDialog draft={body} />);
    return;
  }
  await save([{ body, replaced }], PURPOSES[intent].label, () => [PURPOSES[intent].meaning]);
}

/** Stops at the first failure, and then returns false. @param listEffects of the first `count` changes */
async function save(
  changes: readonly Change[],
  title: string,
  listEffects: (count: number) => readonly string[],
): Promise<boolean> {
  const saved: Saved[] = [];
  try {
    for (const { body, replaced } of changes) {
      const rule = (await saveRule(body)).rules.find(({ pattern }) => pattern === body.pattern);
      if (rule !== undefined) saved.push({ rule, replaced });
    }
  } catch (cause) {
    showFailure(
      changes.length === 1 ? "Saving the rule failed." : `Only ${saved.length} of ${changes.length} rules were saved.`,
      cause,
    );
  }
  const [first] = saved;
  if (first === undefined) return changes.length === 0;
  toast(
    <div className="grid gap-1.5">
      <p className="wrap-anywhere line-clamp-4">
        {title}: <code>{formatPatterns(saved)}</code>
      </p>
      {listEffects(saved.length).map((line) => (
        <p key={line} className="font-normal">
          {line}
        </p>
      ))}
      <ResultActions first={first} saved={saved} />
    </div>,
    { ...RESULT_OPTIONS, id: first.rule.id },
  );
  return saved.length === changes.length;
}

function formatPatterns(saved: readonly Saved[]): string {
  const named = saved.slice(0, PATTERNS_NAMED).map(({ rule }) => readableKey(rule.pattern));
  return named.join(", ") + (saved.length > named.length ? ` and ${saved.length - named.length} more` : "");
}

function describeEffect(kind: Rule["kind"], previews: readonly (RulePreview | undefined)[]): readonly string[] {
  const known = previews.filter((preview) => preview !== undefined);
  if (known.length < previews.length) return [];
  const sum = (field: "confirmed" | "possible"): number => known.reduce((total, each) => total + each[field], 0);
  const [confirmed, possible] = [sum("confirmed"), sum("possible")];
  const notes = [...new Set(known.flatMap((preview) => preview.notes))];
  if (confirmed + possible === 0) return ["No listed lock is affected now. Rules also apply to future keys.", ...notes];
  if (kind === "not_locks") return [`${countOf(possible, "possible lock")} hidden. No key was changed.`, ...notes];
  const unchanged = confirmed === 0 ? "" : `, ${confirmed.toLocaleString("en-US")} already confirmed`;
  return [`${countOf(possible, "possible lock")} confirmed${unchanged}.`, ...notes];
}

function ResultActions({ first, saved }: { readonly first: Saved; readonly saved: readonly Saved[] }): ReactNode {
  const { rule } = first;
  const undo = async (): Promise<void> => {
    toast.dismiss(rule.id);
    const failures: unknown[] = [];
    for (const each of saved) await revert(each).catch((cause: unknown) => failures.push(cause));
    const done = saved.every(({ replaced }) => replaced === null) ? "removed" : "restored";
    if (failures.length > 0) showFailure("Undo failed. Check the rules under Locks > Discovery.", failures[0]);
    else toast(`${saved.length === 1 ? "Rule" : "Rules"} ${done}: ${formatPatterns(saved)}`);
  };
  const edit = (): void => {
    toast.dismiss(rule.id);
    openOverlay(<RuleDialog draft={rule} />);
  };
  return (
    <div className="flex flex-wrap gap-1.5">
      <Button size="small" onClick={undo}>
        Undo
      </Button>
      {saved.length === 1 && (
        <Button size="small" onClick={edit}>
          {rule.kind === "locks" && rule.intent === undefined ? "Add hold time or runbook…" : "Change pattern…"}
        </Button>
      )}
    </div>
  );
}

async function revert({ rule, replaced }: Saved): Promise<void> {
  // By ID, so that a rule that has replaced this one stays.
  if (replaced === null) return deleteRule(rule.id);
  const { id, author, time, ...body } = replaced;
  await saveRule(body);
}

function showFailure(summary: string, cause: unknown): void {
  toast.error(`${summary} ${describeError(cause)}`, RESULT_OPTIONS);
}
