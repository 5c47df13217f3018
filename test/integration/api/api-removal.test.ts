import { once } from "node:events";
import { describe, expect, onTestFinished, test } from "vitest";
import { extendAnswerSchema, forceExpireAnswerSchema, revokeAnswerSchema } from "@/lib/api/actions";
import { fingerprintOf, Redlock } from "@/lib/engine/redis";
import { callApi, dataOf, errorOf } from "../../support/console/api";
import { apiConsole, FINGERPRINT, TOKEN } from "../../support/console/api-console";
import { confirmBulkRemoval, toConfirmation } from "../../support/console/confirmed";
import { settled } from "../../support/console/settled";
import { ownName } from "../../support/own-name";
import { until } from "../../support/until";

const { acquire, act, detail, holders, list, ownConsole, remove, server, setByHand } = apiConsole(5);

describe("force-expire", () => {
  const body = { fingerprint: FINGERPRINT, reason: "stuck job" };

  test("deletes a lock set by hand on every node, once", async () => {
    await setByHand(ownName());
    const plan = await dataOf(act(ownName(), "force-expire", { ...body, dryRun: true }), forceExpireAnswerSchema);
    expect(plan).toMatchObject({ outcome: "expired", dryRun: true, freeFromMs: 0 });
    expect(plan.oldHolderMayActForMs).toBeGreaterThan(50_000);
    expect(await holders(ownName())).toEqual(Array(5).fill(TOKEN));

    const answer = await dataOf(remove(ownName(), "force-expire", body), forceExpireAnswerSchema);
    expect(answer.outcome).toBe("expired");
    expect(answer.nodes.map(({ result }) => result)).toEqual(Array(5).fill("deleted"));
    expect(await holders(ownName())).toEqual(Array(5).fill(null));

    expect(await errorOf(remove(ownName(), "force-expire", body))).toMatchObject({ status: 409, code: "lock_changed" });
  });

  test("says how long the holder may still act also when a flush took its majority", async () => {
    await setByHand(ownName());
    expect((await detail(ownName())).verdict).toBe("held");
    for (const name of "bcde") await server(name).client.del(ownName());
    const plan = async () =>
      (await dataOf(act(ownName(), "force-expire", { ...body, dryRun: true }), forceExpireAnswerSchema))
        .oldHolderMayActForMs;
    expect(await plan()).toBeGreaterThan(40_000);
    expect((await detail(ownName())).votes).toBe(1);
    expect(await plan()).toBeGreaterThan(40_000);
  });

  test("is advised again for keys that nodes restore, until they are renewed", async () => {
    await ownConsole();
    await setByHand("restored");
    for (const name of "de") await server(name).client.save();
    const expiresAt = Date.now() + (await server("d").client.pttl("restored"));
    await dataOf(remove("restored", "force-expire", body), forceExpireAnswerSchema);
    await settled();
    expect((await list("?q=restored")).total).toBe(0);
    for (const name of "de") {
      await server(name).kill();
      await server(name).restart();
    }
    await until(async () => (await list("?q=restored")).locks[0]?.votes === 2, "the keys of the snapshots");
    // Only a stored reading lets the console see the next change as a renewal.
    await settled();
    expect(await detail("restored")).toMatchObject({ forceExpireUnfinished: true, advice: { action: "force_expire" } });
    await server("d").client.pexpireat("restored", expiresAt + 30_000);
    // The key on e is still the old one.
    const { advice, forceExpireUnfinished } = await detail("restored");
    expect([advice.action, forceExpireUnfinished]).toEqual(["investigate", undefined]);
    expect(advice.reason).toContain("Leave the current holder alone.");
    await server("e").client.pexpireat("restored", expiresAt + 30_000);
    await settled();
    expect((await detail("restored")).advice.reason).not.toMatch(/force-expire/i);
  });

  test("still warns of the old holder when it is repeated for a node that has returned", async () => {
    await setByHand("frozen");
    expect((await detail("frozen")).verdict).toBe("held");
    const expiresAt = Date.now() + (await server("e").client.pttl("frozen"));
    await dataOf(remove("frozen", "force-expire", body), forceExpireAnswerSchema);
    await settled();
    expect((await list("?q=frozen")).total).toBe(0);
    await server("e").client.set("frozen", TOKEN, "PXAT", expiresAt);
    await settled();
    expect((await list("?q=frozen")).total).toBe(1);
    const preview = await dataOf(act("frozen", "force-expire", { ...body, dryRun: true }), forceExpireAnswerSchema);
    expect(preview.oldHolderMayActForMs).toBeGreaterThan(40_000);
  });

  test("leaves a lock alone that changed hands", async () => {
    await setByHand(ownName(), "abcde", "f".repeat(40));
    expect(await errorOf(remove(ownName(), "force-expire", body))).toMatchObject({ status: 409, code: "lock_changed" });
    expect(await holders(ownName())).toEqual(Array(5).fill("f".repeat(40)));
  });

  test("deletes only the token that was seen, also where another shares the nodes", async () => {
    await setByHand(ownName(), "abc");
    await setByHand(ownName(), "d", "f".repeat(40));
    const answer = await dataOf(remove(ownName(), "force-expire", body), forceExpireAnswerSchema);
    expect(answer.nodes.map(({ result }) => result)).toEqual(["deleted", "deleted", "deleted", "changed", "gone"]);
    expect(answer.nodes[3]?.remainingMs).toBeGreaterThan(0);
    expect(await holders(ownName())).toEqual([null, null, null, "f".repeat(40), null]);
  });

  test("deletes a key that would never have expired, on the chosen nodes only", async () => {
    await Promise.all([..."abcde"].map((name) => server(name).client.set(ownName(), TOKEN)));
    const some = await dataOf(
      remove(ownName(), "force-expire", { ...body, nodes: ["a", "b"] }),
      forceExpireAnswerSchema,
    );
    expect(some).toMatchObject({ outcome: "partial", oldHolderMayActForMs: null, freeFromMs: null });
    expect(await holders(ownName())).toEqual([null, null, TOKEN, TOKEN, TOKEN]);
    expect(await errorOf(act(ownName(), "force-expire", { ...body, nodes: ["z"], dryRun: true }))).toMatchObject({
      status: 404,
    });
  });

  test("refuses where deleting does harm", async () => {
    const value = "123e4567-e89b-42d3-a456-426614174000:7";
    await setByHand("bull:mail:17:lock", "abcde", value);
    const refused = { fingerprint: fingerprintOf(value), reason: "stuck job" };
    expect(await errorOf(remove("bull:mail:17:lock", "force-expire", refused))).toMatchObject({
      code: "layout_refused",
    });
  });
});

