// Holds a lock with no option set. A message blocks its event loop for that many milliseconds. When its channel closes,
// it quits its client.

import { setTimeout as pauseMs } from "node:timers/promises";
import { Redlock } from "@/lib/engine/package";

/** Enough for the holder's next checks. */
const OBSERVE_MS = 3000;

const [resource = "", ttl, ...urls] = process.argv.slice(2);
const redlock = new Redlock(urls);
const { signal } = await redlock.acquire([resource], Number(ttl));

process.on("message", async (blockMs) => {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, Number(blockMs));
  await pauseMs(OBSERVE_MS);
  process.send?.(signal.aborted ? "lost" : "held");
});
process.on("disconnect", () => void redlock.quit());
process.send?.("acquired");
