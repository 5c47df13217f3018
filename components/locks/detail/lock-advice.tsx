import type { ReactNode } from "react";
import { type Advice, type LockDetail, labelAdvice } from "@/lib/contract";
import { TextWithDurations } from "../../ui/time-left";

/** The server's advice, always with its check. */
export function LockAdvice({ lock }: { readonly lock: LockDetail }) {
  return <AdviceText advice={lock.advice} label={labelAdvice(lock.advice, lock)} />;
}

export function AdviceText({ advice, label }: { readonly advice: Advice; readonly label: string }): ReactNode {
  const { reason, check } = advice;
  return (
    <section aria-label="Advice" className="grid gap-1.5">
      <p>
        <b className="font-semibold">Advice: {label}.</b> <TextWithDurations>{reason}</TextWithDurations>
      </p>
      {check !== null && (
        <p className="border-risk border-l-2 pl-3">
          <b className="font-semibold">Check first:</b> <TextWithDurations>{check}</TextWithDurations>
        </p>
      )}
    </section>
  );
}
