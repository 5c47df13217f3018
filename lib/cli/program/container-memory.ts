// A command that `docker exec` or `kubectl exec` starts shares the console's memory limit. When the container reaches
// that limit, the kernel kills its largest process, which is usually the console. So the command must end first.

import { readFileSync } from "node:fs";
import { isInImage } from "@/lib/config";
import { EXIT } from "../command";

const MB = 2 ** 20;
const CHECK_INTERVAL_MS = 20;
/** What must stay free: a fixed part, and a share of the command's size, since its largest steps grow with it. */
const RESERVE_BYTES = 16 * MB;
const RESERVE_SHARE = 0.25;

/** The container's own files in cgroup v2 and v1, and the lines of `memory.stat` that count freeable caches. */
const CGROUPS = [
  {
    folder: "/sys/fs/cgroup",
    limit: "memory.max",
    usage: "memory.current",
    cache: /^(?:(?:in)?active_file|slab_reclaimable) (\d+)/gm,
  },
  {
    folder: "/sys/fs/cgroup/memory",
    limit: "memory.limit_in_bytes",
    usage: "memory.usage_in_bytes",
    cache: /^total_(?:in)?active_file (\d+)/gm,
  },
];

/** Ends this process with an error before it fills the memory of the console's container. */
export function guardContainerMemory(): void {
  // Process 1 has its container to itself.
  if (!isInImage() || process.pid === 1) return;
  const check = (): void => {
    if (readFreeBytes() >= RESERVE_BYTES + RESERVE_SHARE * process.memoryUsage.rss()) return;
    console.error(
      "Stopped, because this container is almost out of memory, and a console in it could be killed. " +
        "Ask the console with --url, preferably from outside the container, or raise the container's memory limit. " +
        "If this command had begun to change locks, check them with show.",
    );
    // An orderly end would let the running step allocate more.
    process.exit(EXIT.unknown);
  };
  check();
  setInterval(check, CHECK_INTERVAL_MS).unref();
}

/**
 * Infinite if the container has no known limit. `process.availableMemory` would count the file cache as used, although
 * the kernel frees it before it kills a process.
 */
function readFreeBytes(): number {
  for (const { folder, limit, usage, cache } of CGROUPS) {
    const read = (name: string): string => readFileSync(`${folder}/${name}`, "utf8");
    try {
      const cached = Array.from(read("memory.stat").matchAll(cache)).reduce((sum, [, bytes]) => sum + Number(bytes), 0);
      const free = Number(read(limit)) - Number(read(usage)) + cached;
      // Without a limit, `memory.max` is "max".
      if (!Number.isNaN(free)) return free;
    } catch {
      // The system has the other version of cgroups, or none.
    }
  }
  return Number.POSITIVE_INFINITY;
}
