import { expect, test } from "vitest";
import { describeAction } from "@/lib/contract";
import { Store } from "@/lib/database";
import { DatabaseAuditLog, MeasurementRecorder, readHistory, readMoment } from "@/lib/history";
import { writeMeasurement } from "../../support/fakes/made-history";
import { describeStores, entry, measurement, NOW, OWNER, stuck } from "../../support/servers/both-stores";

// What the pages read from the store about the past.

describeStores("the past", (newPlace) => {
  test("names revokes and force-expires separately in the summary", async () => {
    const store = await Store.open(await newPlace(), OWNER);
    const record = await DatabaseAuditLog.open(store, "");
    for (const id of ["1", "2"]) {
      await record.append({ ...entry(`f${id}`), target: id, action: "lock.force_expired", outcome: "expired" });
      await record.append({ ...entry(`r${id}`), target: id, action: "lock.revoked", outcome: "revoked" });
    }
    const { summary } = await readHistory(store, { from: NOW, to: NOW + 1000, tz: "UTC" }, Date.now());
    expect(summary).toContain("2 locks force-expired by ann");
    expect(summary).toContain("2 locks revoked by ann");
    await record.close();
  });

  test("counts a lock once in the summary when its force-expire is repeated", async () => {
    const store = await Store.open(await newPlace(), OWNER);
    const record = await DatabaseAuditLog.open(store, "");
    const forced = (id: string) => ({ ...entry(id), action: "lock.force_expired", details: {} });
    const items = Object.entries({ a: "partial", b: "partial", c: "none" }).map(([resource, outcome]) => ({
      resource,
      outcome,
    }));
    await record.append({ ...forced("1"), outcome: "partial", details: { resources: ["a", "b", "c"], items } });
    await record.append({ ...forced("2"), outcome: "partial" });
    await record.append({ ...forced("3"), at: NOW + 1, outcome: "expired" });
    const { summary } = await readHistory(store, { from: NOW, to: NOW + 1000, tz: "UTC" }, Date.now());
    expect(summary).toContain("2 locks force-expired by ann (a, b). Last action only partially applied: b.");
    await record.close();
  });

  test("does not call the finishing of a force-expire a new one", async () => {
    const store = await Store.open(await newPlace(), OWNER);
    const record = await DatabaseAuditLog.open(store, "");
    const forced = { action: "lock.force_expired", outcome: "expired" };
    await record.append({ ...entry("1"), ...forced, outcome: "partial", details: {} });
    await record.append({ ...entry("2"), ...forced, at: NOW + 1, actor: "ben", details: { oldKeysOnly: true } });
    const { summary, events } = await readHistory(store, { from: NOW, to: NOW + 1000, tz: "UTC" }, Date.now());
    expect(summary).toMatch(/1 lock force-expired by ann.*1 lock cleared of old keys by ben/);
    expect(summary).not.toContain("partially");
    const shown = events.flatMap((event) => (event.kind === "action" ? describeAction(event) : []));
    expect(shown).toEqual(["Force-expire finished", "Force-expire partially applied"]);
    await record.close();
  });

  test("counts the locks that were held or at risk together, and none twice", async () => {
    const store = await Store.open(await newPlace(), OWNER);
    const measurements = new MeasurementRecorder(store);
    for (const [step, counts] of [{ held: 1, at_risk: 1 }, { held: 1 }, { held: 0, at_risk: 1 }].entries()) {
      const measured = measurement(NOW + 10_000 * step);
      await writeMeasurement(measurements, { ...measured, counts: { ...measured.counts, ...counts } });
    }
    const { locks } = await readHistory(store, { from: NOW, to: NOW + 86_400_000, tz: "UTC" }, Date.now());
    expect(Math.max(...locks.map(({ withQuorum }) => withQuorum))).toBe(2);
    await store.close();
  });

  test("tells a night: outages, times without a console, who freed locks", async () => {
    const store = await Store.open(await newPlace(), OWNER);
    const record = await DatabaseAuditLog.open(store, "");
    const freed = { ...entry("1"), action: "lock.force_expired", outcome: "expired", reason: "INC-4711" };
    await record.append({ ...freed, at: NOW + 100_000 });
    const measurements = new MeasurementRecorder(store);
    const at = async (fromS: number, toS: number, voting: number) => {
      for (let second = fromS; second < toS; second += 10) {
        await writeMeasurement(measurements, measurement(NOW + 1000 * second, { voting }));
      }
    };
    await at(0, 60, 3);
    await at(60, 120, 1);
    await at(120, 180, 3);
    // No console for ten minutes.
    await at(780, 800, 3);
    const history = await readHistory(store, { from: NOW, to: NOW + 800_000, tz: "UTC" }, Date.now());
    expect(history.quorum.map((each) => [(each.at - NOW) / 1000, each.voting])).toEqual([
      [0, 3],
      [60, 1],
      [120, 3],
      [170.001, null],
      [780, 3],
    ]);
    expect(history.locks).toHaveLength(20);
    expect(history.nodes[0]?.states.map(({ at, state }) => [(at - NOW) / 1000, state])).toEqual([
      [0, "admitted"],
      [170.001, "unknown"],
      [780, "admitted"],
    ]);
    expect(history.events).toMatchObject([
      { kind: "gap", at: NOW + 170_001, until: NOW + 780_000 },
      { kind: "action", action: "lock.force_expired", reason: "INC-4711", resources: 2 },
      { kind: "outage", at: NOW + 60_000, until: NOW + 120_000, voting: 1 },
    ]);
    expect(history.summary).toBe(
      "15 Jan 2027, 08:00 to 08:13 UTC. 08:01 to 08:02 (1m) no quorum. 1 lock force-expired by ann (a), reason: INC-4711. " +
        "No data for 08:02 to 08:13.",
    );
    await record.close();
  });

  test.each([
    ["its start", 594, 700],
    ["its end", 0, 100],
    ["both", 300, 310],
  ])("gives an outage its real start and length when the range cuts off %s", async (_, fromS, toS) => {
    const store = await Store.open(await newPlace(), OWNER);
    const measurements = new MeasurementRecorder(store);
    for (let second = 0; second <= 700; second += 10) {
      const isOut = second >= 60 && second < 600;
      const measured = measurement(NOW + 1000 * second, { voting: isOut ? 1 : 3 });
      measurements.observe({ ...measured, nodes: [{ node: "a", state: isOut ? "unreachable" : "admitted" }] });
    }
    await writeMeasurement(measurements, measurement(NOW + 710_000));
    const range = { from: NOW + 1000 * fromS, to: NOW + 1000 * toS, tz: "UTC" };
    const { events, summary } = await readHistory(store, range, NOW + 710_000);
    const period = { at: NOW + 60_000, until: NOW + 600_000 };
    expect(events).toMatchObject([
      { kind: "outage", ...period },
      { kind: "node", ...period },
    ]);
    expect(summary).toMatch(/08:01.*08:10.* no quorum/);
    await store.close();
  });

  test("finds an action by the words that the page shows for it", async () => {
    const store = await Store.open(await newPlace(), OWNER);
    const record = await DatabaseAuditLog.open(store, "");
    const actions = { "alerts.muted": "muted", "alerts.unmuted": "unmuted", "lock.force_expired": "partial" };
    for (const [action, outcome] of Object.entries(actions)) await record.append({ ...entry(action), action, outcome });
    const find = async (q: string) => (await record.list({ q, limit: 10 })).map(({ outcome }) => outcome).sort();
    expect(await find("silence")).toEqual(["muted", "unmuted"]);
    expect(await find("Silence ended")).toEqual(["unmuted"]);
    expect(await find("partially applied")).toEqual(["partial"]);
    await record.close();
  });

  test("shows the seconds between a crash and the next start, also right after it", async () => {
    const store = await Store.open(await newPlace(), OWNER);
    await writeMeasurement(new MeasurementRecorder(store), measurement(NOW, { voting: 1 }));
    await writeMeasurement(new MeasurementRecorder(store), measurement(NOW + 4000));
    const { events } = await readHistory(store, { from: NOW, to: NOW + 10_000, tz: "UTC" }, Date.now());
    expect(events).toMatchObject([
      { kind: "gap", at: NOW + 1, until: NOW + 4000 },
      // Measured once, just before the crash.
      { kind: "outage", at: NOW, isEndKnown: false, voting: 1 },
    ]);
    await store.close();
  });

  test("finds events by word, resource, person and kind", async () => {
    const store = await Store.open(await newPlace(), OWNER);
    const record = await DatabaseAuditLog.open(store, "");
    const more = { correlationId: "2", actor: "ben", target: "50%_off", reason: "Deploy", details: {} };
    await record.append({ ...entry("1"), action: "lock.force_expired" });
    await record.append({ ...entry("2"), ...more, phase: "intent", outcome: null });
    const run = { problems: 1, periods: [stuck] };
    for (let second = 0; second <= 60; second += 10)
      await writeMeasurement(new MeasurementRecorder(store), measurement(NOW + 1000 * second, run));
    const find = async (filter: object) => {
      const { events } = await readHistory(
        store,
        { from: NOW - 1, to: NOW + 60_000, tz: "UTC", ...filter },
        Date.now(),
      );
      return events.map((event) => (event.kind === "action" ? event.target : event.kind));
    };
    expect(await find({ kind: "action" })).toEqual(["50%_off", "a"]);
    expect(await find({ q: "force-expire ANN" })).toEqual(["a"]);
    expect(await find({ q: "0%_o" })).toEqual(["50%_off"]);
    expect(await find({ actor: "ben" })).toEqual(["50%_off"]);
    expect(await find({ action: "node,lock.acquired" })).toEqual(["50%_off"]);
    expect(await find({ resource: "b" })).toEqual(["a"]);
    expect(await find({ resource: "job" })).toEqual(["ttl"]);
    expect(await find({ q: "nothing has this" })).toEqual([]);
    await record.close();
  });

  test("shows nodes and problem locks as they were", async () => {
    const store = await Store.open(await newPlace(), OWNER);
    const measurements = new MeasurementRecorder(store);
    const nodes = [{ node: "a", state: "unreachable" }];
    await writeMeasurement(measurements, measurement(NOW, { problems: 1, periods: [stuck] }));
    await writeMeasurement(
      measurements,
      measurement(NOW + 10_000, { nodes, voting: 2, problems: 1, periods: [stuck] }),
    );
    await writeMeasurement(measurements, measurement(NOW + 20_000, { nodes, voting: 2 }));
    const { voting, nodes: states, problems, locks } = await readMoment(store, NOW + 10_000, Date.now());
    expect([voting, problems, locks.map(({ resource }) => resource)]).toEqual([2, 1, ["job"]]);
    expect(states.map(({ node, state }) => `${node} ${state}`)).toEqual(["a unreachable", "b admitted", "c admitted"]);
    expect((await readMoment(store, NOW + 15_000, Date.now())).locks).toEqual([]);
    const { events } = await readHistory(store, { from: NOW, to: NOW + 22_000, tz: "UTC", kind: "ttl" }, Date.now());
    expect(events).toMatchObject([{ at: NOW, until: NOW + 10_000, name: "job", evidence: ["no_expiry"] }]);
    expect((await readMoment(store, NOW - 60_000, Date.now())).voting).toBeNull();
    await store.close();
  });
});
