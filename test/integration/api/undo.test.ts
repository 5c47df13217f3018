// Keys that may be data are refused, and a console can put back what it removed.

import { randomUUID } from "node:crypto";
import { beforeEach, expect, onTestFinished, test } from "vitest";
import { createCaller, createLocalCall } from "@/lib/api/run-endpoint";
import type { Command, Values } from "@/lib/cli/command";
import { forceExpire } from "@/lib/cli/commands/removal";
import { undo } from "@/lib/cli/commands/undo";
import { sessionOf } from "@/lib/cli/sessions/direct-session";
import { readSettings } from "@/lib/config";
import { resourceIdOf } from "@/lib/contract";
import { fingerprintOf } from "@/lib/engine/redis";
import { getCluster, getConsole, openSingleCluster } from "@/lib/server";
import { callApi, errorOf } from "../../support/console/api";
import { apiConsole } from "../../support/console/api-console";
import { confirmBulkRemoval } from "../../support/console/confirmed";
import { settled } from "../../support/console/settled";

const { act, detail, ownConsole, remove, server } = apiConsole(1);
beforeEach(ownConsole);

const SESSION = "session:alice";
const redis = () => server("a").client;
const readData = async (response: Promise<Response>) => (await (await response).json()).data;

async function write(key: string, ttlMs: number | null = 9_000_000, value: string = randomUUID()) {
  await (ttlMs === null ? redis().set(key, value) : redis().set(key, value, "PX", ttlMs));
  await settled();
  return { value, body: { fingerprint: fingerprintOf(value), reason: "looks stuck" } };
}

test.each(["force-expire", "revoke"])("a %s of a session needs the word that it is a lock", async (verb) => {
  const { value, body } = await write(SESSION);
  const { holdId, mayBeData } = await readData(act(SESSION, verb, { ...body, dryRun: true }));
  expect(mayBeData).toMatchObject({ needsAdmin: false });
  expect(await errorOf(act(SESSION, verb, { ...body, holdId, expiry: "any" }))).toMatchObject({
    code: "layout_refused",
    details: { doubt: "may_be_data" },
  });
  expect(await redis().get(SESSION)).toBe(value);
  expect((await act(SESSION, verb, { ...body, holdId, isLock: true })).status).toBe(200);
  expect(await redis().get(SESSION)).not.toBe(value);
});

test("another possible lock needs no such word", async () => {
  const { body } = await write("orders:7", 60_000, "0123456789abcdef0123456789abcdef");
  const { holdId, mayBeData } = await readData(act("orders:7", "force-expire", { ...body, dryRun: true }));
  expect(mayBeData).toBeUndefined();
  expect((await readData(act("orders:7", "force-expire", { ...body, holdId }))).outcome).toBe("expired");
});

test("a document that only a rule confirms is refused in bulk too", async () => {
  await callApi("rules", { method: "POST", body: { pattern: "lock:import:*", kind: "locks" } });
  const { body } = await write("lock:import:7", 60_000, '{"rows":12}');
  const items = [{ resource: "lock:import:7", fingerprint: body.fingerprint, expiry: "any" }];
  const sent = { items, statuses: "any", reason: body.reason };
  expect((await readData(callApi("locks/bulk/force-expire", { method: "POST", body: sent }))).items).toMatchObject([
    { error: { details: { doubt: "may_be_data" } } },
  ]);
  expect(await redis().exists("lock:import:7")).toBe(1);
});

test.each([
  [["force-expire"], 9_000_000],
  [["force-expire"], null],
  [["revoke"], 9_000_000],
  [["revoke", "force-expire"], 9_000_000],
])("an undo after %j restores the first value and its TTL of %s, once", async (verbs, ttlMs) => {
  const key = "cache:smart-lock:1:etag";
  const { value, body } = await write(key, ttlMs);
  const end = await redis().pexpiretime(key);
  for (const verb of verbs) {
    const fingerprint = fingerprintOf((await redis().get(key)) ?? "");
    expect((await readData(remove(key, verb, { ...body, fingerprint }))).undo).toBe("available");
  }
  await settled();
  expect((await detail(key)).undo).toHaveProperty("undoId");
  expect((await readData(act(key, "undo", {}))).outcome).toBe("restored");
  expect(await redis().get(key)).toBe(value);
  expect(Math.abs((await redis().pexpiretime(key)) - end)).toBeLessThan(1000);
  expect(await errorOf(act(key, "undo", {}))).toMatchObject({ code: "not_found" });

  if (ttlMs !== null) await redis().pexpire(key, 2 * ttlMs);
  await settled();
  const after = await detail(key);
  expect([after.undo, after.forceExpireUnfinished, after.revoked]).toEqual([undefined, undefined, false]);
  expect(after.evidence.filter(({ kind }) => kind !== "no_expiry")).toEqual([]);
});

