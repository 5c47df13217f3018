// The sentences of a trace's answer.

import type { TraceAnswer } from "@/lib/contract";

/** The first finding and its fix lead, and each further one has a line. Without a finding, the summary leads. */
export function formatTraceAnswer({ findings, summary }: TraceAnswer, isVerbose: boolean): string[] {
  const lines = findings.flatMap(({ level, text, fix }, index) => {
    if (level === "remark") return index === 0 || isVerbose ? `${text} ${fix}`.trim() : text;
    return [index === 0 ? text : `Also: ${text}`, ...(fix !== "" && (index === 0 || isVerbose) ? [`Fix: ${fix}`] : [])];
  });
  return summary === null ? lines : [summary, ...lines];
}
