import type { Failures } from "../../common/failures";
import { listOverlaps } from "../../holds/overlaps/overlaps";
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

/**
 * Records overlaps as incidents. An *overlap* is a hold that began while the holder of an earlier one (`first`) could
 * still rely on the lock. It is found in the holds of one lock, or between clients with different lists of masters.
 *
 * @param overlapping the locks whose holds have changed in a way that may concern an overlap
 */
export function recordOverlaps(
  { store, patterns, rules, failures, incidents }: OverlapSources,
  overlapping: Iterable<string>,
  { now, epochOffsetMs }: Required<Pick<ViewContext, "now" | "epochOffsetMs">>,
): void {
  for (const overlap of store.takeMasterListOverlaps())
    failures.attempt("incidents", () => incidents?.note(overlap, now, epochOffsetMs));
  for (const resource of overlapping)
    failures.attempt("incidents", () => {
      // `has` keeps the pairs that already have an incident in the list, so that the incident can be corrected.
      for (const overlap of listOverlaps(store.holds.listStates(resource), incidents?.has)) {
        const { end, observedBy, releasedAt } = overlap.first;
        // An incident raises an alert, so the key must certainly be a lock. `observedBy` is the proof that confirmed
        // it. The proof `cycles` (the name was taken and deleted again and again) also fits some cache keys. It needs
        // the support of a configured pattern, or of a late release by the first holder (`releasedAt`), which only
        // locks have.
        if (observedBy === "cycles" && releasedAt === null && !patterns.confirms(resource)) continue;
        // An expiry is no incident if an admin's rule says that this lock is meant to expire.
        if (end !== "expired" || rules?.match(resource)?.intent !== "expire")
          incidents?.note(overlap, now, epochOffsetMs);
      }
    });
}
