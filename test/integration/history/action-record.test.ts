import { rename, stat } from "node:fs/promises";
import { expect, test } from "vitest";
import type { AuditEntry } from "@/lib/contract";
import { Store, type StorePlace } from "@/lib/database";
import { DatabaseAuditLog } from "@/lib/history";
import { describeStores, filePlace, OWNER, testPostgres } from "../../support/servers/both-stores";
import { skipWithoutPostgres } from "../../support/servers/postgres";

async function recordAt(place: StorePlace): Promise<DatabaseAuditLog> {
  return DatabaseAuditLog.open(await Store.open(place, OWNER), null);
}

function entry(id: string, more: Partial<AuditEntry> = {}): AuditEntry {
  return {
    id,
    correlationId: "c",
    at: 1_800_000_000_000,
    phase: "intent",
    actor: "operator",
    action: "lock.acquired",
    target: "orders:42",
    reason: 'it\'s "needed"; DROP TABLE actions; --',
    outcome: null,
    details: { ttlMs: 5 },
    ...more,
  };
}

const idsOf = async (record: DatabaseAuditLog, filter: object = {}) =>
  (await record.list({ limit: 500, ...filter })).map(({ id }) => id);

describeStores("a record", (newPlace) => {
  test("keeps every entry as it was given, newest first, also when it is opened again", async () => {
    const place = await newPlace();
    const first = await recordAt(place);
    const entries = Array.from({ length: 100 }, (_, index) => entry(String(index)));
    await Promise.all(entries.map((each) => first.append(each)));
    expect(await first.list({ limit: 500 })).toEqual(entries.toReversed());
    await first.close();
    const second = await recordAt(place);
    expect(await idsOf(second, { limit: 2 })).toEqual(["99", "98"]);
    await second.close();
  });

  test("filters by resource, action, person and time, and goes on behind an entry", async () => {
    const record = await recordAt(await newPlace());
    await record.append(entry("1", { at: 1 }));
    await record.append(entry("2", { at: 2, target: "a", details: { resources: ["a", "b"] } }));
    await record.append(entry("3", { at: 3, target: "b", action: "node.faulted", actor: "ann (operator)" }));
    expect(await idsOf(record, { resource: "b" })).toEqual(["3", "2"]);
    expect(await idsOf(record, { action: "lock.acquired" })).toEqual(["2", "1"]);
    expect(await idsOf(record, { action: "lock" })).toEqual(["2", "1"]);
    expect(await idsOf(record, { action: "loc" })).toEqual([]);
    expect(await idsOf(record, { actor: "ann" })).toEqual(["3"]);
    expect(await idsOf(record, { actor: "ann (operator)" })).toEqual(["3"]);
    expect(await idsOf(record, { actor: "an" })).toEqual([]);
    expect(await idsOf(record, { from: 2, to: 2 })).toEqual(["2"]);
    expect(await idsOf(record, { cursor: "3" })).toEqual(["2", "1"]);
    expect(await idsOf(record, { cursor: "unknown" })).toEqual([]);
    await record.close();
  });

  test("finds a word in any case, also outside ASCII", async () => {
    const record = await recordAt(await newPlace());
    await record.append(entry("upper", { target: "lock:Ärger:1" }));
    await record.append(entry("lower", { reason: "ärger in Köln, Straße 1" }));
    for (const q of ["ärger", "ÄRGER", "Ärger"]) expect(await idsOf(record, { q })).toEqual(["lower", "upper"]);
    expect(await idsOf(record, { q: "KÖLN straße" })).toEqual(["lower"]);
    expect(await idsOf(record, { q: "arger" })).toEqual([]);
    await record.append(entry("other", { reason: "İstanbul ΣΟΦΟΣ" }));
    for (const q of ["İstanbul", "ΣΟΦΟΣ"]) expect(await idsOf(record, { q })).toEqual(["other"]);
    await record.close();
  });

  test("finds no part of a session's ID for a reader who sees it masked", async () => {
    const id = "k3j9v0q8m2n7b5c1x4z6l8p0rt";
    const name = `PHPREDIS_SESSION:${id}_LOCK`;
    const record = await recordAt(await newPlace());
    await record.append(entry("target", { target: name }));
    await record.append(entry("no prefix", { target: `${id}_LOCK` }));
    await record.append(entry("second lock", { details: { resources: ["orders:42", name] } }));
    await record.append(entry("name in reason", { reason: `Waited for ${name}` }));
    await record.append(entry("ID in reason", { target: name, reason: `The request of ${id} has ended` }));
    await record.append(entry("plain target", { target: "orders:k3j9", reason: null }));
    await record.append(entry("plain reason", { reason: "Ticket K3J9" }));
    expect(await idsOf(record, { q: "k3j9" })).toHaveLength(7);
    expect(await idsOf(record, { q: "k3j9", maySee: () => false })).toEqual(["plain reason", "plain target"]);
    await record.close();
  });

  test("shows what two consoles wrote at the same time, once", async () => {
    const place = await newPlace();
    const records = [await recordAt(place), await recordAt(place)];
    const ids = Array.from({ length: 60 }, (_, index) => `id-${index}`);
    await Promise.all(ids.map((id, index) => records[index % 2]?.append(entry(id))));
    for (const record of records) {
      expect((await idsOf(record)).toSorted()).toEqual(ids.toSorted());
      await record.close();
    }
  });
});

test("clusters that share a store have a record each, also after the file was moved away", async () => {
  const place = filePlace();
  const store = await Store.open(place, OWNER);
  const records = [
    await DatabaseAuditLog.open(store, ""),
    await DatabaseAuditLog.open(store.forCluster("other"), null),
  ];
  const appendToEach = (ids: readonly string[]) =>
    Promise.all(records.map((record, index) => record.append(entry(ids[index] ?? ""))));
  await appendToEach(["1", "2"]);
  expect(await Promise.all(records.map((record) => idsOf(record)))).toEqual([["1"], ["2"]]);
  if (place.kind === "file") await rename(place.path, `${place.path}.old`);
  await appendToEach(["3", "4"]);
  expect(await Promise.all(records.map((record) => idsOf(record)))).toEqual([["3"], ["4"]]);
  await Promise.all(records.map((record) => record.close()));
});

test("a record says so while PostgreSQL is away, and goes on when it is back", async (context) => {
  skipWithoutPostgres(context);
  const postgres = testPostgres();
  const record = await recordAt({ kind: "postgres", url: await postgres.newDatabase() });
  await record.append(entry("1"));
  await postgres.crash();
  await expect(record.append(entry("2"))).rejects.toThrow(/REDLOCK_DATABASE_URL failed/);
  await postgres.restart();
  await expect.poll(() => record.problem(), { timeout: 10_000 }).toBeNull();
  await record.append(entry("3"));
  expect(await idsOf(record)).toEqual(["3", "1"]);
  await record.close();
});

test("the file is its owner's only, and a new one is begun when it was moved away", async () => {
  const place = filePlace();
  const record = await recordAt(place);
  await record.append(entry("1"));
  const path = place.kind === "file" ? place.path : "";
  expect((await stat(path)).mode & 0o077).toBe(0);
  await rename(path, `${path}.old`);
  await record.append(entry("2"));
  expect(await idsOf(record)).toEqual(["2"]);
  await record.close();
});

test("a closed record takes no entry", async () => {
  const record = await recordAt(filePlace());
  await record.close();
  await expect(record.append(entry("1"))).rejects.toThrow();
});
