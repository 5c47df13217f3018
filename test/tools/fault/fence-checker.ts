import type { ClaimRecord } from "@/lib/lab";
import type { FaultRecord } from "./history";

/** A lock that was won with a fence. It was on record after it was won. */
export type FencedGrant = Extract<ClaimRecord, { readonly kind: "granted" }> & { readonly fence: number };

/** Of I3. `first` was won before `second`, or at the same time. */
export type FenceViolation =
  /** Two locks of one resource have the same fence, so the resource cannot distinguish their holders. */
  | { readonly kind: "fence_duplicate"; readonly first: FencedGrant; readonly second: FencedGrant }
  /** `second` was requested after `first` was on record and has the lower fence: the resource would refuse the newer holder. */
  | { readonly kind: "fence_order"; readonly first: FencedGrant; readonly second: FencedGrant };

/**
 * The invariant I3: the fences of one resource are all different, and higher than those of every lock that was on record before
 * theirs was asked for. Of what was asked for at the same time any order is right.
 *
 * A quorum of nodes that lose their counters together is beyond the model ("fence degraded"): from then on only clocks keep fences
 * above those of before, and the workers' are wrong on purpose. So of two locks with such a guess between them only what a worker's
 * own memory ensures is demanded, that both were not won by the same worker. Before the guess, and behind it, all holds as ever.
 */
export function fenceViolations(records: readonly FaultRecord[]): readonly FenceViolation[] {
  const guessesMs = records.flatMap((record) => (record.kind === "guess" ? [record.atMs] : []));
  const mustDiffer = (first: FencedGrant, second: FencedGrant): boolean =>
    workerOf(first.id) === workerOf(second.id) ||
    !guessesMs.some((atMs) => first.askedMs <= atMs && atMs <= second.atMs);
  return grantsByResource(records).flatMap((grants) =>
    grants.flatMap((second, index) => {
      const violations = grants.slice(0, index).flatMap((first) => {
        const violation = violationOf(first, second);
        return violation !== null && mustDiffer(first, second) ? [violation] : [];
      });
      // One report for each lock is enough: the one with the highest earlier fence.
      return violations.sort((a, b) => b.first.fence - a.first.fence).slice(0, 1);
    }),
  );
}

/** Of each resource, in the order in which they were on record. */
function grantsByResource(records: readonly FaultRecord[]): readonly (readonly FencedGrant[])[] {
  const grants = records
    .filter((record): record is FencedGrant => record.kind === "granted" && record.fence !== undefined)
    .sort((a, b) => a.atMs - b.atMs);
  const resources = new Set(grants.map(({ resource }) => resource));
  return [...resources].map((resource) => grants.filter((grant) => grant.resource === resource));
}

/** @param first on record before `second` */
function violationOf(first: FencedGrant, second: FencedGrant): FenceViolation | null {
  if (first.fence === second.fence) return { kind: "fence_duplicate", first, second };
  const isOrdered = first.atMs < second.askedMs;
  return isOrdered && first.fence > second.fence ? { kind: "fence_order", first, second } : null;
}

/** Ids are `worker:client:number`. */
export function workerOf(id: string): string {
  return id.slice(0, id.indexOf(":"));
}
