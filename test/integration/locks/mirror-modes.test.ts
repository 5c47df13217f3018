// Where a node does not tell its changes, the mirror asks at intervals and says why.

import { afterEach, describe, expect, test } from "vitest";
import { settled } from "../../support/console/settled";
import { commandCounts, MirrorWorld, type MirrorWorldOptions } from "../../support/locks/mirror-world";
import { Link } from "../../support/servers/link";
import { until } from "../../support/until";

let world: MirrorWorld;
const proxies: Link[] = [];
afterEach(async () => {
  await world.stop();
  for (const proxy of proxies.splice(0)) proxy.close();
});

async function started(options: MirrorWorldOptions = {}): Promise<MirrorWorld> {
  world = await MirrorWorld.start(options);
  return world;
}

describe("a user without permission for CLIENT TRACKING", () => {
  test("makes the mirror ask at intervals, with the reason and the next step", async () => {
    const words = ["on", ">secret", "~*", "&*", "+@all", "-client|tracking"];
    await started({
      nodes: 2,
      async urls(servers) {
        await Promise.all(servers.map(({ client }) => client.call("ACL", "SETUSER", "watcher", ...words)));
        return servers.map(({ port }) => `redis://watcher:secret@127.0.0.1:${port}`);
      },
    });
    await world.lock("orders:1");
    await world.inventory.start();
    world.inventory.subscribe(() => undefined);
    await until(() => world.inventory.progress.scan().complete === 2, "the nodes to be read");
    await until(
      () => world.inventory.progress.scan().nodes.every(({ modeReason }) => modeReason !== "connecting"),
      "the refusals",
    );
    const { nodes } = world.inventory.progress.scan();
    expect(nodes.map(({ mode }) => mode)).toEqual(["polling", "polling"]);
    expect(nodes[0]?.modeReason).toMatch(/^CLIENT TRACKING is refused: NOPERM .*Grant \+hello/);
    await world.lock("orders:2");
    await world.untilEqual("the lock to be seen all the same");
    expect(world.modes()).toEqual(["polling", "polling"]);
  });
});

test("patterns with a beginning of their own are followed by it, and other keys cost nothing", async () => {
  await started({ patterns: ["orders:*", "jobs:[ab]?", "orders:eu:*"], nodes: 2 });
  await world.inventory.start();
  await settled(world);
  await world.lock("orders:eu:1");
  await world.lock("jobs:a1");
  await world.lock("jobs:c1");
  await until(async () => (await world.locks()).length === 2, "the two locks");
  expect((await world.locks()).map(({ resource }) => resource)).toEqual(["jobs:a1", "orders:eu:1"]);
  const { client } = world.server(0);
  await client.config("RESETSTAT");
  await Promise.all(Array.from({ length: 200 }, (_, index) => client.set(`session:${index}`, "x")));
  await world.lock("orders:2");
  await until(async () => (await world.verdict("orders:2")) === "held", "the lock after them");
  expect((await commandCounts(client)).get("evalsha")).toBeLessThan(10);
});

test("databases that were exchanged are read again", async () => {
  await started({ nodes: 1 });
  const { client } = world.server(0);
  await world.lock("orders:1");
  await world.inventory.start();
  await settled(world);
  const startedAt = performance.now();
  await until(() => performance.now() - startedAt > 1500, "the count of exchanges to be known");
  await client.swapdb(0, 1);
  await world.untilEqual("the other database to be seen");
  expect(await world.locks()).toEqual([]);
});

test("a change that was not told of is found by the slow reading, and the node is not believed to tell any more", async () => {
  await started({
    nodes: 1,
    verifyEveryMs: 1200,
    async urls([server]) {
      const proxy = await Link.start(server?.port ?? 0);
      proxies.push(proxy);
      return [proxy.url];
    },
  });
  await world.lock("orders:1");
  await world.inventory.start();
  await settled(world);
  proxies[0]?.replace(/>2\r\n\$10\r\ninvalidate\r\n\*1\r\n\$\d+\r\n[^\r]*\r\n/g, "");
  await world.lock("orders:2");
  await until(() => world.modes()[0] === "polling", "the mirror to notice");
  expect(world.inventory.progress.scan().nodes[0]?.modeReason).toMatch(/^1 changes? w.* not reported/);
  await world.untilEqual("the change to be told");
});
