import { spawn } from "node:child_process";
import { availableParallelism, cpus, setPriority } from "node:os";

/** Lower than that of other processes, so that a test that runs at the same time gets most of a core. */
const PRIORITY = 5;

/**
 * Keeps every core busy.
 *
 * @param forMs each process ends by itself then, also when the test was killed
 * @param priority of these processes, as for `nice`
 * @returns ends them and says which share of the processor time was used, 0 to 1
 */
export function occupyCores(forMs: number, priority = PRIORITY): () => number {
  const before = processorTimes();
  const program = `const end = Date.now() + ${forMs}; while (Date.now() < end);`;
  const children = Array.from({ length: availableParallelism() }, () => {
    const child = spawn(process.execPath, ["-e", program], { stdio: "ignore" });
    if (child.pid !== undefined) setPriority(child.pid, priority);
    return child;
  });
  return () => {
    for (const child of children) child.kill();
    const { idle, total } = processorTimes();
    return 1 - (idle - before.idle) / (total - before.total);
  };
}

function processorTimes() {
  let [idle, total] = [0, 0];
  for (const { times } of cpus()) {
    idle += times.idle;
    total += times.user + times.nice + times.sys + times.irq + times.idle;
  }
  return { idle, total };
}
