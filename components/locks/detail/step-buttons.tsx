import type { ReactNode } from "react";
import { type Advice, type AdviceButton, escapeGlob, type LockDetail, suggestPattern } from "@/lib/contract";
import { useCauses } from "@/lib/web";
import { getSeriesPattern } from "../../overview/cause-words";
import { HoldTimeButton, IntentButton, MarkButtons } from "../../rules/rule-buttons";
import { toRulePattern } from "../../rules/rule-form";
import { Button } from "../../ui/button";
import { CopyButton } from "../../ui/copy-button";
import { ADVISED_ACTIONS, listQuickActions } from "../quick-actions";
import { useBlockedReason } from "../use-blocked-reason";
import { TraceButton } from "./unknown-holder";

type Props = { readonly lock: LockDetail };

type ButtonsProps = Props & {
  /** The advice on display, where it is that of an issue. */
  readonly shown?: Advice | null;
  /** An issue's own button, in place of the actions on this lock's holder. */
  readonly action?: ReactNode;
  /** False where the page has the trace button beside the holder. */
  readonly hasTrace?: boolean;
};

/** The buttons of the steps in a lock's advice, in their order. */
export function StepButtons({ lock, shown = lock.advice, action, hasTrace = true }: ButtonsProps): ReactNode {
  const kinds = lock.advice.buttons?.filter((kind) => action === undefined || !(kind in ADVISED_ACTIONS)) ?? [];
  const toButton = (kind: AdviceButton): ReactNode => <StepButton key={kind} kind={kind} lock={lock} />;
  return (
    <div className="flex flex-wrap items-center gap-2 empty:hidden">
      {shown?.command !== undefined && (
        <CopyButton text={shown.command} what="command" isPrimary={shown.action !== "none"}>
          Copy command
        </CopyButton>
      )}
      {hasTrace && asksForTrace(lock.advice) && <TraceButton lock={lock} />}
      {action}
      {kinds.map(toButton)}
    </div>
  );
}

export function asksForTrace({ buttons = [] }: Advice): boolean {
  return buttons.includes("find_holder") || buttons.includes("trace");
}

function StepButton({ kind, lock }: Props & { readonly kind: AdviceButton }): ReactNode {
  const blocked = useBlockedReason(lock.resource);
  const pattern = escapeGlob(lock.resource);
  switch (kind) {
    case "request_release":
    case "revoke":
    case "force_expire": {
      const action = listQuickActions(lock).find((each) => each.kind === ADVISED_ACTIONS[kind]);
      if (action === undefined) return null;
      // A revoke is the last resort.
      const look = kind === lock.advice.action && kind !== "revoke" ? "primary" : "plain";
      return (
        <Button look={look} disabledReason={blocked ?? action.disabledReason} onClick={action.open}>
          {action.label}…
        </Button>
      );
    }
    case "find_holder":
    case "trace":
      return null;
    case "hold_time":
      return <HoldTimeButton lock={lock} />;
    case "mark":
      return (
        <MarkButtons pattern={lock.confirmedBy === "cycles" ? suggestPattern(lock.resource, lock.family) : pattern} />
      );
    case "leader":
      return <IntentButton intent="leader" label="This is a leader" pattern={pattern} lock={lock} />;
    case "stopped":
      return <IntentButton intent="leader" label="Stopped on purpose" pattern={pattern} lock={lock} />;
    case "expire":
      return <ExpiryAnswer lock={lock} />;
    default:
      return <IntentButton intent={kind} pattern={pattern} lock={lock} />;
  }
}

/** A rule for one name would not end an issue that is about its whole pattern. */
function ExpiryAnswer({ lock }: Props): ReactNode {
  const state = useCauses();
  if (state.kind === "loading") return null;
  const issue = state.data?.causes.find(
    ({ kind, items }) => kind === "expiring" && items.some(({ id }) => id === lock.id),
  );
  const pattern = issue === undefined ? null : getSeriesPattern(issue);
  return (
    <IntentButton
      intent="expire"
      pattern={pattern === null ? escapeGlob(lock.resource) : toRulePattern(pattern)}
      lock={lock}
    />
  );
}
