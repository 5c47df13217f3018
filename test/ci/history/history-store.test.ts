import { randomBytes } from "node:crypto";
import { expect, onTestFinished, test } from "vitest";
import { type DoubleHolder, historySchema, isServerEvent, type ServerEvent } from "@/lib/contract";
import { Notes, Store } from "@/lib/database";
import {
  DatabaseAuditLog,
  MeasurementRecorder,
  readHistory,
  readIncidents,
  readMoment,
  trimHistory,
  trimStore,
} from "@/lib/history";
import { writeHistoryRows } from "@/lib/history/recording/history-rows";
import { writeMeasurement } from "../../support/fakes/made-history";
import { incidentOf } from "../../support/fakes/view-fixtures";
import { DAY_MS, describeStores, entry, measurement, NOW, OWNER, stuck } from "../../support/servers/both-stores";

// Measurements and their limits, on a file of SQLite and on a PostgreSQL server.

describeStores("the store", (newPlace) => {
  async function openTwoConsoles(): Promise<[Store, MeasurementRecorder, MeasurementRecorder]> {
    const place = await newPlace();
    const [store, other] = [await Store.open(place, OWNER), await Store.open(place, { ...OWNER, console: "other" })];
    for (const each of [store, other]) onTestFinished(() => each.close());
    return [store, new MeasurementRecorder(store), new MeasurementRecorder(other)];
  }

  test("has each server event once, in its latest form, until the retention ends", async () => {
    const [store, first, second] = await openTwoConsoles();
    const eventAt = (at: number, more: Partial<ServerEvent> = {}): ServerEvent => ({
      ...{ id: String(at), kind: "flush", nodes: ["a"], at, until: at, lost: 0, holds: [] },
      ...more,
    });
    const loss = { lost: 1, holds: [{ id: "payroll", resource: "payroll", fingerprint: null }] };
    const evictions = eventAt(NOW - DAY_MS, { kind: "eviction" });
    first.addServerEvents([evictions, eventAt(NOW)]);
    const outdated = first.pending;
    await first.flush();
    const latest = [{ ...evictions, until: NOW + 9000 }, eventAt(NOW), eventAt(NOW + 5000, loss)];
    first.addServerEvents(latest);
    second.addServerEvents([eventAt(NOW + 4900, { ...loss, nodes: ["a", "b"] })]);
    for (const each of [first, second]) await each.flush();
    await writeHistoryRows(store, OWNER.console, outdated);
    first.addServerEvents(latest);
    expect(first.pending).toEqual([]);

    const range = { from: NOW, to: NOW + 10_000, tz: "UTC" };
    const read = async (filter = {}) => historySchema.parse(await readHistory(store, { ...range, ...filter }, NOW));
    const { events, summary } = await read();
    expect(events.filter(isServerEvent)).toMatchObject([{ ...loss, nodes: ["a", "b"] }, latest[1], latest[0]]);
    expect(summary).toContain("Flush on nodes a, b at 08:00: 1 lock lost (payroll).");
    for (const filter of [{ q: "flush payroll" }, { resource: "payroll" }])
      expect((await read(filter)).events).toMatchObject([loss]);
    expect((await readHistory(store, { ...range, q: "payroll" }, NOW, () => false)).events).toEqual([]);
    await trimStore(store, NOW + DAY_MS + 8000, { retentionMs: DAY_MS, maxBytes: null });
    expect((await read()).events.filter(isServerEvent)).toEqual([latest[0]]);
  });

  test("has the best report of each incident, also of two with the same values", async () => {
    const [store, first, second] = await openTwoConsoles();
    const report = (at: number, overlapMs: number, more: Partial<DoubleHolder> = {}): DoubleHolder =>
      incidentOf({ id: String(at), at, updatedAt: at + overlapMs, overlapMs, ...more });
    const read = async (recent: DoubleHolder[] = []) =>
      (await readIncidents(store, { since: NOW, list: () => recent }, NOW + DAY_MS)).incidents;
    for (const overlapMs of [100, 300, 200]) {
      first.addIncidents([report(NOW, overlapMs), report(NOW + 9000, overlapMs)]);
      await first.flush();
    }
    expect(await read()).toEqual([report(NOW + 9000, 300), report(NOW, 300)]);
    const active = report(NOW + 8990, 50, { oldHolderActiveAt: NOW + 9010 });
    second.addIncidents([active]);
    await second.flush();
    expect(await read([report(NOW, 400)])).toEqual([active, report(NOW, 400)]);
  });

  test("keeps what changed of the nodes, counts per ten seconds, and locks with a problem", async () => {
    const store = await Store.open(await newPlace(), OWNER);
    const measurements = new MeasurementRecorder(store);
    await writeMeasurement(measurements, measurement(NOW));
    await writeMeasurement(
      measurements,
      measurement(NOW + 4000, { problems: 1, periods: [{ ...stuck, from: NOW + 4000 }] }),
    );
    const nodes = [{ node: "a", state: "unreachable" }];
    await writeMeasurement(
      measurements,
      measurement(NOW + 12_000, { nodes, voting: 2, problems: 1, periods: [{ ...stuck, from: NOW + 4000 }] }),
    );

    const { database } = store;
    expect(
      await database.selectFrom("node_states").select(["at", "node", "state"]).orderBy("at").orderBy("node").execute(),
    ).toEqual([
      ...["a", "b", "c"].map((node) => ({ at: NOW, node, state: "admitted" })),
      { at: NOW + 12_000, node: "a", state: "unreachable" },
    ]);
    expect(await database.selectFrom("quorum").select(["at", "voting"]).orderBy("at").execute()).toEqual([
      { at: NOW, voting: 3 },
      { at: NOW + 12_000, voting: 2 },
    ]);
    expect(await database.selectFrom("lock_counts").select(["at", "held"]).orderBy("at").execute()).toEqual([
      { at: NOW, held: 5 },
      { at: NOW + 10_000, held: 5 },
    ]);
    expect(
      await database.selectFrom("problem_holds").select(["resource", "since", "until", "evidence"]).execute(),
    ).toEqual([{ resource: "job", since: NOW + 4000, until: NOW + 12_000, evidence: '["no_expiry"]' }]);
    await store.close();
  });

  test("keeps each status of a lock with its time", async () => {
    const store = await Store.open(await newPlace(), OWNER);
    const measurements = new MeasurementRecorder(store);
    const ratings = [
      { status: "blocking", severity: "warning" },
      { status: "stuck", severity: "critical" },
    ] as const;
    const [first, second] = ratings.map((rating) => ({ ...stuck, ...rating })) as [typeof stuck, typeof stuck];
    await writeMeasurement(measurements, measurement(NOW, { problems: 1, periods: [first] }));
    const periods = [
      { ...first, until: NOW + 10_000 },
      { ...second, from: NOW + 10_000 },
    ];
    await writeMeasurement(measurements, measurement(NOW + 15_000, { problems: 1, periods }));
    const moments = [
      await readMoment(store, NOW + 9000, Date.now()),
      await readMoment(store, NOW + 10_000, Date.now()),
    ];
    expect(moments.map(({ locks }) => locks)).toMatchObject(ratings.map((rating) => [rating]));
    await store.close();
  });

  test("keeps notes on a lock until they are taken back, once", async () => {
    const store = await Store.open(await newPlace(), OWNER);
    const notes = new Notes(store);
    const note = { at: NOW, person: "ann", text: "Ask the ledger team at nine. ☎" };
    for (const [id, resource] of ["job", "job", "other"].entries()) {
      await notes.add({ ...note, at: NOW + id, id: String(id), resource, ...(id > 0 && { text: `Note ${id}` }) });
    }
    expect((await notes.list("job")).map(({ id }) => id)).toEqual(["1", "0"]);
    expect(await notes.end("1", "other", NOW)).toBeNull();
    expect(await notes.end("1", "job", NOW)).not.toBeNull();
    expect(await notes.end("1", "job", NOW)).toBeNull();
    expect(await notes.list("job")).toEqual([{ ...note, id: "0", resource: "job" }]);
    expect(await notes.list()).toHaveLength(2);
    await store.close();
  });

  test("forgets old measurements but for the last state that a running console saw, and no action", async () => {
    const place = await newPlace();
    const store = await Store.open(place, OWNER);
    // Its last row is older, and says what it still sees.
    const other = await Store.open(place, { ...OWNER, console: "another" });
    await writeMeasurement(new MeasurementRecorder(other), measurement(NOW - 25 * DAY_MS, { voting: 3 }));
    await other.write(
      async (transaction) => void (await transaction.updateTable("runs").set({ until: NOW }).execute()),
    );
    await other.close();
    const record = await DatabaseAuditLog.open(store, "");
    await record.append({ ...entry("old"), at: 1 });
    const measurements = new MeasurementRecorder(store);
    for (const days of [30, 20, 1])
      await writeMeasurement(measurements, measurement(NOW - days * DAY_MS, { voting: days % 3 }));
    await trimHistory(store, NOW - 7 * DAY_MS);
    expect(await trimStore(store, NOW, { retentionMs: 7 * DAY_MS, maxBytes: 1e9 })).toBe(0);
    const { database } = store;
    expect(await database.selectFrom("lock_counts").select("at").execute()).toEqual([{ at: NOW - DAY_MS }]);
    expect(await database.selectFrom("quorum").select("at").orderBy("at").execute()).toEqual([
      { at: NOW - 25 * DAY_MS },
      { at: NOW - DAY_MS },
    ]);
    const states = await database.selectFrom("node_states").select(["at", "node"]).orderBy("at").execute();
    expect(states.map(({ at }) => (NOW - at) / DAY_MS)).toEqual([25, 25, 25, 1, 1, 1]);
    expect(await record.list({ limit: 9 })).toHaveLength(1);
    await record.close();
  });

  test("loses its oldest actions when it is too large, and those of another cluster only in a shared file", async () => {
    const place = await newPlace();
    const store = await Store.open(place, OWNER);
    const record = await DatabaseAuditLog.open(store, "");
    const other = await DatabaseAuditLog.open(await Store.open(place, { ...OWNER, cluster: "other" }), "");
    await other.append({ ...entry("other"), at: 0 });
    // PostgreSQL compresses text that repeats itself.
    const details = () => ({ long: randomBytes(1000).toString("hex") });
    await Promise.all(
      Array.from({ length: 300 }, (_, at) => record.append({ ...entry(String(at)), at, details: details() })),
    );
    const trim = (maxBytes: number | null) => trimStore(store, NOW, { retentionMs: 7 * DAY_MS, maxBytes });
    expect([await trim(null), await trim(2_000_000), await trim(500_000)]).toEqual([0, 0, store.isFile ? 31 : 30]);
    const kept = async () => (await record.list({ limit: 500 })).map(({ id }) => id);
    expect((await kept()).at(-1)).toBe("30");
    // Deleted rows no longer count, although they still take room on the disk.
    for (let times = 0; times < 20 && (await trim(500_000)) > 0; times += 1);
    expect(await trim(500_000)).toBe(0);
    expect((await kept()).length).toBeGreaterThan(50);
    expect(await other.list({ limit: 9 })).toMatchObject([
      store.isFile ? { action: "audit.trimmed" } : { id: "other" },
    ]);
    await Promise.all([record.close(), other.close()]);
  });
});
