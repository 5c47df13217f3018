import { createSerializer, parseAsString, parseAsStringLiteral } from "nuqs";
import { getLockPath, type PatternStats } from "@/lib/contract";
import { withRange } from "../history/use-range";
import { METRIC_NAMES } from "./metrics";

export const INSIGHTS_PARAMETERS = { by: parseAsStringLiteral(METRIC_NAMES), pattern: parseAsString };

const serialize = createSerializer(INSIGHTS_PARAMETERS);

export function getInsightsPath(values: NonNullable<Parameters<typeof serialize>[1]>): string {
  return serialize("/insights", values);
}

export type Example = NonNullable<PatternStats["examples"]>["longest"][number];

/** Shown before and after a short hold, milliseconds. */
const MARGIN_MS_MIN = 10_000;

/** The page of a lock, at the time of one of its holds. */
export function getHoldPath({ id, startedAt, heldMs }: Example): string {
  const marginMs = Math.max(MARGIN_MS_MIN, heldMs);
  const range = { from: startedAt - marginMs, to: startedAt + heldMs + marginMs };
  return withRange(getLockPath(id), range, Math.round(startedAt + heldMs / 2));
}
