import type { LabClaim, LabEvent } from "@/lib/contract";
import { type ClaimRecord, intervalsOf, type Overlap, overlaps } from "./intervals";

/** When clients relied on a lock, according to the record. */
export interface Judgement {
  readonly claims: readonly LabClaim[];
  readonly overlaps: readonly Overlap[];
}

/** Collects the claims of a record and finds two that overlap, with the checker of the fault tests. */
export function judge(events: readonly LabEvent[]): Judgement {
  const clients = new Map(events.flatMap((event) => (event.kind === "granted" ? [[event.id, event.client]] : [])));
  const intervals = intervalsOf(events.flatMap((event) => [...claimRecordsOf(event), ...endsByDeath(event, clients)]));
  const claims = intervals.map((interval) => ({ ...interval, client: clients.get(interval.id) ?? "" }));
  return { claims, overlaps: overlaps(intervals) };
}

function claimRecordsOf(event: LabEvent): readonly ClaimRecord[] {
  if (event.kind === "extended") return event.outcome === "extended" ? [event] : [];
  return event.kind === "granted" || event.kind === "ending" || event.kind === "lost" ? [event] : [];
}

/** A client that was killed holds nothing any more, even if its keys still exist. @param clients by grant */
function endsByDeath(event: LabEvent, clients: ReadonlyMap<string, string>): readonly ClaimRecord[] {
  if (event.kind !== "fault" || event.act !== "kill") return [];
  return [...clients].flatMap(([id, client]) =>
    event.target === `client ${client}` ? [{ kind: "ending" as const, id, atMs: event.atMs }] : [],
  );
}
