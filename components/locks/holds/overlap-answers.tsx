import type { ReactNode } from "react";
import { hasEvidence, labelCause, OVERLAP_TITLES, type OverlapAnswer } from "@/lib/contract";
import { ClockRange, ClockTime, TimeAgo } from "../../ui/clock-time";
import { Facts } from "../detail/facts";

/** Why a job may have run twice. Without evidence, it is folded. */
export function OverlapAnswers({ overlaps }: { readonly overlaps: readonly OverlapAnswer[] }): ReactNode {
  const [latest, ...others] = overlaps;
  if (latest === undefined) return null;
  const { certainty, second } = latest;
  const isNotable = hasEvidence(latest);
  return (
    <details open={isNotable} className="wrap-anywhere border-line border-t px-4 py-2 text-[13px]">
      <summary className="min-h-6 text-mute">
        <b className={`font-semibold ${isNotable ? "text-[14px] text-ink" : ""}`}>{OVERLAP_TITLES[certainty]}</b> ·{" "}
        <TimeAgo at={second.from} />
      </summary>
      <OverlapFacts answer={latest} />
      {others.length > 0 && (
        <details className="mt-1 space-y-2">
          <summary className="min-h-6 w-fit text-accent">{others.length} more</summary>
          {others.map((answer) => (
            <OverlapFacts key={`${answer.first.from} ${answer.second.from}`} answer={answer} />
          ))}
        </details>
      )}
    </details>
  );
}

export function OverlapFacts({ answer }: { readonly answer: OverlapAnswer }): ReactNode {
  const { certainty, summary, first, second, cause } = answer;
  return (
    <div className="grid gap-1">
      <p className={certainty === "fact" ? "font-semibold text-bad" : undefined}>{summary}</p>
      <Facts
        facts={{
          "First hold": <HoldTimes {...first} />,
          "Second hold": <HoldTimes {...second} />,
          [labelCause(answer)]: cause.text,
          "Next step": cause.nextStep,
        }}
      />
    </div>
  );
}

function HoldTimes({ holder, from, until, releasedAt }: OverlapAnswer["first"]): ReactNode {
  return (
    <>
      <bdi className="font-semibold">{holder}</bdi>, from{" "}
      {until === null ? <ClockTime at={from} /> : <ClockRange from={from} until={until} />}
      {releasedAt !== null && (
        <>
          , released at <ClockTime at={releasedAt} since={until ?? from} />
        </>
      )}
    </>
  );
}
