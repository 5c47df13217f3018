// Many locks and many listeners on the mirror of the nodes.

import { afterEach, expect, test } from "vitest";
import { settled } from "../../support/console/settled";
import { commandCounts, MirrorWorld } from "../../support/locks/mirror-world";
import { until } from "../../support/until";

let world: MirrorWorld;
afterEach(() => world.stop());

test("a burst of more keys than can wait ends in one reading of everything", async () => {
  world = await MirrorWorld.start({ nodes: 1 });
  await world.inventory.start();
  await settled(world);
  await world.fill(21_000);
  await until(() => world.told === 21_000 && world.inventory.progress.scan().complete === 1, "all to be told", 100_000);
  await world.untilEqual("21,000 new locks to be told");
});

test("fifty listeners cost the nodes what one does", async () => {
  world = await MirrorWorld.start({ nodes: 2 });
  await world.fill(200);
  await world.inventory.start();
  await settled(world);
  const asked = async () => {
    const { client } = world.server(0);
    await client.config("RESETSTAT");
    const beganAt = performance.now();
    for (let round = 0; round < 40; round += 1) {
      await world.lock(`orders:${round % 10}`);
      const startedAt = performance.now();
      await until(() => performance.now() - startedAt > 50, "a moment to pass");
    }
    const counts = await commandCounts(client);
    const commands = (counts.get("evalsha") ?? 0) + (counts.get("ping") ?? 0) + (counts.get("scan") ?? 0);
    return commands / (performance.now() - beganAt);
  };
  world.listen();
  const one = await asked();
  for (let listener = 1; listener < 50; listener += 1) world.listen();
  const fifty = await asked();
  expect(fifty).toBeLessThan(one * 1.3);
});
