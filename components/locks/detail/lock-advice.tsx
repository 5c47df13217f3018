import type { ReactNode } from "react";
import { type Advice, formatNextStep } from "@/lib/contract";
import { NodeText } from "../../nodes/node-text";
import { Fold } from "./fold";

/** The next thing to do. The other steps fold, followed by `children`. */
export function NextStep({ advice, children }: { readonly advice: Advice; readonly children?: ReactNode }): ReactNode {
  const { check, steps = [] } = advice;
  return (
    <div className="wrap-anywhere">
      <p className="mr-2 inline">
        <NextStepText advice={advice} />
      </p>
      {(steps.length > 0 || check !== null) && (
        <Fold label="All steps">
          <div className="mt-1 grid gap-2 rounded-lg bg-bg p-3">
            <AdviceSteps advice={advice} />
            {children}
          </div>
        </Fold>
      )}
    </div>
  );
}

/** The next step with its check. Beside a removal, the caveats come first. */
export function NextStepText({ advice }: { readonly advice: Advice }): ReactNode {
  return <AdviceText text={formatNextStep(advice)} />;
}

/** The server's advice: why, then its steps in order. Its check is always one of them. */
export function AdviceSteps({ advice }: { readonly advice: Advice }): ReactNode {
  const { reason, check, summary = reason, steps = check === null ? [] : [check] } = advice;
  return (
    <section aria-label="Advice" className="wrap-anywhere grid max-w-5xl gap-1">
      {summary !== "" && (
        <p>
          <AdviceText text={summary} />
        </p>
      )}
      <ol className={`grid gap-0.5 empty:hidden ${steps.length > 1 ? "list-decimal pl-5" : ""}`}>
        {steps.map((step) => (
          <li key={step}>
            <AdviceText text={step} />
          </li>
        ))}
      </ol>
    </section>
  );
}

/** The server puts commands between backticks. */
export function AdviceText({ text }: { readonly text: string }): ReactNode {
  return text.split(/`([^`]+)`/).map((part, index) =>
    // biome-ignore lint/suspicious/noArrayIndexKey: the parts of one text never change their order
    index % 2 === 0 ? <NodeText key={index}>{part}</NodeText> : <code key={index}>{part}</code>,
  );
}
