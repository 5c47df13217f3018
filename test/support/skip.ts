import type { TestContext } from "vitest";

/** Skips a test for something that the set-up cannot provide, such as a C compiler or root. Any other skip fails the run. */
export function skipOnThisMachine({ task, skip }: Pick<TestContext, "task" | "skip">, reason: string): never {
  Object.assign(task.meta, { lacks: reason });
  return skip(reason);
}

/** For the faults of clocks and disks. Where their library could be built, a failure to do so is a fault. */
export function skipWithoutShim(context: TestContext, reason: string): never {
  if (process.platform === "linux" && !reason.includes("no C compiler")) throw new Error(reason);
  return skipOnThisMachine(context, reason);
}
