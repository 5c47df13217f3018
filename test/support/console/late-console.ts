import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll } from "vitest";
import type { DoubleHolder } from "@/lib/contract";
import { buildServerShim } from "@/lib/embedded";
import { SeededRandom } from "@/lib/engine/testing";
import { getCluster } from "@/lib/server";
import { until } from "../until";
import { type ApiConsole, apiConsole, FINGERPRINT, TOKEN } from "./api-console";

/** Far more than a slow machine needs: what is waited for here comes, sooner or later. */
export const PATIENCE_MS = 600_000;
/** Longer than a test. */
const TTL_MS = 2 * PATIENCE_MS;
const ALL = ["a", "b", "c"];

/** A console over three real servers that reads its answers late, again and again, as on a busy machine. */
export interface LateConsole extends ApiConsole {
  /** Null where there is no C compiler. */
  stepClocks: ((ms: number) => void) | null;
  /** Waits for something while the console runs only now and then. */
  lateUntil(condition: () => boolean | Promise<boolean>, what: string): Promise<void>;
  /**
   * Lets a second client in while the first one may still act, until the console reports it. In doubt it reports nothing, so this may take
   * several times; each time the first one is known for longer.
   */
  untilFound(name: string, inflict: (attempt: number) => Promise<unknown>): Promise<DoubleHolder>;
}

/** Sets it up for the tests of one file. */
export async function lateConsole(): Promise<LateConsole> {
  const folder = mkdtempSync(join(tmpdir(), "redlock-late-"));
  afterAll(() => rmSync(folder, { recursive: true, force: true }));
  const build = await buildServerShim(folder);
  const shim = build.kind === "built" ? build.forServer("clocks") : null;
  const console = apiConsole(ALL.length, shim?.env);
  const takeEverywhere = (resource: string, token: string) =>
    console.everywhere((client) => client.set(resource, token, "PX", TTL_MS, "NX"));

  async function untilFound(name: string, inflict: (attempt: number) => Promise<unknown>): Promise<DoubleHolder> {
    const { incidents } = await getCluster();
    for (let attempt = 1; ; attempt += 1) {
      const resource = `${name}:${attempt}`;
      const isHeld = async () => (await console.detail(resource)).holder?.fingerprint === FINGERPRINT;
      await takeEverywhere(resource, TOKEN);
      await lateUntil(isHeld, "the first holder");
      await lateFor(3000 * attempt);
      await inflict(attempt);
      await takeEverywhere(resource, "f".repeat(40));
      const find = () => incidents.list().find(({ lock }) => lock.resource.startsWith(name));
      const startedAt = performance.now();
      await lateUntil(() => find() !== undefined || performance.now() - startedAt > 15_000, "the incident");
      const found = find();
      if (found !== undefined) return found;
    }
  }

  return { ...console, stepClocks: shim === null ? null : (ms) => shim.stepClock(ms), lateUntil, untilFound };
}

async function lateUntil(condition: () => boolean | Promise<boolean>, what: string): Promise<void> {
  const random = new SeededRandom(1);
  const turns = setInterval(() => beLate(200 + 800 * random.fraction()), 400);
  await until(condition, what, PATIENCE_MS).finally(() => clearInterval(turns));
}

async function lateFor(ms: number): Promise<void> {
  const startedAt = performance.now();
  await lateUntil(() => performance.now() - startedAt > ms, "time to pass");
}

/** Keeps this process, and so the console, from reading anything. */
function beLate(ms: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
}
