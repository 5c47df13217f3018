import { sleep } from "../../bench/support/bench";
import type { RunningConsole } from "../console/console";
import { until } from "../until";

/** Loaded into a console, lets it print its heap. */
export const REPORT_HEAP = `--import=${new URL("memory-report.mjs", import.meta.url)}`;

const PAUSE_MS = 1000;
/** The heap has settled when this many samples in a row are within `TOLERANCE_MB` of each other. */
const STEADY_SAMPLES = 6;
const TOLERANCE_MB = 0.5;
const SAMPLES_MAX = 60;

/** Megabytes of reachable data, without compiled code, on the heap of a console that was started with `REPORT_HEAP`. */
export async function sampleHeapMb(console: RunningConsole): Promise<number> {
  const reports = () => [...console.output().matchAll(/^heap (\d+)$/gm)].map(([, bytes]) => Number(bytes));
  const before = reports().length;
  console.process.kill("SIGUSR2");
  await until(() => reports().length > before, "the console to print its heap");
  return (reports()[before] ?? 0) / 2 ** 20;
}

/** The heap after the work in flight has drained. It is the lowest sample, since such work only adds to it. */
export async function measureIdleHeapMb(console: RunningConsole): Promise<number> {
  const samples: number[] = [];
  while (samples.length < SAMPLES_MAX) {
    await sleep(PAUSE_MS);
    samples.push(await sampleHeapMb(console));
    const last = samples.slice(-STEADY_SAMPLES);
    if (last.length === STEADY_SAMPLES && Math.max(...last) - Math.min(...last) < TOLERANCE_MB) break;
  }
  return Math.min(...samples);
}