test.each([
  ["written again", (key: string) => redis().set(key, "newer"), "newer"],
  ["written and deleted", (key: string) => redis().multi().set(key, "newer").del(key).exec(), null],
])("an undo leaves a key alone that was %s", async (_, change, left) => {
  const { body } = await write(SESSION);
  await remove(SESSION, "force-expire", body);
  await change(SESSION);
  expect(await errorOf(act(SESSION, "undo", {}))).toMatchObject({ code: "lock_changed" });
  expect(await redis().get(SESSION)).toBe(left);
});

test("an undo after a restart says why the copy is gone", async () => {
  const { body } = await write(SESSION);
  const { undoId } = await readData(remove(SESSION, "force-expire", body));
  const caller = createCaller({ name: "ann", role: "operator", patterns: null, clusters: null });
  const later = await openSingleCluster(readSettings().config, caller, { measures: false });
  onTestFinished(later.console.shutdown);
  const request = { params: { id: resourceIdOf(SESSION) }, body: { undoId } };
  await expect(createLocalCall(later, "test")("POST /locks/{id}/undo", request)).rejects.toThrow(
    /^Nothing was changed: this console has no copy.*A restart/,
  );
  expect(await redis().exists(SESSION)).toBe(0);
});

test("an undo restores no key that would have expired", async () => {
  const { body } = await write(SESSION, 3000);
  await redis().set("clock", 1, "PX", 3100);
  expect((await readData(remove(SESSION, "force-expire", body))).outcome).toBe("expired");
  await expect.poll(() => redis().exists("clock")).toBe(0);
  expect((await errorOf(act(SESSION, "undo", {}))).message).toContain("would have expired");
  expect(await redis().exists(SESSION)).toBe(0);
});

test("the undo of an earlier removal does not revert a later one of the same value", async () => {
  const expire = async () => readData(remove("lock:job", "force-expire", (await write("lock:job", 60_000, "1")).body));
  const [first, second] = [await expire(), await expire()];
  expect(await errorOf(act("lock:job", "undo", { undoId: first.undoId }))).toMatchObject({ code: "not_found" });
  expect(await redis().exists("lock:job")).toBe(0);
  expect((await readData(act("lock:job", "undo", { undoId: second.undoId }))).outcome).toBe("restored");
});

test("each key of a bulk action can be restored", async () => {
  const keys = ["lock:mail:1", "lock:mail:2", "lock:mail:3"];
  const written = await Promise.all(keys.map((key) => write(key)));
  const items = keys.map((resource, index) => ({ resource, fingerprint: written[index]?.body.fingerprint }));
  const done = await readData(confirmBulkRemoval("force-expire", { items, reason: "look stuck" }));
  expect(await redis().exists(keys)).toBe(0);
  for (const { resource, answer } of done.items) await act(resource, "undo", { undoId: answer.undoId });
  expect(await redis().mget(keys)).toEqual(written.map(({ value }) => value));
});

test("a lock in a library's own format gets no copy", async () => {
  const key = "job-lock:default:report";
  const { body } = await write(key, 60_000, "ADDED:2026-01-31T08:00:00.123Z@web-1");
  expect(await readData(remove(key, "force-expire", body))).not.toHaveProperty("undo");
  expect(await errorOf(act(key, "undo", {}))).toMatchObject({ code: "not_found" });
});

test("a command says how to undo its removal through a console, and beforehand that a direct one keeps no copy", async () => {
  const run = async (command: Command, values: Values, isDirect = false): Promise<string> => {
    const person = { name: "ann", role: "operator", patterns: null, clusters: null } as const;
    const caller = { ...createCaller(person, "ann"), ...(isDirect && { isDirect }) };
    const session = sessionOf({ console: await getConsole(), cluster: await getCluster(), caller }, person);
    const lines: string[] = [];
    const print = (line: string): void => void lines.push(line);
    const output = { isTerminal: false, print, note: print, answer: (_: unknown, show: () => void) => show() };
    const given = { words: [SESSION], values, rest: [], output, signal: new AbortController().signal };
    await command.run(given, isDirect ? session : { ...session, direct: null });
    return lines.join("\n");
  };
  const { value, body } = await write(SESSION);
  const named = { holder: body.fingerprint, exact: true };
  const preview = await run(forceExpire, { ...named, "dry-run": true }, true);
  expect(preview).toMatch(/This cannot be undone.*only with --is-lock/s);
  const confirmed = { ...named, hold: /--hold (\S+)/.exec(preview)?.[1], reason: body.reason, yes: true };
  await expect(run(forceExpire, confirmed)).rejects.toThrow("--is-lock");
  expect(await run(forceExpire, { ...confirmed, "is-lock": true })).toContain(`undo ${SESSION}`);
  await expect(run(undo, { yes: true }, true)).rejects.toThrow("--url");
  expect(await run(undo, { yes: true })).toContain(`Restored ${SESSION}`);
  expect(await redis().get(SESSION)).toBe(value);
});
