import * as z from "zod";

/** Why locks may be missing from an answer, as `findGaps` decides it. Empty if none can be. */
export const gapsSchema = z.array(
  z.enum([
    // Some keys have not been read.
    "unread_keys",
    // Too few nodes are unreachable to hide a lock that is held on a quorum.
    "unreachable_minority",
    // The locks may be in another database, or outside the key patterns.
    "out_of_scope",
    // Some locks wait to be read or assessed.
    "pending_locks",
    "internal_error",
    // The Redis user may not check whether a node refuses writes.
    "unchecked_node",
    // Only a slow scan finds new families on a tracked node, or any new name on a polled one.
    "new_families",
    "new_names",
  ]),
);

export type ListGap = z.infer<typeof gapsSchema>[number];

/** Normal on a large server, so they are no warning. */
export const SLOW_SCAN_GAPS: readonly ListGap[] = ["new_families", "new_names"];

/** Whether an answer has a gap other than the ignored ones. An older console sends no `gaps`, which is no all-clear. */
export function mayLackLocks(
  { gaps }: { readonly gaps?: readonly ListGap[] },
  ignored: readonly ListGap[] = [],
): boolean {
  return gaps === undefined || gaps.some((gap) => !ignored.includes(gap));
}
