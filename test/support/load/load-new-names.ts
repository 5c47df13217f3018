import { randomUUID } from "node:crypto";
import type { Redis } from "ioredis";
import { sleep } from "../../tools/bench/support/bench";
import type { RunningConsole } from "../console/console";
import { paced } from "../paced";
import { StreamPage } from "./load-pages";

const HOLDS_PER_SECOND = 40;
const HOLD_MS = 1500;
const TTL_MS = 30_000;
const REMOVE_EVERY_MS = 5000;
const VISIT_MS = 15_000;
const RELEASE = "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end return 0";
/** Each page with the query of its event stream. */
const PAGES = {
  "/": "limit=0&figures=slow&with=causes",
  "/locks": "limit=50&with=causes,review",
  "/insights": "limit=0&figures=slow&with=alerts,causes,families",
};

/**
 * Holds locks whose names never repeat, while three pages are opened and closed and an operator force-expires locks.
 *
 * @returns the number of locks that the operator removed
 */
export async function applyNewNames(
  console: RunningConsole,
  masters: readonly Redis[],
  forMs: number,
): Promise<number> {
  const endsAt = performance.now() + forMs;
  const acquire = async (family: string) => {
    const [name, token] = [`lock:${family}:${randomUUID()}`, randomUUID()];
    await Promise.all(masters.map((master) => master.set(name, token, "PX", TTL_MS, "NX")));
    return { name, token };
  };
  const holding = new Set<Promise<void>>();
  const hold = async (): Promise<void> => {
    const { name, token } = await acquire("order");
    await sleep(HOLD_MS);
    await Promise.all(masters.map((master) => master.eval(RELEASE, 1, name, token)));
  };
  const holdAll = async (): Promise<void> => {
    await paced({ perSecond: HOLDS_PER_SECOND, forMs }, async () => {
      const held: Promise<void> = hold().then(() => void holding.delete(held));
      holding.add(held);
    });
    await Promise.all(holding);
  };
  const visit = async ([path, query]: [string, string]): Promise<void> => {
    while (performance.now() < endsAt) {
      await (await fetch(console.url + path)).text();
      const page = new StreamPage(console, query);
      await sleep(VISIT_MS);
      await page.close();
    }
  };
  let removed = 0;
  const remove = async (): Promise<void> => {
    while (performance.now() < endsAt) {
      const id = encodeURIComponent((await acquire("report")).name);
      await sleep(REMOVE_EVERY_MS);
      const { holder } = await console.lock(id);
      const body = { fingerprint: holder?.fingerprint, expiry: "any", reason: "the worker is gone" };
      if ((await console.send("POST", `/api/v1/locks/${id}/force-expire`, body)).status === 200) removed += 1;
    }
  };
  await Promise.all([holdAll(), remove(), ...Object.entries(PAGES).map(visit)]);
  return removed;
}
