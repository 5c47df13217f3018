import { afterEach, expect, test } from "vitest";
import { handBack, turn, turnToken } from "../../support/engine/lock-node-turns";
import { MasterWorld, OTHER } from "../../support/engine/test-master";
import { until } from "../../support/until";

// A place in the queue is no vote, so it does without the dear part of the restart guard; a turn that may win needs it where another
// server may stand behind the connection.

const MARKER = "redlock:{guard}:node";

const world = new MasterWorld();
afterEach(() => world.clear());

async function guarded({ isDirect = true } = {}) {
  const server = await world.server();
  const { url } = isDirect ? server : await world.proxy(server);
  const node = world.guarded(url, { probeEveryMs: 0 });
  await until(async () => (await node.probe()).state === "up", "the node to be up");
  await node.bootstrap();
  const asked = async () => Number(/cmdstat_info:calls=(\d+)/.exec(await server.client.info("commandstats"))?.[1] ?? 0);
  const during = async (act: () => Promise<unknown>) => {
    const before = await asked();
    await act();
    // Of the two looks at the figures the first is in the second.
    return (await asked()) - before - 1;
  };
  return { server, node, during };
}

test.each([
  ["at the server itself", true, 0],
  ["at a proxy", false, 1],
])(
  "with a connection that ends %s a waiter asks for no INFO; one that may win: only behind a proxy",
  async (_, isDirect, ofWinner) => {
    const { server, node, during } = await guarded({ isDirect });
    await node.acquire(turn(1));
    expect(
      await during(async () => expect(await node.acquire(turn(2))).toMatchObject({ kind: "refused", ahead: 0 })),
    ).toBe(0);
    await node.release(handBack(1));
    expect(await server.client.get("r")).toBe(turnToken(2));
    expect(await during(async () => expect(await node.acquire(turn(2, 2))).toEqual({ kind: "granted" }))).toBe(
      ofWinner,
    );
  },
);

test("a marker of another server bars a waiter that finds the key taken, too", async () => {
  const { server, node } = await guarded();
  await server.client.set("r", OTHER, "PX", 60_000);
  const marker = await server.client.get(MARKER);
  await server.client.set(MARKER, `${"0".repeat(40)}${marker?.slice(40)}`);
  expect(await node.acquire(turn(1))).toMatchObject({ kind: "quarantined" });
  expect(await server.client.get(MARKER)).not.toContain("0".repeat(40));
});
