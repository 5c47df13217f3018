import { randomUUID } from "node:crypto";
import { expect, onTestFinished, test } from "vitest";
import { MirrorWorld } from "../../support/locks/mirror-world";
import { until } from "../../support/until";

const FILL = "for key = 1, 150000 do redis.call('SET', 'cache:' .. key, '{}') end";

test("on a large, busy server, a known family is followed without any scan", async () => {
  const world = await MirrorWorld.start({ nodes: 1, isShared: true, listsEverything: false });
  onTestFinished(() => world.stop());
  const { inventory, masters } = world;
  const { client } = world.server(0);
  await client.eval(FILL, 0);
  await client.set("shop:lock:export:7", randomUUID(), "PX", 600_000);
  await masters[0]?.probe();
  await inventory.start();
  await until(() => inventory.progress.scan().complete === 1, "the first scan", 60_000);
  const writes = Array.from({ length: 2000 }, (_, index) => [`cache:${index}`, "{}"]).flat();
  await until(
    async () => {
      await client.mset(...writes);
      return inventory.record.isPartial("other:*") && !inventory.record.isPartial("shop:lock:export:*");
    },
    "tracking to be narrowed",
    60_000,
  );

  for (const master of masters) master.scan = () => new Promise(() => undefined);
  await client.del("shop:lock:export:7");
  await client.set("shop:lock:export:8", randomUUID(), "PX", 600_000);
  await expect.poll(async () => (await world.locks()).map(({ resource }) => resource)).toEqual(["shop:lock:export:8"]);
  expect((await inventory.lookup.listHolds("shop:lock:export:7")).holds).toMatchObject([{ end: "released" }]);
  expect(world.modes()).toEqual(["tracking"]);
});
