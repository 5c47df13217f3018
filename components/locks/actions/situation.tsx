import type { ReactNode } from "react";
import { type SituationStatement, summarizeSituations } from "@/lib/contract";
import type { BulkReport } from "@/lib/web";
import { NodeText } from "../../nodes/node-text";
import { findSharedWarnings, listWarnings } from "./cautions";

const BACKGROUNDS: Readonly<Record<SituationStatement["tone"], string>> = {
  danger: "bg-bad-soft",
  warning: "bg-risk-soft",
  neutral: "bg-unk-soft",
};

interface Props {
  readonly reports: readonly BulkReport[];
}

/** The beginning of a preview: what the console saw of the locks and what to check, followed by the warnings. */
export function Situation({ reports }: Props): ReactNode {
  const lines = summarizeSituations(reports.flatMap(({ answer }) => answer?.situation ?? []));
  const only = reports.length === 1 ? reports[0]?.answer : null;
  const warnings = only ? listWarnings(only) : [...findSharedWarnings(reports).values()];
  const [{ tone } = { tone: "warning" as const }] = lines;
  if (lines.length + warnings.length === 0) return null;
  return (
    <ul
      aria-label="Warnings"
      data-tone={tone}
      className={`wrap-anywhere grid gap-1.5 rounded-lg px-3.5 py-2.5 ${BACKGROUNDS[tone]}`}
    >
      {lines.map(({ kind, fact, check, tone: ownTone }, index) => (
        <li key={kind}>
          <span
            className={index === 0 || ownTone === "danger" || kind === "successor" ? "block font-semibold" : undefined}
          >
            <NodeText>{fact}</NodeText>
          </span>
          {check !== null && <NodeText>{` ${check}`}</NodeText>}
        </li>
      ))}
      {warnings.map((text) => (
        <li key={text} className="text-[13.5px]">
          <NodeText>{text}</NodeText>
        </li>
      ))}
    </ul>
  );
}
