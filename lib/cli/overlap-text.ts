import { OVERLAP_TITLES, type OverlapAnswer } from "@/lib/contract";
import { plain } from "./text";
import { formatMoment } from "./time-range";

/** Why a job may have run twice, as lines. */
export function describeOverlaps(overlaps: readonly OverlapAnswer[]): string[] {
  return overlaps
    .flatMap(({ certainty, summary, first, second, cause }, index) => [
      "",
      ...(index === 0 || certainty === "unobserved" ? [OVERLAP_TITLES[certainty]] : []),
      `  ${summary}`,
      `  First hold: ${describeHold(first)}`,
      `  Second hold: ${describeHold(second)}`,
      `  ${certainty === "unobserved" ? "Possible cause" : "Cause"}: ${cause.text}`,
      `  Next step: ${cause.nextStep}`,
    ])
    .map(plain);
}

function describeHold({ holder, from, until, releasedAt }: OverlapAnswer["first"]): string {
  const end = until === null ? "" : ` to ${formatMoment(until)}`;
  return `${holder}, from ${formatMoment(from)}${end}${releasedAt === null ? "" : `, released at ${formatMoment(releasedAt)}`}`;
}
