import { randomBytes } from "node:crypto";
import { expect, test } from "vitest";
import { apiConsole, PATIENT_MS } from "../../support/console/api-console";
import { settled } from "../../support/console/settled";

const { everywhere, list } = apiConsole(3, {}, PATIENT_MS);

async function take(names: readonly string[], ttlMs: number): Promise<void> {
  const locks = names.map((name) => [name, randomBytes(20).toString("hex")] as const);
  await everywhere(async (client) => {
    for (const [name, token] of locks) await client.set(name, token, "PX", ttlMs);
  });
}

const names = (prefix: string, count: number) => Array.from({ length: count }, (_, index) => `${prefix}${index}`);

test("long locks that are all long, the first of a name, and a new kind raise nothing", async () => {
  await take(names("batch:", 8), 7_200_000);
  await take(["invoice:1", "nightly", "cache:warm:7"], 3_600_000);
  await settled();
  expect((await list()).total).toBe(11);
  expect((await list()).problems).toBe(0);
});
