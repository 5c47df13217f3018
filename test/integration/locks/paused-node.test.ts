import { afterEach, expect, test } from "vitest";
import { createMasters, type MasterNode } from "@/lib/masters";
import { MasterWorld } from "../../support/engine/test-master";
import type { TestServer } from "../../support/servers/redis-server";
import { until } from "../../support/until";

const world = new MasterWorld();
afterEach(() => world.clear());

/** A node with the settings of a console, which asks every second how it is. */
async function connected(server: TestServer): Promise<MasterNode> {
  const [node] = createMasters([server.url]);
  if (node === undefined) throw new Error("no node");
  world.adopt(node);
  await until(() => node.status().isVoting && node.status().persistence !== null, "the node to vote");
  return node;
}

test("a paused node is no voting node after the next probe, long before it counts as down", async () => {
  const server = await world.server();
  const node = await connected(server);
  const states: string[] = [];
  node.onChange(() => {
    const { isVoting, state } = node.status();
    states.push(`${state} ${isVoting ? "votes" : "does not vote"}`);
  });
  server.pause();
  await until(() => node.status().state === "down", "the node to be down");
  expect(states).toContain("slow does not vote");
  server.resume();
  await until(() => node.status().isVoting, "the node to vote again");
});

test("a server that keeps writes waiting (CLIENT PAUSE … WRITE) is no voting node", async () => {
  const server = await world.server();
  const node = await connected(server);
  await server.client.call("CLIENT", "PAUSE", "60000", "WRITE");
  await until(() => !node.status().isVoting, "the pause to be noticed");
  await server.client.call("CLIENT", "UNPAUSE");
  await until(() => node.status().isVoting, "the node to vote again");
});
