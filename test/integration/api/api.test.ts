import { describe, expect, test } from "vitest";
import { extendAnswerSchema, releaseAnswerSchema } from "@/lib/api/actions";
import { auditListSchema, lockListSchema } from "@/lib/contract";
import { callApi, dataOf, errorOf } from "../../support/console/api";
import { apiConsole, FINGERPRINT, PATIENT_MS } from "../../support/console/api-console";
import { settled } from "../../support/console/settled";
import { ownName } from "../../support/own-name";
import { until } from "../../support/until";

const { acquire, act, cluster, detail, holders, list, ownConsole, recordText, server, setByHand } = apiConsole(
  5,
  {},
  PATIENT_MS,
);

describe("the cluster", () => {
  test("reads five voting nodes of which two may fail", async () => {
    const state = await cluster();
    expect(state).toMatchObject({ n: 5, quorum: 3, up: 5, voting: 5, canLose: 2, embedded: false, readOnly: false });
    expect(state.nodes.map(({ id }) => id)).toEqual(["a", "b", "c", "d", "e"]);
  });

  test("does not let an operator stop masters that are not its own", async () => {
    const refused = await errorOf(callApi("cluster/nodes/a/faults", { method: "POST", body: { fault: "stop" } }));
    expect(refused).toMatchObject({ status: 409, code: "not_embedded" });
  });
});

describe("acquire, extend, release", () => {
  test("puts one token on every node, shows it without the token, and takes it back", async () => {
    await ownConsole();
    const answer = await acquire("orders:42", { note: "by hand" });
    expect(answer).toMatchObject({ outcome: "acquired", reason: null });
    const token = answer.lock?.token ?? "";
    expect(await holders("orders:42")).toEqual(Array(5).fill(token));
    expect(answer.votes.map(({ vote }) => vote)).toEqual(Array(5).fill("granted"));

    const response = await callApi("locks");
    const text = await response.text();
    expect(text).not.toContain(token);
    const { locks } = lockListSchema.parse(JSON.parse(text).data);
    const layout = { label: "this console", confidence: "certain" };
    expect(locks).toMatchObject([{ id: "orders%3A42", verdict: "held", margin: 3, votes: 5, layout }]);
    expect((await detail("orders:42")).ownedByConsole).toEqual({
      keepAlive: false,
      resources: ["orders:42"],
      note: "by hand",
    });

    const extended = await dataOf(act("orders:42", "extend", { token, ttlMs: 60_000 }), extendAnswerSchema);
    expect(extended.outcome).toBe("extended");
    expect(await server("a").client.pttl("orders:42")).toBeGreaterThan(30_000);
    await until(async () => (await detail("orders:42")).renewals === 1, "the renewal to be seen");

    const released = await dataOf(act("orders:42", "release", { token }), releaseAnswerSchema);
    expect(released.outcome).toBe("released");
    expect(await holders("orders:42")).toEqual(Array(5).fill(null));
    expect((await list()).locks).toEqual([]);
    expect((await detail("orders:42")).verdict).toBe("free");
  });

  test("answers a fencing token that rises from lock to lock, when asked for one", async () => {
    expect((await acquire("plain")).lock?.fencingToken).toBeNull();
    const fences: number[] = [];
    for (let round = 0; round < 3; round += 1) {
      const { lock, reason, votes } = await acquire("fenced", { fencing: true });
      expect(lock, JSON.stringify([reason, votes])).not.toBeNull();
      fences.push(lock?.fencingToken ?? 0);
      await act("fenced", "release", { token: lock?.token });
    }
    expect(fences).toEqual([...new Set(fences)].sort((a, b) => a - b));
    expect(fences[0]).toBeGreaterThan(0);
    expect((await list("?q=fence")).locks).toEqual([]);
  });

  test("answers a refusal with the holder of every node", async () => {
    await setByHand(ownName());
    const answer = await acquire(ownName());
    expect(answer).toMatchObject({ outcome: "not_acquired", lock: null });
    expect(answer.reason).toContain(FINGERPRINT);
    expect(answer.votes).toHaveLength(5);
    expect(answer.votes[0]).toMatchObject({ vote: "refused", holder: FINGERPRINT });
  });

  test("keeps a lock alive until it is released", async () => {
    // On a busy machine an extension may be more than a second late.
    const answer = await acquire("kept", { ttlMs: 5000, keepAlive: true });
    const { client } = server("a");
    let renewed = 0;
    let before = await client.pttl("kept");
    await until(async () => {
      const now = await client.pttl("kept");
      if (now > before + 100) renewed += 1;
      before = now;
      return renewed >= 2;
    }, "two extensions");
    await act("kept", "release", { token: answer.lock?.token });
    expect(await client.exists("kept")).toBe(0);
  });
});