test("revoke keeps the remaining time and locks the holder out", async () => {
  const answer = await acquire("orders:7");
  const { token = "", fingerprint = "" } = answer.lock ?? {};
  const startedAt = performance.now();
  const before = await server("c").client.pttl("orders:7");
  const body = { fingerprint, reason: "operator takes over" };
  const revoked = await dataOf(remove("orders:7", "revoke", body), revokeAnswerSchema);
  expect(revoked.outcome).toBe("revoked");
  expect(await server("c").client.get("orders:7")).toMatch(/^revoked:[0-9a-f]{40}$/);
  const after = await server("c").client.pttl("orders:7");
  expect(after).toBeLessThanOrEqual(before);
  expect(after).toBeGreaterThan(before - (performance.now() - startedAt) - 10);
  expect(await detail("orders:7")).toMatchObject({ verdict: "held", revoked: true });
  const extended = await dataOf(act("orders:7", "extend", { token, ttlMs: 30_000 }), extendAnswerSchema);
  expect(extended.outcome).toBe("lost");
});

describe.each([
  ["force-expire", forceExpireAnswerSchema],
  ["revoke", revokeAnswerSchema],
] as const)("%s without a unique token", (verb, schema) => {
  const body = { fingerprint: fingerprintOf("1"), reason: "stuck job" };
  const send = (key: string, more: object = {}) => dataOf(act(key, verb, { ...body, ...more }), schema);
  const set = (key: string, seconds = 600) => server("a").client.set(key, "1", "EX", seconds);
  const get = (key: string) => server("a").client.get(key);

  test("a request without a preview is refused, and a repeated one leaves the next holder alone", async () => {
    const key = `${ownName()}:lock`;
    await set(key);
    const refusal = await errorOf(act(key, verb, body));
    expect(refusal).toMatchObject({ status: 400, details: { doubt: "no_preview" } });
    expect([refusal.message.includes("any"), await get(key)]).toEqual([false, "1"]);
    const { holdId } = await send(key, { dryRun: true });
    await send(key, { holdId });
    expect(await get(key)).not.toBe("1");
    await set(key, 900);
    expect(await errorOf(act(key, verb, { ...body, holdId }))).toMatchObject({ status: 409, code: "lock_changed" });
    expect(await get(key)).toBe("1");
    await send(key, { expiry: (await send(key, { dryRun: true })).expiry });
    expect(await get(key)).not.toBe("1");
  });

  test("a bulk request without previews changes nothing", async () => {
    const keys = [`${ownName()}:1:lock`, `${ownName()}:2:lock`];
    for (const key of keys) await set(key);
    const items = keys.map((resource) => ({ resource, fingerprint: body.fingerprint }));
    const sent = { items, statuses: "any", reason: body.reason };
    const { data } = await (await callApi(`locks/bulk/${verb}`, { method: "POST", body: sent })).json();
    expect(data.items).toMatchObject(Array(2).fill({ error: { details: { doubt: "no_preview" } } }));
    expect(await Promise.all(keys.map(get))).toEqual(["1", "1"]);
    await confirmBulkRemoval(verb, sent);
    expect(await Promise.all(keys.map(get))).not.toContain("1");
  });

  test.each([30, 601])("a holder that came after the dry run with a TTL of %is keeps its lock", async (seconds) => {
    const key = `${ownName()}:lock`;
    await set(key);
    const { expiry } = await send(key, { dryRun: true });
    await set(key, seconds);
    expect(await errorOf(act(key, verb, { ...body, expiry }))).toMatchObject({ code: "lock_changed" });
    expect(await get(key)).toBe("1");
    await send(key, { expiry: "any" });
    expect(await get(key)).not.toBe("1");
  });

  test.each([
    ["job:*:lock", "1", ["may_not_be_lock"]],
    ["mutex:*", "on", ["may_not_be_lock"]],
    ["sess:*", '{"user":7}', ["may_not_be_lock"]],
    ["refresh:*", TOKEN, ["may_not_be_lock"]],
    ["user:sherlock:*:apikey", TOKEN, ["may_not_be_lock"]],
    ["account_locked:*", TOKEN, ["may_not_be_lock"]],
    ["*Lock", TOKEN, []],
  ])("the dry run and the action have the warnings for %s", async (pattern, value, kinds) => {
    const key = pattern.replace("*", ownName());
    await server("a").client.set(key, value);
    const preview = await send(key, { fingerprint: fingerprintOf(value), dryRun: true });
    const done = await send(key, { fingerprint: fingerprintOf(value), ...toConfirmation(preview) });
    for (const { warnings } of [preview, done]) {
      expect(warnings?.map(({ kind }) => kind)).toEqual(
        verb === "revoke" ? [...kinds, "no_ttl", "holder_not_notified"] : kinds,
      );
    }
  });
});

