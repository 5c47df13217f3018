import { Redis } from "ioredis";
import { beforeEach, expect, test } from "vitest";
import * as z from "zod";
import { type Cluster, clusterSchema, lockSchema, type StreamEvents, scanSchema } from "@/lib/contract";
import { getConsole } from "@/lib/server";
import { callApi, dataOf, errorOf } from "../../support/console/api";
import { startConsoleForTest } from "../../support/console/api-console";
import { settled } from "../../support/console/settled";
import { until } from "../../support/until";

beforeEach(async () => {
  await startConsoleForTest();
  await settled();
});

const cluster = () => dataOf(callApi("cluster"), clusterSchema);
const nodeOf = ({ nodes }: Cluster, name: string) => nodes.find(({ id }) => id === name);

interface Received {
  readonly name: string;
  readonly data: unknown;
}

/** Reads events until `isEnough`; closes the stream. */
async function eventsUntil(isEnough: (events: readonly Received[]) => boolean, act: () => Promise<unknown>) {
  const leaving = new AbortController();
  const response = await callApi("events", { signal: leaving.signal });
  expect(response.headers.get("content-type")).toContain("text/event-stream");
  const events: Received[] = [];
  const reader = response.body?.getReader();
  const decoder = new TextDecoder();
  let text = "";
  let hasActed = false;
  while (reader !== undefined && !isEnough(events)) {
    const { value, done } = await reader.read();
    if (done) break;
    text += decoder.decode(value, { stream: true });
    const blocks = text.split("\n\n");
    text = blocks.pop() ?? "";
    for (const block of blocks) {
      const name = /^event: (.+)$/m.exec(block)?.[1];
      if (name === undefined) continue;
      expect(block).toMatch(/^id: \d+$/m);
      events.push({ name, data: JSON.parse(/^data: (.+)$/m.exec(block)?.[1] ?? "null") });
    }
    if (events.length > 0 && !hasActed) {
      hasActed = true;
      void act();
    }
  }
  leaving.abort();
  return events;
}

test("a node can be stopped and started, and is reported as it is", async () => {
  const stopped = await dataOf(
    callApi("cluster/nodes/e/faults", { method: "POST", body: { fault: "stop" } }),
    clusterSchema,
  );
  expect(nodeOf(stopped, "e")?.process?.state).toBe("stopped");
  await until(async () => (await cluster()).voting === 4, "the node to be missed");
  await dataOf(callApi("cluster/nodes/e/faults?data=keep", { method: "DELETE" }), clusterSchema);
  await until(async () => (await cluster()).voting === 5, "the node to be back");
});

test("a fault needs a node that exists and a fault that exists", async () => {
  const body = { fault: "stop" };
  expect(await errorOf(callApi("cluster/nodes/z/faults", { method: "POST", body }))).toMatchObject({ status: 404 });
  const wrong = await errorOf(callApi("cluster/nodes/a/faults", { method: "POST", body: { fault: "explode" } }));
  expect(wrong).toMatchObject({ status: 400, details: [{ field: "fault", value: "explode" }] });
});

test("the stream begins with a snapshot and tells of a lock and the action behind it", async () => {
  const seen = (events: readonly Received[]) =>
    z
      .array(lockSchema)
      .parse(events.flatMap(({ name, data }) => (name === "locks" ? (data as StreamEvents["locks"]).changed : [])))
      // The nodes tell of it one after another.
      .find(({ resource, verdict }) => resource === "streamed" && verdict === "held");
  const actionOf = (events: readonly Received[]) => events.find(({ name }) => name === "action");
  const events = await eventsUntil(
    (received) => seen(received) !== undefined && actionOf(received) !== undefined,
    // On a busy machine the first try may find too few nodes in time.
    () => callApi("locks", { method: "POST", body: { resources: ["streamed"], ttlMs: 60_000, waitMs: 20_000 } }),
  );
  expect(events[0]?.name).toBe("snapshot");
  const snapshot = events[0]?.data as StreamEvents["snapshot"];
  clusterSchema.parse(snapshot.cluster);
  scanSchema.parse(snapshot.scan);
  expect(seen(events)?.votes).toBeGreaterThanOrEqual(3);
  expect(actionOf(events)?.data).toMatchObject({ action: "lock.acquired", phase: "outcome" });
});

test("nodes that answer and would refuse a lock do not count as voting", async () => {
  const { nodes } = await cluster();
  const clients = nodes.slice(0, 3).map(({ address }) => new Redis(`redis://${address}`));
  const limitTo = (bytes: string) => Promise.all(clients.map((client) => client.config("SET", "maxmemory", bytes)));
  await limitTo("1");
  await until(async () => (await cluster()).voting === 2, "three nodes to be out of memory");
  expect(await cluster()).toMatchObject({ up: 5, canLose: -1 });
  expect((await cluster()).nodes.map(({ voting }) => voting)).toEqual([false, false, false, true, true]);
  await limitTo("0");
  await until(async () => (await cluster()).voting === 5, "all to vote again");
  for (const client of clients) client.disconnect();
});

test("shutting down ends open streams and gives back what is kept alive", async () => {
  await callApi("locks", { method: "POST", body: { resources: ["kept"], ttlMs: 60_000, keepAlive: true } });
  // The nodes end with the console, so the keys are watched instead of read afterward.
  const deletedOn = new Set<string>();
  for (const { id, address } of (await cluster()).nodes) {
    const client = new Redis(`redis://${address}`, { retryStrategy: () => null }).on("error", () => {});
    await client.config("SET", "notify-keyspace-events", "Kg");
    await client.subscribe("__keyspace@0__:kept");
    client.on("message", (_, event) => event === "del" && deletedOn.add(id));
  }
  const response = await callApi("events");
  const reader = response.body?.getReader();
  const ended = (async () => {
    while (reader !== undefined && !(await reader.read()).done);
  })();
  await (await getConsole()).shutdown();
  await ended;
  await until(() => deletedOn.size >= 3, "the key to be deleted on a quorum");
});
