import type { LabRun } from "@/lib/contract";

/** The claims that failed in the run, and why it reached no result; empty when all of them hold. */
export function troublesOf({ state, problem, checks }: LabRun): readonly string[] {
  const unmet = checks.filter(({ isMet }) => !isMet).map(({ says }) => says);
  return state === "met" ? unmet : [`${state}: ${problem ?? ""}`, ...unmet];
}
