// Finds two clients that each acquire a lock, and each delete the other's hold. One late release starts this pattern,
// and it can then go on without any further expiry.

import type { ReplayedHold, Step } from "../key-model";
import { areDifferentClients, type FindName, identifyClient } from "../same-holder";
import type { UncheckedDeletes } from "./unchecked-deletes";

/** A deletion that did not compare the token. */
interface Deletion {
  readonly at: number;
  readonly deleter: string;
  /** The connection that acquired the hold; undefined if the steps do not show it. */
  readonly acquirer: string | undefined;
}

/** Who sent the deletions that did not compare the token, relative to the holder. The first that applies counts. */
export type Deleter = "other_client" | "other_connection" | "holder_or_unknown";

export function findDeleter(steps: readonly Step[], findName: FindName): Deleter {
  const deletions = listDeletions(steps);
  if (deletions.some((each) => isByOtherClient(each, findName))) return "other_client";
  return deletions.some(({ deleter, acquirer = deleter }) => acquirer !== deleter)
    ? "other_connection"
    : "holder_or_unknown";
}

export function findMutualDeletes(steps: readonly Step[], findName: FindName): UncheckedDeletes | null {
  const toClient = (address: string | undefined): string => (address ? identifyClient(address, findName) : "");
  const deletions = listDeletions(steps);
  const byOthers = deletions.filter((each) => isByOtherClient(each, findName));
  // A pool behind several proxies seems to be several clients, which delete their own holds too, in no regular order.
  const hasOwnDeletion = byOthers.length < deletions.filter(({ acquirer }) => acquirer !== undefined).length;
  const hasThirdClient = new Set(deletions.map(({ deleter }) => toClient(deleter))).size > 2;
  if ((hasOwnDeletion || hasThirdClient) && !deletesOncePerAcquire(steps, toClient)) return null;
  const toPair = (deleter: string | undefined, acquirer?: string): string =>
    `${toClient(deleter)}\n${toClient(acquirer)}`;
  const pairs = new Set(deletions.map(({ deleter, acquirer }) => toPair(deleter, acquirer)));
  const acquirers = new Set(steps.filter(({ kind }) => kind === "acquired").map(({ use }) => toClient(use.address)));
  // Long holds leave no time to see both acquires, so the other deletion may be that of a hold from before the trace.
  const found = byOthers.filter(
    ({ deleter, acquirer }) =>
      pairs.has(toPair(acquirer, deleter)) || (pairs.has(toPair(acquirer)) && acquirers.has(toClient(deleter))),
  );
  if (found.length === 0) return null;
  return { kind: "unchecked_delete", count: found.length, moments: found.map(({ at }) => at), after: "mutual" };
}

function listDeletions(steps: readonly Step[]): Deletion[] {
  const acquirers = new Map<ReplayedHold, string>();
  return steps.flatMap(({ kind, use: { at, address }, hold, isChecked }) => {
    if (kind === "acquired") acquirers.set(hold, address);
    if (kind !== "deleted" || isChecked) return [];
    const acquirer = acquirers.get(hold);
    return acquirer === undefined && hold.from > 0 ? [] : { at, deleter: address, acquirer };
  });
}

function isByOtherClient({ deleter, acquirer }: Deletion, findName: FindName): boolean {
  return acquirer !== undefined && areDifferentClients(deleter, acquirer, findName);
}

/** Whether each client's acquires and deletions alternate. */
function deletesOncePerAcquire(steps: readonly Step[], toClient: (address: string) => string): boolean {
  const hasAcquired = new Map<string, boolean>();
  for (const { kind, use } of steps) {
    if (kind === "refused" || kind === "renewed") continue;
    const client = toClient(use.address);
    if (hasAcquired.get(client) === (kind === "acquired")) return false;
    hasAcquired.set(client, kind === "acquired");
  }
  return true;
}
