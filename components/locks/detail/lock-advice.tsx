import type { ReactNode } from "react";
import type { Advice } from "@/lib/contract";
import { TextWithDurations } from "../../ui/time-left";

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

export function hasButtons({ buttons = [], command }: Advice): boolean {
  return buttons.length > 0 || command !== undefined;
}

/** The server puts commands between backticks. */
export function AdviceText({ text }: { readonly text: string }): ReactNode {
  return text.split(/`([^`]+)`/).map((part, index) =>
    // biome-ignore lint/suspicious/noArrayIndexKey: the parts of one text never change their order
    index % 2 === 0 ? <TextWithDurations key={index}>{part}</TextWithDurations> : <code key={index}>{part}</code>,
  );
}
