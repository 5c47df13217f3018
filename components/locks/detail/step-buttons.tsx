import type { ReactNode } from "react";
import { type Advice, escapeGlob, type LockDetail, suggestPattern } from "@/lib/contract";
import { ExpectedMenu } from "../../rules/expected-menu";
import { MarkButtons } from "../../rules/rule-buttons";
import { CopyButton } from "../../ui/copy-button";
import { ActionButton, ADVISED_ACTIONS, listQuickActions } from "../quick-actions";
import { useBlockedReason } from "../use-blocked-reason";
import { TraceButton } from "./unknown-holder";

type Props = {
  readonly lock: LockDetail;
  /** An issue's own button, in place of the actions on this lock's holder. */
  readonly action?: ReactNode;
};

/** The buttons of a lock's advice. Its page has Trace and Force-expire in the header instead. */
export function StepButtons({ lock, action }: Props): ReactNode {
  const { buttons = [] } = lock.advice;
  const blocked = useBlockedReason(lock.resource);
  const named = buttons.map((kind) => (kind === "request_release" || kind === "revoke") && ADVISED_ACTIONS[kind]);
  return (
    <div className="flex flex-wrap items-center gap-2 empty:hidden">
      {action !== undefined && (buttons.includes("find_holder") || buttons.includes("trace")) && (
        <TraceButton lock={lock} />
      )}
      {action ??
        listQuickActions(lock).map(
          (each) =>
            named.includes(each.kind) && <ActionButton key={each.kind} action={each} disabledReason={blocked} />,
        )}
      {buttons.includes("mark") && (
        <MarkButtons
          pattern={
            lock.confirmedBy === "cycles" ? suggestPattern(lock.resource, lock.family) : escapeGlob(lock.resource)
          }
        />
      )}
      <ExpectedMenu lock={lock} />
    </div>
  );
}

export function CopyCommand({ advice: { command } }: { readonly advice: Advice }): ReactNode {
  return (
    command && (
      <span>
        <CopyButton text={command} what="command">
          Copy command
        </CopyButton>
      </span>
    )
  );
}
