import clsx from "clsx";
import type { ReactNode } from "react";
import type { LockFinding, TraceAnswer } from "@/lib/contract";
import { IdentityNote } from "../../clients/client-identity";
import { NodeText } from "../../nodes/node-text";

const BORDERS: Readonly<Record<LockFinding["level"], string>> = {
  harm: "border-bad",
  fault: "border-risk",
  guess: "border-risk",
  remark: "border-line",
};

/** The first finding and its fix lead, and each further one has a line, with its fix if it does harm. Without a finding, the summary leads. */
export function Answer({ of, children }: { readonly of: TraceAnswer; readonly children?: ReactNode }): ReactNode {
  const { findings, summary, warnings } = of;
  const [first] = findings;
  const headline = summary ?? first?.text;
  const lines = findings.map(({ level, text, fix }, index) => {
    if (index > 0) return level === "remark" ? text : `Also: ${text}${level === "harm" ? ` ${fix}` : ""}`;
    return summary === null ? fix : `${text} ${fix}`;
  });
  return (
    <>
      <div className={clsx("wrap-anywhere grid gap-1 border-l-4 pl-3 empty:hidden", BORDERS[first?.level ?? "remark"])}>
        {headline && (
          <h2 className="font-semibold text-[16px] sm:text-[18px]">
            <NodeText>{headline}</NodeText>
          </h2>
        )}
        {lines.filter(Boolean).map((line) => (
          <p key={line}>
            <NodeText>{line}</NodeText>
          </p>
        ))}
        {children}
      </div>
      {warnings.map((warning) => (
        <IdentityNote key={warning} text={warning} />
      ))}
    </>
  );
}
