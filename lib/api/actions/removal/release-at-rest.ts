// Deletes a reentrant lock whose count rises and falls, at its lowest count. Above that, its thread is certainly
// inside the locked code. At the lowest count it may be too, if the calls are nested.

import { setTimeout as sleep } from "node:timers/promises";
import { AppError } from "@/lib/contract";
import type { KeyReading } from "@/lib/masters";
import type { ReleaseRecipe } from "@/lib/masters/layouts";
import type { ActionContext } from "../context";
import type { ApplyAnswer, Guard } from "./change-nodes";
import { readNode } from "./read-nodes";
import type { TargetNode } from "./read-target";
import type { VerifiedTarget } from "./verify-target";

const WAIT_MS_MAX = 8000;
const CHECK_EVERY_MS = 5;

const IN_USE = `The lock's thread was working under it throughout the last ${WAIT_MS_MAX / 1000}s. Nothing was changed. Check whether it makes progress. To delete it all the same, confirm again without this wait (atOnce: true, or --at-once).`;

/** @throws AppError lock_changed if the count on a single server does not come to rest in time */
export async function releaseAtRest(
  context: ActionContext,
  lock: VerifiedTarget,
  node: TargetNode,
  guard: Guard,
): Promise<ApplyAnswer> {
  const { master, recipe } = node;
  const findCount = () => context.cluster.inventory.keys.findCyclingCount(master.id, lock.resource);
  for (const deadline = performance.now() + WAIT_MS_MAX; performance.now() < deadline; await sleep(CHECK_EVERY_MS)) {
    const before = findCount();
    // The hold has ended, or the trace has.
    if (before === null) return { kind: "changed" };
    if (!before.isAtRest) continue;
    const { key } = await readNode(context, master, lock.resource);
    if (key === null) return { kind: "changed" };
    const { keys } = context.cluster.inventory;
    if (!(await lock.check.mayStillChange(node, true))) return { kind: "changed" };
    // Once the trace has passed the reading, an unchanged count is the one that was read.
    if (!(await keys.catchUpOnTrace(master.id, lock.resource)) || findCount()?.changedAt !== before.changedAt) continue;
    const answer = await master.releaseLock(
      { ...expectCount(recipe, key), expiresAt: guard.expiresAt },
      guard.isUntouched,
    );
    if (answer.kind !== "changed") return answer;
  }
  // Other nodes may have deleted their keys meanwhile, which the answer and the audit log must show.
  if (lock.counted.length > 1) return { kind: "in_use" };
  throw new AppError("lock_changed", IN_USE, { details: { doubt: "working" } });
}

function expectCount(recipe: ReleaseRecipe, { elements }: KeyReading): ReleaseRecipe {
  const words = elements?.words ?? [];
  const expects = recipe.expects.map((each) =>
    each.kind === "element" ? { ...each, value: words[words.indexOf(each.element) + 1] } : each,
  );
  return { ...recipe, expects };
}
