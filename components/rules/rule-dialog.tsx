import { type FormEvent, useEffect, useState } from "react";
import { toast } from "sonner";
import { PURPOSES, RULE_INTENTS, type Rule, type RulePreview, readableKey } from "@/lib/contract";
import { deleteRule, saveRule, useRulePreview } from "@/lib/web";
import { useBlockedReason } from "../locks/use-blocked-reason";
import { Button } from "../ui/button";
import { CloseButton, Dialog, DialogActions } from "../ui/dialog";
import { Options, SelectField, TextField } from "../ui/field";
import { closeOverlay } from "../ui/overlay";
import { PanelWaiting } from "../ui/panel";
import { ResourceName } from "../ui/resource-name";
import { Problem } from "../ui/states";
import { useAct } from "../ui/use-act";
import { formatHoldTime, type Intent, parseRuleForm, RULE_LABELS, type RuleForm } from "./rule-form";

/** A preview compares the pattern with every listed lock, so it waits for a pause in typing. */
const PREVIEW_DELAY_MS = 250;

const EFFECTS = {
  locks: "Matching keys are confirmed locks and can raise issues and alerts.",
  not_locks: "Matching keys are not listed and raise no issues or alerts.",
} as const;

/** @param draft initial values; with an `id`, that rule is edited */
export function RuleDialog({ draft }: { readonly draft: Pick<Rule, "pattern" | "kind"> & Partial<Rule> }) {
  const [form, setForm] = useState<RuleForm>({
    pattern: draft.pattern,
    kind: draft.kind,
    intent: draft.intent,
    hold: draft.expectedHoldMs == null ? "" : formatHoldTime(draft.expectedHoldMs),
    runbook: draft.runbookUrl ?? "",
  });
  const pattern = form.pattern.trim();
  const [wasSubmitted, setWasSubmitted] = useState(false);
  const [isSaveDue, setIsSaveDue] = useState(false);
  const [previewed, setPreviewed] = useState(draft.pattern);
  const preview = useRulePreview(previewed, form.kind);
  const isLoading = previewed !== "" && preview.kind === "loading";
  useEffect(() => {
    // One at a time, so that slow typing does not reach the server's limit on concurrent previews.
    if (isLoading) return;
    const timer = setTimeout(() => setPreviewed(pattern), PREVIEW_DELAY_MS);
    return () => clearTimeout(timer);
  }, [pattern, isLoading]);
  const escapedPattern = preview.data?.escapedPattern;
  const isPreviewPending = pattern !== "" && (previewed !== pattern || isLoading);
  const { isBusy, problem, act } = useAct();
  const blocked =
    useBlockedReason(null, "admin") ??
    (isBusy ? "saving" : isSaveDue && isPreviewPending ? "checking the pattern" : null);
  const { body, errors } = parseRuleForm({ ...form, pattern });
  const [isSparing, setIsSparing] = useState(true);
  const exceptions = (form.kind === "not_locks" && preview.kind === "ready" && preview.data.exceptions) || [];
  const shownErrors = wasSubmitted ? errors : {};

  const save = (): void => {
    setIsSaveDue(false);
    if (blocked !== null || Object.keys(errors).length > 0) return;
    act(async () => {
      for (const exception of isSparing ? exceptions : []) await saveRule(exception);
      // In this order, a failure leaves the old rule in place.
      await saveRule(body);
      if (draft.id !== undefined && draft.pattern !== body.pattern) await deleteRule(draft.id);
      toast(`Rule saved: ${readableKey(body.pattern)}`);
      closeOverlay();
    });
  };
  // Enter can come before the pattern has been checked.
  useEffect(() => {
    if (isSaveDue && !isPreviewPending) save();
  });
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    setWasSubmitted(true);
    setIsSaveDue(true);
  };
  return (
    <Dialog
      title={draft.id === undefined ? "Add rule" : "Edit rule"}
      description="Applies to all users without a restart. No key is changed. Rules are listed under Locks > Discovery."
    >
      <form className="grid gap-3" onSubmit={submit}>
        <TextField
          label="Pattern"
          hint="A Redis glob pattern, such as orders:*. The most specific rule applies."
          error={shownErrors.pattern}
          value={form.pattern}
          onChange={(typed) => {
            setIsSaveDue(false);
            setForm({ ...form, pattern: typed });
          }}
          autoComplete="off"
          spellCheck={false}
          className="font-mono"
        />
        <SelectField
          label="Treat as"
          hint={EFFECTS[form.kind]}
          value={form.kind}
          onChange={(kind) => setForm({ ...form, kind: kind === "locks" ? kind : "not_locks" })}
        >
          <Options of={Object.entries(RULE_LABELS)} />
        </SelectField>
        {form.kind === "locks" && (
          <div className="grid gap-3 sm:grid-cols-2">
            <div className="sm:col-span-2">
              <SelectField
                label="Purpose (optional)"
                hint={form.intent && PURPOSES[form.intent].meaning}
                value={form.intent ?? ""}
                onChange={(intent) => setForm({ ...form, intent: intent === "" ? undefined : (intent as Intent) })}
              >
                <option value="">As its library suggests</option>
                <Options of={RULE_INTENTS.map((intent) => [intent, PURPOSES[intent].label])} />
              </SelectField>
            </div>
            <TextField
              label="Expected hold time (optional)"
              hint="For example 5m. Overrides the statistics."
              error={shownErrors.expectedHoldMs}
              value={form.hold}
              onChange={(hold) => setForm({ ...form, hold })}
            />
            <TextField
              label="Runbook URL (optional)"
              hint="Shown on the lock and its issues."
              inputMode="url"
              error={shownErrors.runbookUrl}
              value={form.runbook}
              onChange={(runbook) => setForm({ ...form, runbook })}
            />
          </div>
        )}
        <div aria-live="polite" aria-busy={isPreviewPending} className="grid min-h-12 content-start gap-1.5">
          {previewed !== "" &&
            (preview.kind === "ready" ? (
              <Matches preview={preview.data} editedId={draft.id} />
            ) : (
              <PanelWaiting state={preview} what="preview" />
            ))}
        </div>
        {escapedPattern !== undefined && !isPreviewPending && (
          <Button onClick={() => setForm({ ...form, pattern: escapedPattern })}>Use the escaped pattern</Button>
        )}
        {exceptions.length > 0 && (
          <label className="flex cursor-pointer items-start gap-2.5">
            <input
              type="checkbox"
              className="mt-0.5 size-4 shrink-0 accent-accent"
              checked={isSparing}
              onChange={({ target }) => setIsSparing(target.checked)}
            />
            <span className="wrap-anywhere grid">
              Spare these locks, with a rule for each:
              {exceptions.map(({ pattern }) => (
                <ResourceName key={pattern} name={pattern} />
              ))}
            </span>
          </label>
        )}
        <Problem text={problem} />
        <DialogActions>
          <CloseButton>Cancel</CloseButton>
          <Button look="primary" type="submit" disabledReason={blocked}>
            Save rule
          </Button>
        </DialogActions>
      </form>
    </Dialog>
  );
}

function Matches({ preview, editedId }: { readonly preview: RulePreview; readonly editedId: string | undefined }) {
  const { confirmed, possible, examples, replaces, warnings, notes } = preview;
  return (
    <>
      <p>
        Matches among listed locks: {confirmed.toLocaleString("en-US")} confirmed, {possible.toLocaleString("en-US")}{" "}
        possible
      </p>
      <ul className="text-[13px] text-mute">
        {examples.map((name) => (
          <li key={name} className="line-clamp-2">
            <ResourceName name={name} />
          </li>
        ))}
      </ul>
      {replaces !== null && replaces.id !== editedId && (
        <p>
          Replaces the “{RULE_LABELS[replaces.kind]}” rule by {replaces.author}.
        </p>
      )}
      {notes.length > 0 && <p className="text-mute">{notes.join(" ")}</p>}
      {warnings.map((warning) => (
        <p key={warning} className="wrap-anywhere rounded-lg bg-risk-soft px-3 py-2">
          {warning}
        </p>
      ))}
    </>
  );
}
