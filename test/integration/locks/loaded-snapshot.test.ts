import { afterEach, expect, test } from "vitest";
import { MasterWorld, request } from "../../support/engine/test-master";
import { until } from "../../support/until";

const world = new MasterWorld();
afterEach(() => world.clear());

test("a drained master that loads its snapshot is no former replica, though it once had one", async () => {
  // So slowly that it is seen before and after its second replication ID is set.
  const slowly = ["--key-load-delay", "3000", "--loading-process-events-interval-bytes", "1024"];
  const server = await world.server("--repl-diskless-sync-delay", "0", ...slowly);
  const copy = await world.server("--replicaof", `127.0.0.1 ${server.port}`);
  await until(async () => (await copy.client.info()).includes("master_link_status:up"), "the replica to follow");
  await copy.client.replicaof("NO", "ONE");
  const node = world.guarded(server.url);
  await until(() => node.status().condition === "quarantined", "the first use");
  await node.bootstrap();
  await node.drain();
  const entries = Array.from({ length: 300 }, (_, index) => [`key:${index}`, "x".repeat(100)]);
  await server.client.mset(Object.fromEntries(entries));
  // SAVE fails while the process that sent the snapshot to the replica has not ended.
  const isIdle = async () => (await server.client.info("persistence")).includes("rdb_bgsave_in_progress:0");
  await until(isIdle, "the replica's snapshot to be over");
  await server.client.save();
  const states = new Set<string>();
  node.onChange(() => states.add(node.status().state));
  await server.restart();
  expect(await server.client.info("replication")).toMatch(/master_replid2:[0-9a-f]*[1-9a-f]/);
  await until(() => node.status().isUndrainable && node.status().state === "up", "the node to have loaded its data");
  expect(states).toContain("loading");
  await node.probe();
  expect(await node.undrain()).toEqual({ kind: "admitted" });
  expect(await node.acquire(request())).toEqual({ kind: "granted" });
});
