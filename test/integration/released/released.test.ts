import { Redis } from "ioredis";
import { afterAll, beforeAll, expect, test } from "vitest";
import { runApplication } from "../../released/application";
import { computeFigures, describeAll, isFreeAfter, runSimulation } from "../../released/arithmetic";
import { connect, connectTo, runMasters } from "../../released/own-master";
import { askByPromises, runOwnNodes } from "../../released/own-node";
import { startRedisServers, type TestServers } from "../../support/servers/redis-server";
import { until } from "../../support/until";

// Programs written against the first release, commit 3823f10, where test/released was compiled. They are never changed to fit the library.

let servers: TestServers;
let urls: readonly string[];
beforeAll(async () => {
  servers = await startRedisServers(3);
  urls = servers.servers.map(({ url }) => url);
});
afterAll(() => servers.stop());

test("an application of the first release locks as it did", async () => {
  expect(await runApplication(urls)).toEqual({
    lock: [true, true, 1, 1, expect.any(Number)],
    refusal: "held_by_other",
    release: ["released", "released", 3, "LockLostError"],
    byKey: [1, "extended", [], "released"],
    using: [false, undefined, 0, ["orders:42"], "done", "with settings"],
    fencing: true,
    fair: [null, "released"],
    ttl: [10, 2, 3],
  });
});

test("a node written for the first release takes part in votes", async () => {
  expect(await runOwnNodes(urls)).toEqual({
    votes: ["refused", "refused", "refused"],
    result: "done",
    released: "released",
    events: [
      "acquire acquired",
      "acquire not_acquired",
      "extend extended",
      "acquire acquired",
      "release released",
      "release released",
    ],
  });
});

test("a node of this library answers by promises", async () => {
  const master = connectTo(urls[0] ?? "", (safe) => new Redis(urls[0] ?? "", safe));
  await until(() => master.status().state === "up", "the master to be up");
  const votes = ["granted", "extended", "healed", "high_water", "restored", "raised", "released"];
  expect(await askByPromises(master)).toEqual(votes);
  await master.close();
});

test("a master written for the first release reads and changes keys", async () => {
  const [url = ""] = urls;
  const named = [`${url}#one`, `${url}/1#other`, `${urls[1]}#two`];
  const masters = connect(named);
  await until(() => masters.every((master) => master.status().runId !== null), "the masters to be known");
  expect(await runMasters(masters, "redis://user:secret@example.com/2")).toEqual({
    bootstrapped: "done",
    duplicates: [["other", "one"]],
    reading: "aa",
    rest: [null, "page", 1, true],
    changes: ["done", "done", "drained", "admitted"],
    url: ["redis://***@example.com/2", "example.com:6379/2"],
  });
  await Promise.all(masters.map((master) => master.close()));
});

test("the simulation and the arithmetic of the first release give what they gave", async () => {
  expect(await runSimulation()).toEqual({ isHeld: true, remaining: 0, next: "acquired", tookMs: 2 });
  expect(computeFigures()).toEqual({
    verdicts: [
      ["taken", 2],
      ["taken", 1],
    ],
    fingerprint: true,
    count: ["open", 3],
    time: [12, 22, 888],
    keys: [1, true, true],
  });
  const refused = { kind: "refused", resource: "r", holder: null, remainingMs: 5, foreignType: null } as const;
  expect(describeAll([{ kind: "granted" }, refused, { kind: "timeout" }], ["deadline"])).toEqual([
    "yes: granted",
    "no: r held by somebody else, 5 ms left",
    "fault: did not answer in time",
    "the deadline passed while waiting",
  ]);
  expect((["released", "lost", "unknown"] as const).map((kind) => isFreeAfter({ kind }))).toEqual([true, false, null]);
});
