import { type IssueList, maySeeKey, type Reader } from "@/lib/contract";
import type { LockStore } from "../diagnose/lock-store";
import { toWarning } from "../diagnose/waits/trace-harms";
import type { KnownNames } from "./known-names";

const WARNINGS_MAX = 50;

/** The warnings of all locks, listed or not; undefined if there is none. */
export function listTraceWarnings(
  store: LockStore,
  names: KnownNames,
  reader: Reader,
  now: number,
): IssueList["traceWarnings"] {
  const warnings = store.harms.list().flatMap((harm) => {
    const { resource, nameHash } = harm;
    const warning = toWarning(harm, now, maySeeKey(reader, resource));
    if (warning === null || names.isMarkedAsData(resource)) return [];
    // An admin can trace any name, so one that this console never saw held counts as data.
    const wasHeld = store.holds.list(resource).length > 0;
    const maySee = wasHeld ? names.createAuditFilter(reader) : names.createKeyFilter(reader, "data");
    return { ...warning, resource: nameHash === undefined && maySee(resource) ? resource : null };
  });
  return warnings.length === 0 ? undefined : warnings.slice(0, WARNINGS_MAX);
}
