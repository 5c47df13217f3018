// Loaded into a measured process: prints its processor time and memory at each SIGUSR2, with the longest stall and the peak since the last one.

import { monitorEventLoopDelay } from "node:perf_hooks";

const SAMPLE_MS = 100;
const delay = monitorEventLoopDelay({ resolution: 20 });
let recentPeakRss = 0;

delay.enable();
setInterval(() => {
  recentPeakRss = Math.max(recentPeakRss, process.memoryUsage.rss());
}, SAMPLE_MS).unref();

process.on("SIGUSR2", () => {
  const { userCPUTime, systemCPUTime, maxRSS } = process.resourceUsage();
  const rss = process.memoryUsage.rss();
  const usage = {
    cpuSeconds: (userCPUTime + systemCPUTime) / 1e6,
    peakRssMb: maxRSS / 1024,
    rssMb: rss / 2 ** 20,
    recentPeakRssMb: Math.max(rss, recentPeakRss) / 2 ** 20,
    stallMs: delay.max / 1e6,
  };
  console.log(`usage ${JSON.stringify(usage)}`);
  delay.reset();
  recentPeakRss = 0;
});
