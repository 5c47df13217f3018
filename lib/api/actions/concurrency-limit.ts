import { AppError } from "@/lib/contract";
import type { ConsoleServices } from "./context";

type RunLimited = <Result>(console: ConsoleServices, work: () => Promise<Result>) => Promise<Result>;

/**
 * Refuses work beyond `max` with `too_many_requests`.
 * Counts per console, not per cluster: several clusters may be databases of one server.
 */
export function createConcurrencyLimit(max: number, pluralName: string): RunLimited {
  const running = new WeakMap<ConsoleServices, number>();
  return async (console, work) => {
    const others = running.get(console) ?? 0;
    if (others >= max)
      throw new AppError("too_many_requests", `${others} ${pluralName} are running. Try again in a few seconds.`);
    running.set(console, others + 1);
    try {
      return await work();
    } finally {
      running.set(console, (running.get(console) ?? 1) - 1);
    }
  };
}
