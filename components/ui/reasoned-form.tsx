import { type ReactNode, useState } from "react";
import { Button } from "./button";
import { type Command, CommandLine } from "./command-line";
import { CloseButton, DialogActions } from "./dialog";
import { TextField } from "./field";
import { WrappingName } from "./resource-name";
import { Problem } from "./states";

/** Same limits as `reasonSchema` on the server, for reason and ticket together. */
const REASON_LENGTH_MIN = 3;
const REASON_LENGTH_MAX = 440;
const TICKET_LENGTH_MAX = 58;

/** The state of the fields Reason and Ticket, and of the typed confirmation. */
export interface ReasonFields {
  readonly text: string;
  readonly ticket: string;
  readonly typed: string;
  readonly setTyped: (typed: string) => void;
  readonly setText: (text: string) => void;
  readonly setTicket: (ticket: string) => void;
}

export function useReasonFields(reason = ""): ReasonFields {
  const [text, setText] = useState(reason);
  const [ticket, setTicket] = useState("");
  const [typed, setTyped] = useState("");
  return { text, ticket, typed, setText, setTicket, setTyped };
}

type Props = {
  /** From a dialog that shows the form again after a refusal, so that the reason is kept. */
  readonly fields?: ReasonFields;
  /** What happens with the reason. */
  readonly hint?: string;
  /** Text the user has to type, and its name in messages; null if a reason is enough. */
  readonly confirmation?: { readonly expected: string; readonly what: string } | null;
  /** Common reasons to choose from. With them there is a field for a ticket, which is added to the reason. */
  readonly templates?: readonly string[];
  /** Why actions are disabled; null if they are not. */
  readonly blocked: string | null;
  /** Error message of the last attempt. */
  readonly problem?: string | null;
  readonly action: { readonly label: string; readonly look: "primary" | "danger" };
  /** The same action on the command line, without the reason. */
  readonly commands: readonly Command[];
  /** Label of the cancel button. */
  readonly retreat?: string;
  readonly onAct: (reason: string) => void;
  readonly children?: ReactNode;
};

/** Form for an action that needs a reason and, if it is dangerous, a typed confirmation. */
export function ReasonedForm(props: Props) {
  const { confirmation = null, blocked, problem = null, action, onAct, children } = props;
  const { commands, templates = [], hint = "Recorded in the audit log.", retreat = "Cancel" } = props;
  const ownFields = useReasonFields();
  const { text, ticket, typed, setText, setTicket, setTyped } = props.fields ?? ownFields;
  const reason = [text.trim(), ticket.trim()].filter((part) => part !== "").join(", ");
  const isTyped = confirmation === null || typed === confirmation.expected || typed.trim() === confirmation.expected;
  const untyped = isTyped ? null : `type ${confirmation.what} first`;
  const disabledReason =
    blocked ??
    (text.trim().length < REASON_LENGTH_MIN ? `reason required, at least ${REASON_LENGTH_MIN} characters` : untyped);
  return (
    <form
      ref={focusReason}
      className="@container flex flex-col gap-3"
      onSubmit={(event) => {
        event.preventDefault();
        if (disabledReason === null) onAct(reason);
      }}
    >
      {children}
      <div className={`grid items-start gap-3 ${confirmation === null ? "" : "@3xl:grid-cols-[5fr_3fr]"}`}>
        <div className="flex gap-3 max-sm:flex-col">
          <div className="grid flex-1 gap-2">
            <TextField
              label="Reason"
              hint={hint}
              value={text}
              onChange={setText}
              maxLength={REASON_LENGTH_MAX}
              required
              data-initial-focus
            />
            {templates.length > 0 && <Templates templates={templates} chosen={text} onChoose={setText} />}
          </div>
          {templates.length > 0 && (
            <TextField
              label="Ticket (optional)"
              value={ticket}
              onChange={setTicket}
              maxLength={TICKET_LENGTH_MAX}
              placeholder="INC-4711"
              className="max-w-36"
            />
          )}
        </div>
        {confirmation !== null && (
          <TextField
            label={
              <>
                Type{" "}
                <code className="wrap-anywhere rounded bg-track px-1 py-0.5">
                  <WrappingName text={confirmation.expected} />
                </code>{" "}
                to confirm
              </>
            }
            value={typed}
            onChange={setTyped}
            autoComplete="off"
            spellCheck={false}
            className="font-mono"
          />
        )}
      </div>
      <CommandLine commands={commands.map((words) => [...words, ["--reason", reason || "REASON"]])} />
      <Problem text={problem} />
      <DialogActions>
        <CloseButton>{retreat}</CloseButton>
        <Button look={action.look} type="submit" disabledReason={disabledReason}>
          {action.label}
        </Button>
      </DialogActions>
    </form>
  );
}

/** The form may appear after its dialog has opened. Without scrolling, so that the warnings above the field are seen first. */
function focusReason(form: HTMLElement | null): void {
  if (document.activeElement instanceof HTMLSelectElement) return;
  form?.querySelector<HTMLElement>("input[required]")?.focus({ preventScroll: true });
}

type TemplatesProps = {
  readonly templates: readonly string[];
  readonly chosen: string;
  readonly onChoose: (template: string) => void;
};

function Templates({ templates, chosen, onChoose }: TemplatesProps) {
  return (
    <fieldset className="flex flex-wrap gap-1.5">
      <legend className="sr-only">Common reasons</legend>
      {templates.map((template) => (
        <button
          key={template}
          type="button"
          aria-pressed={chosen === template}
          onClick={() => onChoose(template)}
          className="min-h-7 rounded-full border border-line bg-panel px-3 text-[13px] text-mute hover:bg-hover hover:text-ink aria-pressed:border-accent aria-pressed:bg-accent-soft aria-pressed:text-accent"
        >
          {template}
        </button>
      ))}
    </fieldset>
  );
}
