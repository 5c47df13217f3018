import type { RunningConsole } from "../console/console";
import { until } from "../until";

/** Loaded into a console, lets it print its heap. */
export const REPORT_HEAP = `--import=${new URL("memory-report.mjs", import.meta.url)}`;

/** @returns bytes on the heap of a console that was started with `REPORT_HEAP`, without what can be collected */
export async function heapOf(console: RunningConsole): Promise<number> {
  const reports = () => [...console.output().matchAll(/^heap (\d+)$/gm)].map(([, bytes]) => Number(bytes));
  const before = reports().length;
  console.process.kill("SIGUSR2");
  await until(() => reports().length > before, "the console to print its heap");
  return reports()[before] ?? 0;
}
