import { afterEach, expect, test } from "vitest";
import { settled } from "../../support/console/settled";
import { MirrorWorld } from "../../support/locks/mirror-world";
import { until } from "../../support/until";

let world: MirrorWorld;
afterEach(() => world.stop());

/** Keeps this process from doing anything, as collecting garbage or a busy machine does. */
function stall(ms: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
}

test("locks renewed while the console was kept from listening have not ended", async () => {
  world = await MirrorWorld.start();
  await world.inventory.start();
  await settled(world);
  await world.fill(500, "jobs:", 7000);
  await until(() => world.told === 500, "the locks to be told");
  const startedAt = performance.now();
  const renewals = world.servers.map(({ client }) => {
    const pipeline = client.pipeline();
    for (let index = 0; index < 500; index += 1) pipeline.pexpire(`jobs:${index}`, 60_000);
    return pipeline.exec();
  });
  await new Promise((resolve) => setImmediate(resolve));
  stall(Math.max(0, 7500 - (performance.now() - startedAt)));
  await Promise.all(renewals);
  await world.untilEqual("the renewals to be known");
  const kinds = new Set<string>();
  for (let index = 0; index < 500; index += 25) {
    for (const { kind } of (await world.inventory.lookup.detail(`jobs:${index}`)).timeline) kinds.add(kind);
  }
  expect([...kinds]).not.toContain("expired");
});
