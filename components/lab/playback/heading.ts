import { type LabEvent, type LabRun, labClientName } from "@/lib/contract";
import { wordsOf } from "../lab-words";
import { isOvertaking } from "./run-at";

/**
 * The heading of a paused run: its last sentence, or what has happened since. The diagram shows this moment, so the
 * heading must not describe an earlier one.
 *
 * @returns null before the first sentence or action
 */
export function headingAt({ events, claims }: Pick<LabRun, "events" | "claims">, atMs: number): string | null {
  const past = events.filter((event) => event.atMs <= atMs);
  const latest = past.findLast((event) => event.kind === "told" || isOvertaking(event));
  if (latest === undefined) return null;
  const isContest = past.some((event) => event.kind === "granted" && event.contest !== undefined);
  const ended = claims.findLast(({ untilMs }) => latest.atMs < untilMs && untilMs <= atMs);
  if (ended === undefined || isContest) return describeEvent(latest);
  return `${labClientName(ended.client)}'s validity has ended.`;
}

/** The event log has the votes and times, which are too long for a heading. */
function describeEvent(event: LabEvent): string {
  switch (event.kind) {
    case "granted":
      return `${labClientName(event.client)} acquires ${event.resource}.`;
    case "ending":
      return `${labClientName(event.client)} releases the lock.`;
    case "lost":
      return `${labClientName(event.client)} loses the lock.`;
    default:
      return wordsOf(event);
  }
}