test("revoking a lock without a TTL warns that it will never expire, and the advice then frees it", async () => {
  for (const name of "abcde") await server(name).client.set("lock:labels", TOKEN);
  const body = { fingerprint: FINGERPRINT, reason: "stuck job" };
  const { warnings } = await dataOf(act("lock:labels", "revoke", { ...body, dryRun: true }), revokeAnswerSchema);
  expect(warnings).toContainEqual(expect.objectContaining({ kind: "no_ttl" }));
  await remove("lock:labels", "revoke", body);
  const { advice, holder } = await detail("lock:labels");
  expect(advice).toMatchObject({ action: "force_expire", check: expect.stringContaining("stopped") });
  await remove("lock:labels", "force-expire", { fingerprint: holder?.fingerprint, reason: "as advised" });
  expect((await acquire("lock:labels")).outcome).toBe("acquired");
});

describe("an identified holder", () => {
  const reason = "stuck job";
  const readData = async (response: Promise<Response>) => (await (await response).json()).data;
  const untilResponsive = (resource: string) =>
    until(async () => (await detail(resource)).holder?.client?.status === "responsive", "the holder to respond");

  async function hold(resource: string) {
    const urls = [..."abcde"].map((name) => server(name).url);
    const redlock = new Redlock(urls, { clientName: resource, nodeTimeoutMs: 10_000 });
    onTestFinished(() => redlock.quit());
    const lock = await redlock.acquire([resource], 60_000);
    const aborted = once(lock.signal, "abort");
    await untilResponsive(resource);
    return { lock, aborted, fingerprint: fingerprintOf(lock.token) };
  }

  test("has released only once its keys are gone", async () => {
    const { lock, aborted, fingerprint } = await hold("asked");
    expect((await readData(act("asked", "revoke", { fingerprint, reason, dryRun: true }))).warnings).toEqual([]);
    const answer = readData(act("asked", "request-release", { fingerprint, reason, waitMs: 30_000 }));
    await aborted;
    const early = await readData(act("asked", "request-release", { fingerprint, reason, waitMs: 0 }));
    expect(early.outcome).toBe("still_held");
    await lock.release();
    expect((await answer).outcome).toBe("released");
    expect(await holders("asked")).toEqual(Array(5).fill(null));
  });

  test.each(["revoke", "force-expire"])("is notified of a bulk %s, and named in the audit log", async (verb) => {
    const { lock, fingerprint } = await hold(verb);
    const body = { items: [{ resource: verb, fingerprint }], reason };
    const byDefault = await readData(callApi(`locks/bulk/${verb}`, { method: "POST", body }));
    expect(byDefault.items).toMatchObject([
      { error: { code: "status_changed", message: expect.stringContaining("send `statuses`") } },
    ]);
    expect(await holders(verb)).toEqual(Array(5).fill(lock.token));
    expect((await confirmBulkRemoval(verb, body)).status).toBe(200);
    await until(() => lock.signal.aborted, "the signal to abort");
    expect(() => lock.check()).toThrow();
    const { entries } = await readData(callApi(`audit?resource=${verb}`));
    expect(entries[0].details.items).toMatchObject([{ client: { name: verb, pid: process.pid } }]);
  });

  test("that is alive loses its lock only if the operator accepts that", async () => {
    const { lock, fingerprint } = await hold("alive");
    const body = { fingerprint, reason };
    const { holdId, activeHolder } = await readData(act("alive", "force-expire", { ...body, dryRun: true }));
    expect(activeHolder).toEqual({ reason: "alive", mayBeLater: false });
    for (const more of [{}, { holdId }])
      expect(await errorOf(act("alive", "force-expire", { ...body, ...more }))).toMatchObject({
        details: { doubt: "active_holder" },
      });
    expect(await holders("alive")).toEqual(Array(5).fill(lock.token));
    expect((await readData(act("alive", "force-expire", { ...body, holdId, expiry: "any" }))).outcome).toBe("expired");
    expect((await readData(callApi("audit?resource=alive"))).entries[0].details.activeHolderAccepted).toBe(true);
  });

  test("can be the console, which does not release on its caller's behalf", async () => {
    const body = { resources: ["kept"], ttlMs: 60_000, keepAlive: true, note: "migration" };
    const { lock } = await readData(callApi("locks", { method: "POST", body }));
    await untilResponsive("kept");
    const answer = await readData(act("kept", "request-release", { fingerprint: lock.fingerprint, reason }));
    expect(answer.outcome).toBe("not_delivered");
    expect(await detail("kept")).toMatchObject({ verdict: "held", holder: { client: { name: "redlock-console" } } });
    await act("kept", "release", {});
  });
});

test("a bulk action takes a name that is too long to acquire", async () => {
  const keys = [ownName(), ownName().padEnd(1100, "x")];
  for (const key of keys) await setByHand(key);
  const items = keys.map((resource) => ({ resource, fingerprint: FINGERPRINT }));
  const { data } = await (await confirmBulkRemoval("force-expire", { items, reason: "stuck job" })).json();
  expect(data.items).toMatchObject(Array(2).fill({ answer: { outcome: "expired" } }));
  expect(await holders(keys[1] ?? "")).toEqual(Array(5).fill(null));
});

test("a release takes a token of 1,024 bytes", async () => {
  const token = TOKEN.repeat(32);
  await setByHand(ownName(), "abcde", token);
  expect((await (await act(ownName(), "release", { token })).json()).data.outcome).toBe("released");
  expect(await holders(ownName())).toEqual(Array(5).fill(null));
});
