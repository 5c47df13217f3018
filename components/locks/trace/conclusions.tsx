import type { ReactNode } from "react";
import { CONCLUSION_IS_OUTDATED, type Conclusion, type LockDetail } from "@/lib/contract";
import { TimeAgo } from "../../ui/clock-time";

/** Leaves out the conclusions of a trace whose answer is on the lock's page. */
export function selectOtherConclusions({ trace }: LockDetail): readonly Conclusion[] {
  return trace?.conclusions.filter(({ at }) => trace.answer === undefined || at !== trace.at) ?? [];
}

export function Conclusions({ of = [] }: { readonly of: readonly Conclusion[] | undefined }): ReactNode {
  return of.map(({ kind, text, at, isOutdated }) => (
    <p key={kind} className={`border-l-2 pl-3 ${isOutdated ? "border-line text-mute" : "border-risk"}`}>
      <b className="font-semibold">
        Inferred from a trace <TimeAgo at={at} />:
      </b>{" "}
      {text} {isOutdated && <b className="font-semibold">{CONCLUSION_IS_OUTDATED}</b>}
    </p>
  ));
}
