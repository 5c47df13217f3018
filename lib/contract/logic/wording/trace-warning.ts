// What a lock's trace warning already says, and so is not shown again.

import type { Conclusion } from "../../schemas/holders/trace";
import type { LockDetail } from "../../schemas/locks/answers";

export function listOtherConclusions({ trace, traceWarning }: LockDetail): Conclusion[] {
  const stated = traceWarning?.kind === "deleted_by_other" ? "unchecked_delete" : traceWarning?.kind;
  return trace?.conclusions.filter(({ kind }) => kind !== stated) ?? [];
}

export function advisesOnlyFix({ advice: { steps }, traceWarning }: LockDetail): boolean {
  return steps?.length === 1 && steps[0] === traceWarning?.fix;
}
