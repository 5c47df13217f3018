// Facts from the record of a run, for the checks and the questions of the scenarios.

import type { LabEvent, LabVote } from "@/lib/contract";
import type { EventOf } from "./intervals";
import { judge } from "./judge";

export type Grant = EventOf<"granted">;
export type Refusal = EventOf<"refused">;
/** The result of an attempt. */
export type Try = Grant | Refusal;

/** Events of one kind. */
export function of<Kind extends LabEvent["kind"]>(events: readonly LabEvent[], kind: Kind): readonly EventOf<Kind>[] {
  return events.filter((event): event is EventOf<Kind> => event.kind === kind);
}

/** The results of a client's attempts. */
export function triesOf(events: readonly LabEvent[], client: string): readonly Try[] {
  return events
    .filter((event) => event.kind === "granted" || event.kind === "refused")
    .filter((event) => event.client === client);
}

/** The result of a client's first attempt; undefined before it. @param sinceMs only attempts that began later */
export function firstTry(events: readonly LabEvent[], client: string, sinceMs = 0): Try | undefined {
  return triesOf(events, client).find(({ askedMs }) => askedMs >= sinceMs);
}

/** The first lock that a client was granted. @param resource any when left out */
export function grantTo(events: readonly LabEvent[], client: string, resource?: string): Grant | undefined {
  return of(events, "granted").find(
    (event) => event.client === client && (resource === undefined || event.resource === resource),
  );
}

/** The answer by the result of a client's first attempt: 0 refused, 1 granted; null before it. */
export function whetherGranted(events: readonly LabEvent[], client: string, sinceMs = 0): 0 | 1 | null {
  const told = firstTry(events, client, sinceMs);
  if (told === undefined) return null;
  return told.kind === "granted" ? 1 : 0;
}

/** The number of votes of one kind; 0 without an event. */
export function countOf(kind: string, event: { readonly votes: readonly LabVote[] } | undefined): number {
  return event?.votes.filter((vote) => vote.kind === kind).length ?? 0;
}

/** Whether two clients believed to hold a lock at the same time. @param resource any when left out */
export function hadTwoHolders(events: readonly LabEvent[], resource?: string): boolean {
  return judge(events).overlaps.some(({ first }) => resource === undefined || first.resource === resource);
}

/** Nodes whose last reading before a moment showed a state, whatever was done to them. */
export function nodesThatWere(
  state: EventOf<"node">["state"],
  atMs: number,
  events: readonly LabEvent[],
): readonly string[] {
  const states = new Map(
    of(events, "node").flatMap((event) => (event.atMs <= atMs ? [[event.node, event.state]] : [])),
  );
  return [...states].flatMap(([node, last]) => (last === state ? [node] : []));
}
