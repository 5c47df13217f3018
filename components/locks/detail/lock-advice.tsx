import { type LockDetail, labelAdvice } from "@/lib/contract";
import { TextWithDurations } from "../../ui/time-left";

/** The server's advice, always with its check. */
export function LockAdvice({ lock }: { readonly lock: LockDetail }) {
  const { reason, check } = lock.advice;
  return (
    <section aria-label="Advice" className="grid gap-1.5">
      <p>
        <b className="font-semibold">Advice: {labelAdvice(lock.advice, lock)}.</b>{" "}
        <TextWithDurations>{reason}</TextWithDurations>
      </p>
      {check !== null && (
        <p className="border-risk border-l-2 pl-3">
          <b className="font-semibold">Check first:</b> <TextWithDurations>{check}</TextWithDurations>
        </p>
      )}
    </section>
  );
}
