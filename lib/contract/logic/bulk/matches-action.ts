// The requests of an action on all matches. The pages and the CLI supply only the transport.

import { mayLackLocks } from "../../schemas/cluster/gaps";
import type { LockList, LockState } from "../../schemas/locks/answers";
import type { LocksQuery } from "../../schemas/locks/inputs";
import { compareLocks } from "../locks/lock-order";
import type { LockStatusKind } from "../locks/lock-status";
import { createOtherCaseTest } from "../search/search-words";
import { readLockPages } from "./lock-pages";
import { type ItemResult, MATCHES_MAX, type MatchesPlan, type MatchesPreview, type Target } from "./matches";

/** The API requires a reason. A dry run is not recorded. */
export const DRY_RUN = { reason: "dry run", dryRun: true };

/** Calls a bulk action. @returns the results in the order of the items; fewer if it was stopped */
export type SendBulk<Result> = (
  items: readonly (Pick<Target, "id" | "resource" | "fingerprint"> & Partial<Target>)[],
  options: {
    readonly reason: string;
    readonly dryRun: boolean;
    readonly statuses: LockStatusKind[] | "any";
    readonly skipConnected?: boolean;
    readonly includeClosed?: boolean;
  },
) => Promise<readonly Result[]>;

interface Transport<Result> {
  /** Calls `GET /locks`. */
  readonly list: (query: Readonly<Record<string, string | number | undefined>>) => Promise<LockList>;
  readonly send: SendBulk<Result>;
  readonly signal: AbortSignal;
}

const compareByAttention = compareLocks("attention");

/** Each console first saw a lock at another time, and all of them must choose the same `MATCHES_MAX` locks. */
function compareWithoutAge(a: LockState, b: LockState): number {
  return compareByAttention({ ...a, firstSeenAt: null }, { ...b, firstSeenAt: null });
}

/** Fixes the holds that match now, those with issues first. */
export async function previewMatches<Result extends ItemResult>(
  { q, exclude, family }: Partial<Pick<LocksQuery, "q" | "exclude" | "family">>,
  { list, send, signal }: Transport<Result>,
): Promise<MatchesPreview<Result>> {
  // `family` alone is widened to the whole family: `tenant:7:job:*` lists the jobs of every tenant.
  const query = { q, exclude, family, pattern: family };
  const readMatches = (more?: { readonly count: "excluded" }): Promise<LockList> =>
    readLockPages((range) => list({ ...query, ...range, ...more }), "attention", MATCHES_MAX, compareWithoutAge);
  const found = await readMatches({ count: "excluded" });
  // A released lock stays in the list for a moment.
  const listed = found.locks.filter(({ verdict }) => verdict !== "free");
  const isOtherCase = createOtherCaseTest(q ?? "");
  const matches = listed.filter(({ resource }) => !isOtherCase(resource));
  const items = matches.flatMap(({ id, resource, holder }) =>
    holder === null ? [] : { id, resource, fingerprint: holder.fingerprint },
  );
  const results = await send(items, { ...DRY_RUN, statuses: "any" });
  signal.throwIfAborted();
  const rechecked = await readMatches();
  return {
    matches,
    dryRuns: new Map(results.map((result, index) => [items[index]?.resource ?? "", result])),
    rechecked: rechecked.locks.filter(({ resource }) => !isOtherCase(resource)),
    excluded: found.excluded ?? [],
    otherCase: listed.length - matches.length,
    beyondLimit: found.total - found.locks.length,
    isScanComplete: !mayLackLocks(found.scan) && !mayLackLocks(rechecked.scan),
  };
}

/** Changes the holds of a confirmed plan. The API skips each one that has ended, or whose status or connection is no longer included. */
export function applyPlan<Result>(
  { targets, included, closed, connected }: MatchesPlan,
  reason: string,
  send: SendBulk<Result>,
): Promise<readonly Result[]> {
  const holders = { skipConnected: !connected.isIncluded, includeClosed: closed.isIncluded };
  return send(targets, { reason, dryRun: false, statuses: [...included], ...holders });
}
