import { sleep } from "../tools/bench/support/bench";

const PAUSE_MS = 20;

/** Calls `work` so many times a second, several at once when it fell behind. @returns the number of calls */
export async function paced(
  { perSecond, forMs }: { readonly perSecond: number; readonly forMs: number },
  work: (index: number) => Promise<unknown>,
): Promise<number> {
  const startedAt = performance.now();
  let calls = 0;
  for (let elapsed = 0; elapsed < forMs; elapsed = performance.now() - startedAt) {
    const due = Math.floor((elapsed / 1000) * perSecond);
    const first = calls;
    calls = due;
    await Promise.all(Array.from({ length: due - first }, (_, index) => work(first + index)));
    await sleep(PAUSE_MS);
  }
  return calls;
}
