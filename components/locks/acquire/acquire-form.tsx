import { type FormEvent, type KeyboardEvent, useState } from "react";
import { flushSync } from "react-dom";
import { capitalize, readableKey, readDuration } from "@/lib/contract";
import { TTL_MS_MAX, TTL_MS_MIN } from "@/lib/engine/core";
import { type AcquireBody, type ApiError, formatDuration } from "@/lib/web";
import { Button } from "../../ui/button";
import { Choice } from "../../ui/choice";
import { CommandLine, lockWord } from "../../ui/command-line";
import { CloseButton, DialogActions } from "../../ui/dialog";
import { Field, inputLook, TextField } from "../../ui/field";
import { type AcquireRisk, AcquireRisks } from "./acquire-risks";

type Props = {
  readonly resource: string;
  /** The resource cannot be changed. It is not split into lines then, since a name may contain line breaks. */
  readonly isFixed: boolean;
  readonly isWaiting: boolean;
  readonly risks: readonly AcquireRisk[];
  readonly error: ApiError | null;
  readonly onSubmit: (body: AcquireBody) => void;
};

const WAIT_MS_MAX = 60_000;

export function AcquireForm({ resource, isFixed, isWaiting, risks, error, onSubmit }: Props) {
  const [resources, setResources] = useState(resource);
  const ttl = useDuration("30s", ttlProblem);
  const wait = useDuration("0s", waitProblem);
  const [keepAlive, setKeepAlive] = useState(false);
  const keepFor = useDuration("1h");
  const [fencing, setFencing] = useState(false);
  const [note, setNote] = useState("");
  const [isChecked, setIsChecked] = useState(false);
  const names = isFixed ? [resource] : namesIn(resources);
  const shownRisks = risks.filter((risk) => names.includes(risk.resource));
  const submit = (event: FormEvent) => {
    event.preventDefault();
    if (isWaiting) return;
    flushSync(() => setIsChecked(true));
    // On a phone, the field with the error may be out of sight.
    event.currentTarget.querySelector<HTMLElement>('[aria-invalid="true"]')?.focus();
    if (names.length === 0 || ttl.ms === null || wait.ms === null || (keepAlive && keepFor.ms === null)) return;
    onSubmit({
      resources: names,
      ttlMs: ttl.ms,
      waitMs: wait.ms,
      keepAlive,
      ...(keepAlive && keepFor.ms !== null ? { keepAliveForMs: keepFor.ms } : {}),
      fencing,
      ...(note.trim() === "" ? {} : { note: note.trim() }),
    });
  };
  const fieldOf = ({ text, setText, problem }: ReturnType<typeof useDuration>) => {
    return { value: text, onChange: setText, error: isChecked ? problem : null };
  };
  const optionsOf = () => [
    ...["--ttl", ttl.text.trim()],
    ...(wait.ms === 0 ? [] : ["--wait", wait.text.trim()]),
    ...(fencing ? ["--fencing"] : []),
    ...(note.trim() === "" ? [] : [["--note", note.trim()] as const]),
  ];
  return (
    <form onSubmit={submit} noValidate className="wrap-anywhere grid grid-cols-1 gap-4">
      {isFixed ? (
        <TextField
          label="Lock name"
          value={readableKey(resource)}
          onChange={() => undefined}
          readOnly
          data-initial-focus
          className="bg-track font-mono"
        />
      ) : (
        <Field
          label="Lock names"
          hint="Shift+Enter adds a name. Several locks are acquired together or not at all."
          error={isChecked && names.length === 0 ? "Enter at least one lock name." : null}
        >
          {(control) => (
            <textarea
              {...control}
              rows={Math.min(5, Math.max(1, resources.split("\n").length))}
              value={resources}
              onChange={(event) => setResources(event.target.value)}
              onKeyDown={submitOnEnter}
              data-initial-focus
              placeholder="orders:42"
              spellCheck={false}
              className={inputLook("resize-y font-mono")}
            />
          )}
        </Field>
      )}
      <div className="grid gap-4 sm:grid-cols-2">
        <TextField label="TTL" hint="For example 500ms, 30s or 5m." {...fieldOf(ttl)} />
        <TextField label="Wait timeout" hint="Retries while the lock is held. 0s does not wait." {...fieldOf(wait)} />
      </div>
      <Choice
        label="Keep alive"
        hint="The console extends it until you release it."
        isChosen={keepAlive}
        onChange={setKeepAlive}
      />
      {keepAlive && (
        <TextField
          label="Maximum hold time"
          hint="Extensions stop after this time, and the lock expires."
          {...fieldOf(keepFor)}
        />
      )}
      <Choice
        label="Fencing token"
        hint="An increasing number that lets your storage reject stale holders."
        isChosen={fencing}
        onChange={setFencing}
      />
      <TextField label="Note" hint="Optional. Recorded in the audit log." value={note} onChange={setNote} />
      <CommandLine commands={names.length === 0 ? [] : [["acquire", ...names.map(lockWord), ...optionsOf()]]} />
      {error !== null && (
        <p role="alert" className="rounded-lg bg-bad-soft px-3 py-2">
          <span className="font-semibold text-bad">{error.message}</span> {error.nextStep}
        </p>
      )}
      {shownRisks.length > 0 && <AcquireRisks risks={shownRisks} />}
      <DialogActions>
        <CloseButton>Cancel</CloseButton>
        <Button look="primary" type="submit" disabledReason={isWaiting ? "in progress" : null}>
          {isWaiting ? "Acquiring…" : shownRisks.length > 0 ? "Acquire anyway" : "Acquire"}
        </Button>
      </DialogActions>
    </form>
  );
}

/** A key that is held down must not also accept the warning that follows. */
function submitOnEnter(event: KeyboardEvent<HTMLTextAreaElement>): void {
  if (event.key !== "Enter" || event.shiftKey || event.nativeEvent.isComposing) return;
  event.preventDefault();
  if (!event.repeat) event.currentTarget.form?.requestSubmit();
}

function namesIn(text: string): string[] {
  return [...new Set(text.split("\n").map((line) => line.trim()))].filter((line) => line !== "");
}

/** A text with a duration. `ms` is null while there is a problem. @param problemOf says whether a duration is out of range */
function useDuration(initial: string, problemOf: (ms: number) => string | null = () => null) {
  const [text, setText] = useState(initial);
  const read = readDuration(text);
  const problem = "ms" in read ? problemOf(read.ms) : sentenceOf(read);
  return { text, setText, problem, ms: "ms" in read && problem === null ? read.ms : null };
}

/** Error message for a text that is not a duration. */
function sentenceOf({ problem, isAmbiguous }: { problem: string; isAmbiguous?: boolean }): string {
  if (!isAmbiguous) return "Enter a duration with a unit: 500ms, 30s, 5m, 2h.";
  return `${capitalize(problem)}.`;
}

function waitProblem(waitMs: number): string | null {
  return waitMs > WAIT_MS_MAX ? `Maximum: ${formatDuration(WAIT_MS_MAX)}.` : null;
}

function ttlProblem(ttlMs: number): string | null {
  if (ttlMs < TTL_MS_MIN) return `Minimum: ${formatDuration(TTL_MS_MIN)}.`;
  return ttlMs > TTL_MS_MAX ? `Maximum: ${formatDuration(TTL_MS_MAX)}.` : null;
}
