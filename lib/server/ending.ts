import { releaseOwnLock } from "@/lib/api/actions";
import type { Lab } from "@/lib/lab";
import type { Runtime } from "./compose";
import type { Requests } from "./requests";
import { log } from "./telemetry/log";
import type { Tracing } from "./telemetry/tracing";

/** Time for requests to end, milliseconds: an action on nodes that hang takes a few of their time limits. */
const REQUESTS_MS_MAX = 3000;

/** Time for the console's own clients to release their locks, milliseconds. The others expire. */
const RELEASE_MS_MAX = 1500;
const CLOSE_MS_MAX = 1000;
/** Closing the database waits for pending writes. */
const DATABASE_CLOSE_MS_MAX = 2000;

interface ConsoleParts {
  readonly requests: Requests;
  readonly lab: Lab;
  readonly tracing: Tracing;
  readonly runtimes: readonly Runtime[];
}

/**
 * Ends the console in bounded time: requests first, so that every outcome is on record; then streams, since the server waits for them; then
 * clients that hold locks; then connections, the record and the embedded servers.
 */
export async function endInOrder({ requests, lab, runtimes, tracing }: ConsoleParts): Promise<void> {
  await within(REQUESTS_MS_MAX, [requests.stop()]);
  requests.end();
  for (const { inventory } of runtimes) inventory.stop();
  const releases = runtimes.flatMap((runtime) =>
    runtime.holdings
      .takeKeptAlive()
      .map((lock) => releaseOwnLock({ ...runtime, actor: "console" }, lock, "Console shutdown")),
  );
  await within(RELEASE_MS_MAX, [
    lab.close(),
    ...releases,
    ...runtimes.flatMap(({ alerts, stopMeasuring, demonstration }) => [
      alerts.stop(),
      stopMeasuring(),
      demonstration?.stop(),
    ]),
  ]);
  // A slow release still has to write its outcome, so the database closes last.
  await within(CLOSE_MS_MAX, [
    ...releases,
    ...runtimes.flatMap(({ masters }) => masters.map((master) => master.close())),
  ]);
  await within(DATABASE_CLOSE_MS_MAX, [tracing.stop(), ...runtimes.map(({ audit }) => audit.close())]);
  for (const { embedded } of runtimes) await embedded?.stop();
}

/** Waits for all steps, `limitMs` at most. A failure is logged. */
function within(limitMs: number, steps: readonly (Promise<unknown> | undefined)[]): Promise<void> {
  return new Promise((resolve) => {
    const timer = setTimeout(resolve, limitMs);
    void Promise.allSettled(steps).then((results) => {
      clearTimeout(timer);
      for (const result of results) {
        if (result.status === "rejected") log("warn", "A part did not end in order.", {}, result.reason);
      }
      resolve();
    });
  });
}

/** Makes `act` run at the first call only; later calls wait for the same result. */
export function once(act: () => Promise<void>): () => Promise<void> {
  let running: Promise<void> | null = null;
  return () => {
    running ??= act();
    return running;
  };
}
