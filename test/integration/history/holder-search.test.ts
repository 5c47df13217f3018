import { expect, onTestFinished, test } from "vitest";
import { createCaller, createLocalCall } from "@/lib/api/run-endpoint";
import {
  createHold,
  EVERY_KEY,
  type HolderSearch,
  type HoldRecord,
  holderSearchSchema,
  type Reader,
} from "@/lib/contract";
import { Store } from "@/lib/database";
import { fingerprintOf } from "@/lib/engine/redis";
import { findHoldsBy } from "@/lib/history";
import { encodeHold, writeHolds } from "@/lib/history/holds/hold-rows";
import { deriveHolderMarks } from "@/lib/locks";
import { getCluster, getConsole } from "@/lib/server";
import { callApi } from "../../support/console/api";
import { apiConsole } from "../../support/console/api-console";
import { settled } from "../../support/console/settled";
import { describeStores, OWNER } from "../../support/servers/both-stores";
import { until } from "../../support/until";

const UUID = "8743c9c0-0795-4907-87fd-6c719a6b4586";
const TOKEN = "5f1d7c0e9ab34c6d8e2f10a4b7c9d3e1";
const CLIENT = { id: "a1b2c3d4e5f6", name: "billing", host: "web-1", pid: 7 };

process.env.REDLOCK_KEY_PATTERNS = "job:*";
const { ownConsole, server } = apiConsole(1);

const post = (q: unknown): Promise<Response> => callApi("holds/search", { method: "POST", body: { q } });
const search = async (q: string): Promise<HolderSearch> =>
  holderSearchSchema.parse((await (await post(q)).json()).data);
const names = (found: readonly { resource: string }[]): string[] => found.map(({ resource }) => resource).sort();

async function searchAs(reader: Reader, q: string): Promise<string[]> {
  const caller = createCaller({ ...reader, name: "ann", clusters: null });
  const own = await getCluster();
  const cluster = { ...own, config: { ...own.config, readOnly: true } };
  const call = createLocalCall({ console: await getConsole(), cluster, caller }, "test");
  const { locks, holds } = await call("POST /holds/search", { body: { q } });
  return names([...locks, ...holds]);
}

test("a full token or client ID finds its present and recorded holds, for those who may see the keys", async () => {
  await ownConsole();
  const { client } = server("a");
  await client.set("job:token", TOKEN, "EX", 600);
  await client.set("job:engine", CLIENT.id.padEnd(40, "0"), "EX", 600);
  await client.multi().hset("job:a", `${UUID}:52`, 1).expire("job:a", 600).exec();
  await client.multi().hset("job:b", "mode", "write", `${UUID}:5:write`, 1).expire("job:b", 600).exec();
  await settled();
  expect((await search("job:")).locks).toHaveLength(4);
  const expectFound = async (part: "locks" | "holds"): Promise<void> => {
    expect(names((await search(TOKEN))[part])).toEqual(["job:token"]);
    expect(names((await search(`holder:${UUID}`))[part])).toEqual(["job:a", "job:b"]);
    expect(names((await search(`${UUID}:5`))[part])).toEqual(["job:b"]);
    expect(JSON.stringify(await search(TOKEN))).not.toContain(TOKEN);
    expect(await searchAs({ role: "operator", patterns: ["job:a"] }, UUID)).toEqual(["job:a"]);
    expect(await searchAs({ role: "viewer", patterns: null }, UUID)).toEqual([]);
  };
  await expectFound("locks");
  expect(names((await search(CLIENT.id)).locks)).toEqual(["job:engine"]);
  expect((await (await callApi(`locks?q=holder:${UUID}`)).json()).data.total).toBe(2);
  // Lost holds are stored at once.
  await client.flushdb();
  await until(async () => (await search(UUID)).holds.length + (await search(TOKEN)).holds.length === 3, "the holds");
  await expectFound("holds");
});

test("an error does not repeat the token", async () => {
  const response = await post(TOKEN.repeat(40));
  expect(response.status).toBe(400);
  expect(await response.text()).not.toContain(TOKEN);
});

describeStores("stored holds", (newPlace) => {
  test("are found by their holder, in their cluster, and a bounded search says so", async () => {
    const store = await Store.open(await newPlace(), OWNER);
    onTestFinished(() => store.close());
    const holds: HoldRecord[] = [
      createHold("token", fingerprintOf(TOKEN), 1000),
      { ...createHold("redisson", "00000001", 2000), label: "client 8743c9c0" },
      { ...createHold("engine", "00000002", 3000), client: CLIENT },
      { ...createHold("awaited", "00000003", 4000), waits: [{ client: CLIENT, count: 1, from: 4000, until: 4000 }] },
    ];
    for (const cluster of [OWNER.cluster, "other"])
      await store.write((transaction) => writeHolds(transaction, cluster, holds.map(encodeHold)));
    for (const [resource, text] of Object.entries({ token: TOKEN, redisson: UUID, engine: CLIENT.id }))
      expect(await findHoldsBy(store, deriveHolderMarks(text), EVERY_KEY)).toMatchObject({
        holds: [{ resource }],
        gaps: [],
      });
    expect(await findHoldsBy(store, deriveHolderMarks(TOKEN), EVERY_KEY, 3)).toMatchObject({
      holds: [],
      gaps: ["Holds that ended by 1970-01-01T00:00:01.000Z were not searched."],
    });
  });
});
