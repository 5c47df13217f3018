import type { ReactNode } from "react";
import { toast } from "sonner";
import { countOf, type Rule, type RulePreview, readableKey } from "@/lib/contract";
import { deleteRule, describeError, loadRulePreview, saveRule } from "@/lib/web";
import { Button } from "../ui/button";
import { openOverlay } from "../ui/overlay";
import { RuleDialog } from "./rule-dialog";
import { INTENTS, type Intent, RULE_LABELS } from "./rule-form";

const RESULT_OPTIONS = { duration: 20_000, closeButton: true } as const;

/**
 * Saves a rule at once, unless its preview needs a review.
 * The result is a toast or an overlay, because the row that was clicked may disappear.
 */
export async function markPattern(pattern: string, kind: Rule["kind"]): Promise<void> {
  const preview = await loadRulePreview(pattern, kind);
  if (preview === undefined || preview.warnings.length > 0 || preview.replaces !== null) {
    openOverlay(<RuleDialog draft={{ pattern, kind }} />);
    return;
  }
  const notes = preview.notes.length > 0 ? [preview.notes.join(" ")] : [];
  await save(
    { pattern, kind },
    `Marked as ${RULE_LABELS[kind].toLowerCase()}`,
    [describeEffect(kind, preview), ...notes],
    null,
  );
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
  await save(body, INTENTS[intent].label, [INTENTS[intent].effect], replaced);
}

async function save(
  body: Parameters<typeof saveRule>[0],
  title: string,
  lines: readonly string[],
  replaced: Rule | null,
): Promise<void> {
  try {
    const rule = (await saveRule(body)).rules.find(({ pattern }) => pattern === body.pattern);
    toast(
      <div className="grid gap-1.5">
        <p className="wrap-anywhere line-clamp-4">
          {title}: <code>{readableKey(body.pattern)}</code>
        </p>
        {lines.map((line) => (
          <p key={line} className="font-normal">
            {line}
          </p>
        ))}
        {rule !== undefined && <ResultActions rule={rule} replaced={replaced} />}
      </div>,
      { ...RESULT_OPTIONS, ...(rule !== undefined && { id: rule.id }) },
    );
  } catch (cause) {
    showFailure("Saving the rule failed.", cause);
  }
}

function describeEffect(kind: Rule["kind"], { confirmed, possible }: RulePreview): string {
  if (confirmed + possible === 0) return "No listed lock matches now. The rule also applies to future keys.";
  if (kind === "not_locks") return `${countOf(possible, "possible lock")} hidden. No key was changed.`;
  const unchanged = confirmed === 0 ? "" : `, ${confirmed.toLocaleString("en-US")} already confirmed`;
  return `${countOf(possible, "possible lock")} confirmed${unchanged}.`;
}

function ResultActions({ rule, replaced }: { readonly rule: Rule; readonly replaced: Rule | null }): ReactNode {
  const undo = async (): Promise<void> => {
    toast.dismiss(rule.id);
    try {
      if (replaced === null) {
        // By ID, so that a rule that has replaced this one stays.
        await deleteRule(rule.id);
      } else {
        const { id, author, time, ...body } = replaced;
        await saveRule(body);
      }
      toast(`Rule ${replaced === null ? "removed" : "restored"}: ${readableKey(rule.pattern)}`);
    } catch (cause) {
      showFailure("Undo failed. Check the rule under Locks > Discovery.", cause);
    }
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
      <Button size="small" onClick={edit}>
        {rule.kind === "locks" && rule.intent === undefined ? "Add hold time or runbook…" : "Change pattern…"}
      </Button>
    </div>
  );
}

function showFailure(summary: string, cause: unknown): void {
  toast.error(`${summary} ${describeError(cause)}`, RESULT_OPTIONS);
}
