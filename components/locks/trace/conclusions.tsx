import type { ReactNode } from "react";
import { CONCLUSION_IS_OUTDATED, type Conclusion, type LockDetail, listOtherConclusions } from "@/lib/contract";
import { TimeAgo } from "../../ui/clock-time";

/** Leaves out the conclusions of a trace whose answer is on the lock's page. */
export function selectOtherConclusions(lock: LockDetail): readonly Conclusion[] {
  return listOtherConclusions(lock).filter(({ at }) => lock.trace?.answer === undefined || at !== lock.trace.at);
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
