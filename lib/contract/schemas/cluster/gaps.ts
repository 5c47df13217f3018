import * as z from "zod";

/** Decided by `findGaps`. */
export const gapsSchema = z
  .array(
    z
      .enum([
        "unread_keys",
        "unreachable_minority",
        "out_of_scope",
        "pending_locks",
        "internal_error",
        "unchecked_node",
        "new_families",
        "new_names",
      ])
      .meta({ title: "ListGap" }),
  )
  .describe(
    "Why locks may be missing from the response; empty if none can be.\n" +
      "- `unread_keys`: some keys have not been read\n" +
      "- `unreachable_minority`: nodes are unreachable, but too few to hide a lock that is held on a quorum\n" +
      "- `out_of_scope`: the locks may be in another database, or outside the key patterns\n" +
      "- `pending_locks`: some locks wait to be read or assessed\n" +
      "- `internal_error`: a part of the console is failing\n" +
      "- `unchecked_node`: the Redis user may not check whether a node refuses writes\n" +
      "- `new_families`: only a slow scan finds new families on a tracked node\n" +
      "- `new_names`: only a slow scan finds new names on a polled node",
  );

export type ListGap = z.infer<typeof gapsSchema>[number];

/** Normal on a large server, so they are no warning. */
export const SLOW_SCAN_GAPS: readonly ListGap[] = ["new_families", "new_names"];

/** Whether an answer has a gap other than the ignored ones. */
export function mayLackLocks(
  { gaps }: { readonly gaps: readonly ListGap[] },
  ignored: readonly ListGap[] = [],
): boolean {
  return gaps.some((gap) => !ignored.includes(gap));
}
