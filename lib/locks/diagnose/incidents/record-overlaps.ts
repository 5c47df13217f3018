import type { Failures } from "../../common/failures";
import { listOverlaps } from "../../holds/overlaps";
import type { ViewContext } from "../../observe/context";
import type { Patterns } from "../../observe/mirror/patterns";
import type { LockRules } from "../../recognize/rules";
import type { LockStore } from "../lock-store";
import type { IncidentLog } from "./incident-log";

interface OverlapSources {
  readonly store: LockStore;
  readonly patterns: Patterns;
  readonly rules: LockRules | undefined;
  readonly failures: Failures;
  /** Null if this process keeps no incidents. */
  readonly incidents: IncidentLog | null;
}

/** Turns the overlaps of holds into incidents. @param overlapping the locks whose holds have changed in a way that may concern an overlap */
export function recordOverlaps(
  { store, patterns, rules, failures, incidents }: OverlapSources,
  overlapping: Iterable<string>,
  { now, epochOffsetMs }: Required<Pick<ViewContext, "now" | "epochOffsetMs">>,
): void {
  for (const overlap of store.takeMasterListOverlaps())
    failures.attempt("incidents", () => incidents?.note(overlap, now, epochOffsetMs));
  for (const resource of overlapping)
    failures.attempt("incidents", () => {
      for (const overlap of listOverlaps(store.holds.listStates(resource), incidents?.has)) {
        const { end, observedBy, releasedAt } = overlap.first;
        // An incident raises an alert, which cycles alone do not justify. Only a lock is released late.
        if (observedBy === "cycles" && releasedAt === null && !patterns.confirms(resource)) continue;
        if (end !== "expired" || rules?.match(resource)?.intent !== "expire")
          incidents?.note(overlap, now, epochOffsetMs);
      }
    });
}