test("a key on two of five nodes reads leftover", async () => {
  await ownConsole();
  await setByHand("half", "ab");
  await settled();
  expect((await list()).locks).toMatchObject([{ resource: "half", verdict: "leftover", votes: 2, freeFromMs: 0 }]);
  expect((await list("?verdict=held")).locks).toEqual([]);
  expect((await list("?q=verdict:leftover+node:b")).total).toBe(1);
});

test("every action is on record as intent and outcome, without a token", async () => {
  const answer = await acquire("on-record", { note: "for the record" });
  const { entries } = await dataOf(callApi("audit?resource=on-record"), auditListSchema);
  expect(entries.map(({ phase, outcome }) => [phase, outcome])).toEqual([
    ["outcome", "acquired"],
    ["intent", null],
  ]);
  expect(entries[0]?.correlationId).toBe(entries[1]?.correlationId);
  expect(recordText()).not.toContain(answer.lock?.token);
});

test("the record is read page by page, and a date that is none is refused by name", async () => {
  await acquire("paged");
  const page = (more: string) => dataOf(callApi(`audit?resource=paged&limit=1${more}`), auditListSchema);
  const first = await page("&from=2020-01-01");
  expect(first.entries[0]?.phase).toBe("outcome");
  const second = await page(`&cursor=${first.nextCursor}`);
  expect(second.entries[0]?.phase).toBe("intent");
  expect(second.nextCursor).toBeNull();
  expect((await page("&to=1000")).entries).toEqual([]);
  const refusal = await callApi("audit?from=yesterday");
  expect([refusal.status, await refusal.text()]).toEqual([400, expect.stringContaining("2026-01-31T08:00:00Z")]);
});

describe("with nodes missing", () => {
  test("a hung node blocks no answer, and reads unknown", async () => {
    await ownConsole();
    await acquire("orders:42");
    server("e").pause();
    await server("e").untilPaused();
    const one = await detail("orders:42");
    expect(one.nodes.map(({ reading }) => reading)).toEqual(["token", "token", "token", "token", "unknown"]);
    expect((await acquire("orders:43")).outcome).toBe("acquired");
    await list();
    await until(async () => (await cluster()).up === 4, "the hung node to be noticed");
  });

  test("with two of five: refused with every node's vote, and what was held is possibly held", async () => {
    await ownConsole();
    await acquire("orders:42");
    for (const name of "cde") await server(name).kill();
    await until(async () => (await cluster()).voting === 2, "three nodes to be missed");
    const answer = await acquire("orders:43");
    expect(answer.outcome).toBe("not_acquired");
    expect(answer.votes.map(({ vote }) => vote)).toEqual([
      "granted",
      "granted",
      "unreachable",
      "unreachable",
      "unreachable",
    ]);
    for (const name of ["orders:44", "orders:45"])
      expect((await acquire(name)).reason).toContain("2 of 5 nodes could vote");
    expect(await cluster()).toMatchObject({ canLose: -1 });
    await until(
      async () =>
        (await list()).locks.some((lock) => lock.resource === "orders:42" && lock.verdict === "possibly_held"),
      "the lock to read possibly held",
    );
    const unknown = await errorOf(act("other", "force-expire", { fingerprint: "00000000", reason: "no idea" }));
    expect(unknown).toMatchObject({ status: 503, code: "quorum_unreachable" });
  });
});
