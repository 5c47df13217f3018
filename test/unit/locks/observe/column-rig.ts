import { maskIds } from "@/lib/contract";
import type { Clock } from "@/lib/engine/core";
import { Scheduler } from "@/lib/locks/common/scheduler";
import { Admission } from "@/lib/locks/observe/mirror/admission";
import { NodeColumn } from "@/lib/locks/observe/mirror/column";
import { KeyTable } from "@/lib/locks/observe/mirror/key-table";
import { LockNames } from "@/lib/locks/observe/mirror/lock-names";
import { Patterns } from "@/lib/locks/observe/mirror/patterns";
import { IDLE_CHECK_MS, Pace } from "@/lib/locks/observe/pace";
import type { Master } from "@/lib/masters";
import { KNOWN_LAYOUTS } from "@/lib/masters/layouts";

/** What the keys of one node are kept with, when nothing listens. */
export function columnSetup(master: Master, clock: Clock, pattern = "*", table = new KeyTable(1)) {
  const listener = { keyChanged: () => undefined, reachabilityChanged: () => undefined };
  const common = { layouts: KNOWN_LAYOUTS, patterns: new Patterns([pattern]), listener };
  const admission = new Admission({ ...common, table, masters: [master], listsEverything: true });
  const pace = new Pace(clock, IDLE_CHECK_MS, () => undefined);
  const lockNames = new LockNames({ ...common, clock, familyOf: maskIds, listLockFamilies: () => ["lock:*"] });
  return {
    ...common,
    lockNames,
    familyOf: maskIds,
    pace,
    master,
    clock,
    scheduler: new Scheduler(clock),
    table,
    admission,
    nodeIndex: 0,
  };
}

export function columnOver(...given: Parameters<typeof columnSetup>): NodeColumn {
  return new NodeColumn(columnSetup(...given));
}
