import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { asToken } from "@/lib/engine/core";
import { MasterWorld, OTHER, RELEASE, request, untilVoting } from "../../support/engine/test-master";
import { Link } from "../../support/servers/link";
import { freePort, type TestServer } from "../../support/servers/redis-server";
import { until } from "../../support/until";

const world = new MasterWorld();
let server: TestServer;
beforeEach(async () => {
  server = await world.server();
});
afterEach(() => world.clear());

describe("a lost reply", () => {
  test("trap 19: of an acquire that landed leaves no key: the release is repeated when the connection is back", async () => {
    const proxy = await world.proxy(server);
    const node = await world.connected(proxy.url);
    proxy.holdExisting("replies");
    const acquired = node.acquire(request());
    await until(async () => (await server.client.exists("r")) === 1, "the acquire to land");
    proxy.cutClients();
    expect((await acquired).kind).toBe("unreachable");
    expect((await node.release(RELEASE)).kind).toBe("unreachable");
    expect(node.outstandingReleases).toBe(1);
    await until(async () => (await server.client.exists("r")) === 0, "the key to be gone");
  });

  test("of a release makes it be repeated, before any new acquire", async () => {
    const proxy = await world.proxy(server);
    const node = await world.connected(proxy.url);
    await node.acquire(request());
    proxy.holdExisting("requests");
    const released = node.release(RELEASE);
    await until(() => proxy.heldBytes() > 0, "the release to be on its way");
    proxy.cutClients();
    expect((await released).kind).toBe("unreachable");
    await until(() => node.status().state !== "down", "the connection to be back");
    expect(await node.acquire(request({ token: OTHER }))).toEqual({ kind: "granted" });
    await until(() => node.outstandingReleases === 0, "the clean-up to be done");
    expect(await server.client.get("r")).toBe(OTHER);
  });

  test("is not repeated once the key has died by itself", async () => {
    const proxy = await world.proxy(server);
    const node = await world.connected(proxy.url);
    proxy.holdExisting("replies");
    // The node reconnects by itself, so polling can miss the time in which it is down.
    const lost = new Promise<void>((resolve) => node.onChange(() => node.status().state === "down" && resolve()));
    proxy.cutClients();
    await lost;
    await node.release({ ...RELEASE, keepTryingForMs: 1 });
    await until(() => node.status().state === "up", "the connection to be back");
    expect(node.outstandingReleases).toBe(0);
  });

  test("costs nothing when the acquire was never sent, however often that happens", async () => {
    const node = world.master(`redis://127.0.0.1:${await freePort()}#away`);
    for (let attempt = 0; attempt < 2000; attempt += 1) {
      const token = asToken(String(attempt).padStart(40, "0"));
      expect((await node.acquire(request({ token }))).kind).toBe("unreachable");
      expect((await node.release({ ...RELEASE, token })).kind).toBe("unreachable");
    }
    expect(node.outstandingReleases).toBe(0);
  });

  test("is remembered for a thousand releases and no more, those that die first being dropped", async () => {
    const node = world.master(`redis://127.0.0.1:${await freePort()}#away`);
    for (let each = 0; each < 1100; each += 1) {
      await node.release({ resources: ["r"], token: asToken(`token ${each}`), keepTryingForMs: 60_000 + each });
    }
    expect(node.outstandingReleases).toBe(1000);
  });
});

test("trap 20: an acquire requested before the connection is open is not sent once it is open", async () => {
  const link = await Link.start(server.port);
  link.hold("replies");
  const node = world.master(link.url);
  const acquired = node.acquire(request());
  link.heal();
  await untilVoting(node);
  expect(await server.client.exists("r")).toBe(0);
  expect((await acquired).kind).toBe("unreachable");
  link.close();
});
