import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import {
  copyFileSync,
  existsSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { gunzipSync } from "node:zlib";
import { sql } from "kysely";
import { expect, test } from "vitest";
import { readState } from "@/lib/alerts/state";
import { createHold, type DoubleHolder, type HoldRecord, maskIds, type PatternStats, type Rule } from "@/lib/contract";
import {
  createBackup,
  Notes,
  readValue,
  restoreBackup,
  Sessions,
  Store,
  StoredRules,
  type StorePlace,
} from "@/lib/database";
import { withConnection } from "@/lib/database/database";
import { readDeletions } from "@/lib/database/deletions";
import { readSchemaVersion } from "@/lib/database/migrator";
import {
  DatabaseAuditLog,
  HoldRecorder,
  MeasurementRecorder,
  readHolds,
  readHoldsOf,
  readMoment,
  readStats,
} from "@/lib/history";
import { writeMeasurement } from "../../support/fakes/made-history";
import { describeStores, entry, filePlace, measurement, NOW, OWNER, stuck } from "../../support/servers/both-stores";
import { findPsql } from "../../support/servers/postgres";

/** The names in the released samples. Only SQLite accepted the last one. */
const RELEASED = ["orders:42", "a\\x00%_☎", "looks\x01\x10\x10\x10\x10escaped", "lock:nul\0x"];
const LONG = randomBytes(6000).toString("hex");
const NAMES = [...RELEASED, "lock:nul\0y", "\0ff", "x\ud800", "x\udcff", "x\ufffd", "Ärger🔒", `${LONG}1`, `${LONG}2`];

/** What the commit that wrote a sample read from it at the time `at`. */
interface ReleasedReadings {
  readonly at: number;
  readonly tables: Record<string, string[]>;
  readonly holds: HoldRecord[];
  readonly patterns: PatternStats[];
}

const readSample = (name: string, commit = "d922d57"): Buffer =>
  gunzipSync(readFileSync(`test/released/data/${commit}-${name}.gz`));

function unpack(name: string, path: string): void {
  for (const suffix of ["", "-wal"]) writeFileSync(path + suffix, readSample(name + suffix));
}

function loadSample(place: StorePlace, commit: string): void {
  const input = readSample(place.kind === "file" ? "console.db" : "postgres.sql", commit);
  if (place.kind === "file") writeFileSync(place.path, input);
  else execFileSync(findPsql(), ["-Xq", place.url], { input });
}

async function withStore<Result>(
  place: StorePlace,
  work: (store: Store, audit: DatabaseAuditLog) => Promise<Result>,
): Promise<Result> {
  const store = await Store.open(place, OWNER);
  return work(store, await DatabaseAuditLog.open(store, null)).finally(() => store.close());
}

async function fill(store: Store, audit: DatabaseAuditLog): Promise<void> {
  const recorder = new HoldRecorder(store, Date.now);
  for (const [index, name] of NAMES.entries()) {
    const id = String(index);
    await audit.append({
      ...entry(id),
      target: name,
      actor: name,
      reason: name,
      details: { resources: [`2:${name}`] },
    });
    await new Notes(store).add({ id, at: NOW, person: name, resource: name, text: name });
    const hold = {
      ...createHold(name, "0a1b2c3d", NOW - 5),
      pattern: maskIds(name),
      end: "released",
      endedAt: NOW,
      seenAt: NOW,
    } as const;
    const changes = { ended: [{ hold, isStored: true, areWaitersKnown: false }], stored: [{ hold, isNotable: false }] };
    recorder.add({ ...changes, inferred: [], waitedMs: new Map() }, NOW, { observedMs: 1000, polledMs: 0 });
  }
  await recorder.flush();
  const periods = NAMES.map((resource) => ({ ...stuck, resource }));
  const doubleHolders = periods.map((lock) => ({ id: lock.resource, at: NOW, lock }) as unknown as DoubleHolder);
  const nodes = NAMES.map((node) => ({ node, state: "admitted" }));
  const measurements = new MeasurementRecorder(store);
  measurements.addServerEvents([
    { id: "1", kind: "flush", nodes: [...NAMES], at: NOW, until: NOW, lost: 0, holds: [] },
  ]);
  await writeMeasurement(measurements, measurement(NOW, { periods, doubleHolders, nodes }));
  await audit.problem();
}

async function readTables({ database }: Store): Promise<Record<string, string[]>> {
  const tables: Record<string, string[]> = {};
  for (const table of await database.introspection.getTables()) {
    const name = table.name.replace(/^redlock_/, "");
    if (name === "console_migrations") continue;
    const { rows } = await sql`SELECT * FROM ${sql.table(name)}`.execute(database);
    if (rows.length > 0) tables[name] = rows.map((row) => JSON.stringify(row)).sort();
  }
  return tables;
}

const parseRows = (tables: Record<string, string[]>): Record<string, unknown[]> =>
  Object.fromEntries(Object.entries(tables).map(([name, rows]) => [name, rows.map((row) => JSON.parse(row))]));

function expectNames(place: StorePlace, names: readonly string[]): Promise<void> {
  return withStore(place, async (store, audit) => {
    for (const resource of names) {
      expect(await audit.list({ resource, limit: 9 })).toMatchObject([{ target: resource, reason: resource }]);
      expect(await new Notes(store).list(resource)).toMatchObject([{ resource, text: resource }]);
    }
    const problems = await store.database.selectFrom("problem_holds").select("resource").execute();
    expect(problems.map(({ resource }) => resource).sort()).toEqual(names.toSorted());
  });
}

describeStores("stored data", (newPlace) => {
  test("any text survives in every table and filter, and in a backup that is moved alone", async () => {
    const [backup, moved] = [filePlace().path, filePlace().path];
    const source = await newPlace();
    const expected = await withStore(source, async (store, audit) => {
      await fill(store, audit);
      const tables = await readTables(store);
      await store.database.insertInto("sessions").values({ id: "s", until: NOW, basis: "", person: "{}" }).execute();
      expect(await createBackup(source, backup)).toBe(NAMES.length);
      return tables;
    });
    expect(Object.keys(expected)).toHaveLength(13);
    expect(statSync(backup).mode & 0o777).toBe(0o600);
    copyFileSync(backup, moved);
    const target = await newPlace();
    for (const isNew of [true, false])
      expect(await restoreBackup(moved, target)).toEqual({
        isNew,
        entries: NAMES.length,
        mayBeIncomplete: false,
        warnings: [],
      });
    await expectNames(target, NAMES);
    await withStore(target, async (store, audit) => {
      expect(await readTables(store)).toEqual(expected);
      expect(await new Sessions(store).find("s")).toBeNull();
      for (const name of NAMES) {
        for (const filter of [{ q: name }, { actor: name }, { resource: `2:${name}` }]) {
          expect(await audit.list({ ...filter, limit: 9 })).toMatchObject([{ target: name }]);
        }
        expect(await readHoldsOf(store, name, { from: 0, to: NOW, limit: 9 })).toMatchObject([{ end: "released" }]);
        const { patterns } = await readStats(store, { from: NOW, to: NOW }, NOW, maskIds(name));
        expect(patterns).toMatchObject([{ pattern: maskIds(name) }]);
      }
    });
  });

  test("a released database is backed up without being migrated, and opens whole", async () => {
    const place = await newPlace();
    if (place.kind === "file") unpack("console.db", place.path);
    else execFileSync(findPsql(), ["-Xq", place.url], { input: readSample("postgres.sql") });
    const [backup, target] = [filePlace(), filePlace()];
    await createBackup(place, backup.path);
    for (const each of [place, backup])
      expect(await withConnection(each, "raw", readSchemaVersion)).toBe("0003_history");
    await restoreBackup(backup.path, target);
    for (const each of [place, target]) await expectNames(each, RELEASED.slice(0, place.kind === "file" ? 4 : 3));
  });

  test("a trimmed database of version 0.7.0 and its backup open whole, with deletions and lower bounds", async () => {
    const [place, backup, target] = [await newPlace(), filePlace(), await newPlace()];
    loadSample(place, "5d3fc582");
    const { at, tables, ...released } = JSON.parse(readSample("read.json", "5d3fc582").toString())[place.kind];
    await createBackup(place, backup.path);
    await restoreBackup(backup.path, target);
    expect(parseRows(await withStore(place, readTables))).toMatchObject(parseRows(tables));
    for (const each of [place, target])
      await withStore(each, async (store, audit) => {
        const holds = await readHoldsOf(store, "lock:newsletter", { from: 0, to: at, limit: 99 });
        const entries = await audit.list({ limit: 99 });
        expect({ holds, entries, deletions: await readDeletions(store.database, "main") }).toMatchObject(released);
        expect(entries[0]).toMatchObject({ action: "audit.trimmed", details: { entries: 1 } });
        for (const records of [holds, holds.flatMap(({ renewedAt }) => renewedAt)])
          expect(records).toContainEqual(expect.objectContaining({ isTtlLowerBound: true }));
        const { gaps } = await readHolds(store, { resource: "order:1", pattern: "order:*", holds: [], limit: 9 }, at);
        expect(gaps).toContainEqual(
          expect.objectContaining({ deleted: true, reason: expect.stringContaining("REDLOCK_STORE_MAX_MB") }),
        );
      });
  });

  test("a database of version 0.8.0 and its backup open whole, with overwrites and the endings of alerts", async () => {
    const [place, backup, target] = [await newPlace(), filePlace(), await newPlace()];
    loadSample(place, "9d6d5b83");
    const { at, ...released } = JSON.parse(readSample("read.json", "9d6d5b83").toString())[place.kind];
    await createBackup(place, backup.path);
    await restoreBackup(backup.path, target);
    for (const each of [place, target])
      await withStore(each, async (store, audit) => {
        const holds = await readHoldsOf(store, "heartbeat", { from: 0, to: at, limit: 99 });
        const alerts = readState(await readValue(store.database, "alerts main"));
        expect({ holds, alerts, entries: await audit.list({ limit: 99 }) }).toMatchObject(released);
        expect(holds.map(({ overwrite }) => overwrite).sort()).toEqual(["replaced", "rewritten"]);
        expect(alerts.messages).toMatchObject([{ ending: { text: "The hold had its value replaced." } }]);
      });
  });

  test("a released database of migration 0006 opens whole, with its holds and their statistics", async () => {
    const place = await newPlace();
    loadSample(place, "8181e103");
    expect(await withConnection(place, "raw", readSchemaVersion)).toBe("0006_holds");
    const released: ReleasedReadings = JSON.parse(readSample("read.json", "8181e103").toString())[place.kind];
    const { at } = released;
    await withStore(place, async (store) => {
      expect(parseRows(await readTables(store))).toMatchObject(parseRows(released.tables));
      const holds: HoldRecord[] = [];
      for (const name of ["orders:1", "orders:2", "report", "Ärger🔒", "leader"])
        holds.push(...(await readHoldsOf(store, name, { from: 0, to: at, limit: 9 })));
      // Nothing reads that field any more, so it has no default.
      expect(holds.map((hold) => ({ renewedAtPercent: null, ...hold }))).toMatchObject(released.holds);
      expect(holds).toMatchObject([
        { end: "expired", releasedAt: expect.any(Number) },
        { end: "released", client: { name: "billing" } },
        { end: "released", client: { name: "mail" } },
        { end: "released", waits: [{ client: { name: "mail" } }] },
        { end: "released", renewals: 3 },
        { end: "force_expired", actions: [{ reason: "holder crashed" }] },
        { end: null },
      ]);
      const { patterns } = await readStats(store, { from: at - 3_600_000, to: at }, at);
      // Patterns with equal counts come in any order.
      expect(patterns).toHaveLength(released.patterns.length);
      for (const stats of released.patterns)
        expect(patterns.find(({ pattern }) => pattern === stats.pattern)).toMatchObject(stats);
      expect(patterns[0]).toMatchObject({ pattern: "orders:*", holds: 4, expired: 1 });
    });
  });

  test("a released database of migration 0005 still shows its stuck locks, and keeps its hold times", async () => {
    const place = await newPlace();
    loadSample(place, "961c706c");
    expect(await withConnection(place, "raw", readSchemaVersion)).toBe("0005_problem_status");
    await withStore(place, async (store, audit) => {
      expect(await audit.list({ limit: 9 })).toMatchObject([{ id: "1", outcome: "acquired" }]);
      expect((await readMoment(store, NOW + 5000, Date.now())).locks).toMatchObject([
        { resource: "job", status: "blocking", severity: "warning", evidence: ["queue_stalled"] },
      ]);
      expect(await store.database.selectFrom("hold_times").select(["name", "p50", "p99"]).execute()).toEqual([
        { name: "orders:*", p50: 50, p99: 99 },
      ]);
    });
  });

  test("a released database of migration 0004 opens whole, and is backed up with the rules added to it", async () => {
    const [place, backup, target] = [await newPlace(), filePlace(), await newPlace()];
    loadSample(place, "f8b98465");
    expect(await withConnection(place, "raw", readSchemaVersion)).toBe("0004_any_text");
    const names = NAMES.map((name) => name.replace(LONG, "long".repeat(3000)));
    const rules = names.slice(0, -2).map(
      (pattern, id): Rule => ({
        id: String(id),
        pattern,
        kind: "locks",
        expectedHoldMs: 500,
        runbookUrl: null,
        author: pattern,
        time: NOW,
      }),
    );
    await withStore(place, async (store) => {
      const released: Record<string, string[]> = JSON.parse(readSample("rows.json", "f8b98465").toString());
      const problem_holds = released.problem_holds?.map((row) =>
        JSON.stringify({ ...JSON.parse(row), status: null, severity: null, client: null }),
      );
      expect(await readTables(store)).toMatchObject({ ...released, problem_holds });
      await Promise.all(rules.map((rule) => new StoredRules(store, () => {}).save(rule)));
    });
    await createBackup(place, backup.path);
    await restoreBackup(backup.path, target);
    await expectNames(target, names);
    const loaded: Set<Rule>[] = [];
    await withStore(target, async (store) => {
      for (const cluster of ["main", "mai"])
        await new StoredRules(store.forCluster(cluster), (all) => loaded.push(new Set(all))).load();
    });
    expect(loaded).toEqual([new Set(rules), new Set()]);
  });

  test("a released backup restores completely or not at all, stays unchanged, and needs its -wal file", async () => {
    const { path } = filePlace();
    unpack("backup.db", path);
    const target = await newPlace();
    await expect(restoreBackup(path, target, interrupt)).rejects.toThrow("interrupted");
    if (target.kind === "file") expect(existsSync(target.path)).toBe(false);
    await withStore(target, readTables);
    await expect(restoreBackup(path, target, interrupt)).rejects.toThrow("interrupted");
    expect(await withStore(target, readTables)).toEqual({});
    await restoreBackup(path, target);
    await expectNames(target, RELEASED.slice(0, 3));
    for (const suffix of ["", "-wal"])
      expect(readFileSync(path + suffix).equals(readSample(`backup.db${suffix}`))).toBe(true);
    expect(existsSync(`${path}-shm`)).toBe(false);
    rmSync(`${path}-wal`);
    await expect(restoreBackup(path, target)).rejects.toThrow("-wal file may be missing");
  });

  test("an invalid entry fails alone, and an interrupted backup leaves no file", async () => {
    const place = await newPlace();
    await withStore(place, async (_, audit) => {
      const entries = [entry("1"), { ...entry("2"), actor: null as unknown as string }, entry("3")];
      const results = await Promise.allSettled(entries.map((each) => audit.append(each)));
      expect(results.map(({ status }) => status)).toEqual(["fulfilled", "rejected", "fulfilled"]);
      expect(await audit.list({ limit: 9 })).toEqual([entry("3"), entry("1")]);
    });
    const path = join(filePlace().path, "backup.db");
    await expect(createBackup(place, path, interrupt)).rejects.toThrow("interrupted");
    expect(readdirSync(dirname(path))).toEqual([]);
  });
});

function interrupt(): never {
  throw new Error("interrupted");
}

test("a closed database is complete without its -wal file; a damaged one is named, and the advice repairs it", async () => {
  const [place, moved, backup] = [filePlace(), filePlace(), filePlace()];
  await withStore(place, fill);
  const bytes = readFileSync(place.path);
  writeFileSync(moved.path, bytes);
  await expectNames(moved, NAMES);
  await createBackup(moved, backup.path);
  const truncated = [0, 4096, 10 * 4096, -1000, -4096].map((end) => bytes.subarray(0, end));
  const overwritten = [0, 20 * 4096].map((start) => Buffer.from(bytes).fill(7, start, start + 4096));
  for (const damaged of [...truncated, ...overwritten]) {
    const [broken, unused] = [filePlace(), filePlace()];
    writeFileSync(broken.path, damaged);
    utimesSync(broken.path, 0, 0);
    await expect(restoreBackup(broken.path, unused)).rejects.toThrow("the backup is damaged");
    await expect(Store.open(broken, OWNER)).rejects.toThrow(/is damaged.*redlock-console restore/);
    await expect(createBackup(broken, unused.path)).rejects.toThrow("is damaged");
    expect(existsSync(unused.path)).toBe(false);
    expect(readFileSync(broken.path).equals(damaged)).toBe(true);
    if (damaged !== overwritten.at(-1)) continue;
    for (const suffix of ["", "-wal", "-shm"]) rmSync(broken.path + suffix, { force: true });
    await restoreBackup(backup.path, broken);
    await expectNames(broken, NAMES);
  }
});
