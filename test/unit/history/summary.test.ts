import { expect, test } from "vitest";
import type { DoubleHolder, History } from "@/lib/contract";
import { Store } from "@/lib/database";
import { DatabaseAuditLog, MeasurementRecorder, readHistory } from "@/lib/history";
import { nodeFailuresIn, outagesIn } from "@/lib/history/past/outages";
import { summaryOf } from "@/lib/history/past/summary";
import { writeMeasurement } from "../../support/fakes/made-history";
import { entry, filePlace, measurement, NOW, OWNER, stuck } from "../../support/servers/both-stores";

const at = (time: string) => Date.parse(`2026-12-20T${time}Z`);
const RANGE = { from: at("00:00"), to: at("08:00") };
const QUIET = {
  outages: [],
  freed: [],
  doubleHolders: [],
  serverEvents: [],
  gaps: [],
  stuck: [],
  releaseRequests: [],
  nodeFailures: [],
};

const quorum = (...steps: [time: string, voting: number | null][]): History["quorum"] =>
  steps.map(([time, voting]) => ({ at: at(time), voting, n: 5 }));
const away = (node: string, from: string, until: string) => ({
  node,
  states: [
    { at: at(from), state: "unreachable" },
    { at: at(until), state: "admitted" },
  ],
});

test("an outage has its smallest number of votes and the nodes that were away, and ends when nothing is known of its end", () => {
  const lanes = {
    quorum: quorum(["00:00", 5], ["01:00", 2], ["01:10", 1], ["01:20", 3], ["05:00", 2], ["05:30", null], ["06:00", 5]),
    nodes: [away("a", "00:30", "01:05"), away("b", "02:00", "03:00")],
  };
  expect(outagesIn(lanes)).toEqual([
    { kind: "outage", at: at("01:00"), until: at("01:20"), isEndKnown: true, voting: 1, n: 5, nodes: ["a"] },
    { kind: "outage", at: at("05:00"), until: at("05:30"), isEndKnown: false, voting: 2, n: 5, nodes: [] },
  ]);
});

test("the summary has who did what, in the reader's time zone", () => {
  const outages = outagesIn({ quorum: quorum(["00:00", 5], ["02:53", 2], ["04:12", 5]), nodes: [] });
  const doubleHolders = [
    { at: at("04:20"), lock: { resource: "invoice:run" }, cause: { kind: "forced" } } as unknown as DoubleHolder,
  ];
  const resources = Array.from({ length: 41 }, (_, index) => `job:${index}`);
  const freed = [{ verb: "revoked" as const, actor: "mira", reason: "INC-4711", resources, partial: ["job:7"] }];
  expect(summaryOf(RANGE, { ...QUIET, outages, doubleHolders, freed }, "Europe/Berlin")).toBe(
    "20 Dec 2026, 01:00 to 09:00 CET. 03:53 to 05:12 no quorum. " +
      "41 locks revoked by mira (job:0, job:1, job:2 and 38 more), reason: INC-4711. Last action only partially applied: job:7. " +
      "One possible overlap: invoice:run at 05:20 (also expected if the force-expired holder was dead).",
  );
});

test("a lock with many overlaps is named once", () => {
  const doubleHolders = ["04:20", "03:10"].map(
    (time) => ({ at: at(time), lock: { resource: "mail" }, cause: { kind: "restarted" } }) as unknown as DoubleHolder,
  );
  expect(summaryOf(RANGE, { ...QUIET, doubleHolders }, "UTC")).toContain("2 possible overlaps: mail (last at 04:20).");
  const active = doubleHolders.map((each) => ({ ...each, oldHolderActiveAt: each.at }));
  expect(summaryOf(RANGE, { ...QUIET, doubleHolders: active }, "UTC")).toContain(
    "2 confirmed overlaps: mail (last at 04:20).",
  );
  const sampled = active.map((each): DoubleHolder => ({ ...each, cause: { ...each.cause, kind: "outlasted_ttl" } }));
  expect(summaryOf(RANGE, { ...QUIET, doubleHolders: sampled }, "UTC")).toContain(
    "At least 2 confirmed overlaps: mail",
  );
});

test("many outages are counted, with the longest one", () => {
  const steps = [1, 2, 3, 4].flatMap((hour): [string, number][] => [
    [`0${hour}:00`, 1],
    [`0${hour}:${hour}0`, 5],
  ]);
  const outages = outagesIn({ quorum: quorum(...steps), nodes: [] });
  expect(summaryOf(RANGE, { ...QUIET, outages }, "UTC")).toMatch(
    /4 outages \(no quorum\), total 1h 40m, longest 04:00 to 04:40\./,
  );
});

test("a quiet night is called so, but a time without a console is not", () => {
  expect(summaryOf(RANGE, QUIET, "UTC")).toMatch(/No outages, force-expires or revokes\.$/);
  const all = summaryOf(RANGE, { ...QUIET, gaps: [{ at: RANGE.from, until: null }] }, "UTC");
  expect(all).not.toContain("There was a quorum");
  expect(all).toMatch(/No data for 00:00 to 08:00\./);
});

test("a period over the reader's midnight has both dates", () => {
  expect(summaryOf(RANGE, { ...QUIET, gaps: [{ at: RANGE.from, until: null }] }, "America/New_York")).toContain(
    "No data for 19 Dec 19:00 to 20 Dec 03:00.",
  );
});

test("the summary names nodes that are still unavailable, and a short outage by its minute", () => {
  const nodes = [away("a", "06:26", "06:27"), { node: "b", states: [{ at: at("06:26"), state: "unreachable" }] }];
  const outages = outagesIn({ quorum: quorum(["06:26:00", 2], ["06:26:02.700", 3]), nodes });
  expect(summaryOf(RANGE, { ...QUIET, outages, nodeFailures: nodeFailuresIn({ nodes }) }, "UTC")).toContain(
    "UTC. 06:26 (2.7s) no quorum. 1 node still unavailable at 08:00: b (no reply).",
  );
});

test("the summary adds up the downtime of nodes that are no longer known to be unavailable", () => {
  const states = (...steps: [time: string, state: string][]) => steps.map(([time, state]) => ({ at: at(time), state }));
  const nodes = [
    { node: "a", states: states(["01:00", "unreachable"], ["01:05", "unknown"]) },
    { node: "b", states: states(["02:00", "unreachable"], ["02:10", "quarantined"], ["02:11", "admitted"]) },
    { node: "c", states: states(["03:00", "degraded"], ["04:00", "admitted"]) },
    { node: "d", states: states(["03:00", "unreachable"], ["04:00", "admitted"], ["07:00", "unreachable"]) },
  ];
  expect(summaryOf(RANGE, { ...QUIET, nodeFailures: nodeFailuresIn({ nodes }) }, "UTC")).toContain(
    "1 node still unavailable at 08:00: d (no reply). 2 nodes unavailable earlier: b (11m), a (5m or longer).",
  );
});

test("summarizes stuck locks and release requests, whatever the event filter", async () => {
  const store = await Store.open(filePlace(), OWNER);
  const record = await DatabaseAuditLog.open(store, "");
  for (const outcome of ["released", "still_held", "refused"])
    await record.append({ ...entry(outcome), at: NOW, action: "lock.release_requested", outcome });
  const lock = {
    ...stuck,
    status: "stuck" as const,
    evidence: ["stopped_renewing" as const],
  };
  await writeMeasurement(new MeasurementRecorder(store), measurement(NOW, { problems: 1, periods: [lock] }));
  const { summary } = await readHistory(store, { from: NOW, to: NOW + 1000, tz: "UTC", kind: "gap" }, Date.now());
  expect(summary).toContain(
    `1 stuck lock: ${stuck.resource}. Still stuck at the last sample: ${stuck.resource}. 2 release requests by ann (1 confirmed released).`,
  );
  await record.close();
});

test("the summary escapes invisible characters in lock names", () => {
  const resource = "job\n";
  const event = {
    kind: "stuck" as const,
    at: RANGE.from,
    until: null,
    name: resource,
    locks: 1,
    severity: "critical" as const,
    evidence: [],
  };
  const doubleHolders = [{ at: at("04:20"), lock: { resource }, cause: { kind: "forced" } } as unknown as DoubleHolder];
  const summary = summaryOf(
    RANGE,
    { ...QUIET, stuck: [{ event, resources: [resource], unresolved: [] }], doubleHolders },
    "UTC",
  );
  expect(summary).toContain("1 stuck lock: job\\x0a. One possible overlap: job\\x0a at 04:20 ");
});

test("the summary names the locks that are still stuck, and those with an unusual TTL", () => {
  const event = { at: RANGE.from, until: null, name: "job:*", locks: 2, severity: "critical" as const, evidence: [] };
  const stuck = [
    { event: { ...event, kind: "stuck" as const }, resources: ["job:1", "job:2"], unresolved: ["job:2"] },
    { event: { ...event, kind: "ttl" as const }, resources: ["migrate"], unresolved: ["migrate"] },
  ];
  expect(summaryOf(RANGE, { ...QUIET, stuck }, "UTC")).toContain(
    "2 stuck locks: job:1, job:2. Still stuck at the last sample: job:2. 1 lock with no TTL or an unusual TTL: migrate.",
  );
});

test("actions and overlaps that are not named are counted", () => {
  const verbs = ["force-expired", "force-expired", "force-expired", "force-expired", "revoked"] as const;
  const freed = verbs.map((verb) => ({ verb, actor: "mira", reason: null, resources: ["a", "b"], partial: [] }));
  const overlap = { at: at("04:20"), lock: { resource: "job" }, cause: { kind: "forced" } } as unknown as DoubleHolder;
  const doubleHolders = Array(5)
    .fill(overlap)
    .map((each, index) => ({ ...each, lock: { resource: `job:${index}` } }));
  expect(summaryOf(RANGE, { ...QUIET, freed, doubleHolders }, "UTC")).toMatch(
    /2 locks force-expired in other actions: a, b\. 2 locks revoked in other actions: a, b\. 5 possible overlaps: .* and 2 more /,
  );
});

test("a node that was started without its data is told apart from one that kept it", async () => {
  const store = await Store.open(filePlace(), OWNER);
  const record = await DatabaseAuditLog.open(store, "");
  for (const data of ["keep", "empty"])
    await record.append({ ...entry(data), at: NOW, action: "node.healed", target: "b", details: { data } });
  const { events } = await readHistory(store, { from: NOW, to: NOW + 1000, tz: "UTC", kind: "action" }, Date.now());
  expect(events.map((event) => event.kind === "action" && event.subject)).toEqual(["b (empty start)", undefined]);
  await record.close();
});

test("a bulk action is shown under the lock that was searched for", async () => {
  const store = await Store.open(filePlace(), OWNER);
  const record = await DatabaseAuditLog.open(store, "");
  const details = { resources: ["import:1", "import:20", "import:10", "import:2"] };
  await record.append({ ...entry("bulk"), at: NOW, action: "lock.force_expired", target: "import:1", details });
  const findShown = async (filter: object): Promise<unknown[]> => {
    const { events } = await readHistory(store, { from: NOW, to: NOW + 1, tz: "UTC", kind: "action", ...filter }, NOW);
    return events.map((event) => event.kind === "action" && (event.subject ?? event.target));
  };
  expect(await findShown({ q: "force-expire IMPORT:2" })).toEqual(["import:2"]);
  expect(await findShown({ resource: "import:10" })).toEqual(["import:10"]);
  for (const filter of [{}, { q: "import:1" }, { resource: "import:1" }])
    expect(await findShown(filter)).toEqual(["import:1"]);
  await record.close();
});

test("a history says when it has only the newest events of a kind that was asked for", async () => {
  const store = await Store.open(filePlace(), OWNER);
  const rows = Array.from({ length: 500 }, (_, index) => {
    const time = { at: NOW + index * 60_000, until: NOW + index * 60_000 };
    const event = { ...time, id: `${index}`, kind: "flush", nodes: ["a"], lost: 0, holds: [] };
    return { ...OWNER, ...time, id: event.id, kind: "flush" as const, revision: 1, event: JSON.stringify(event) };
  });
  await store.database.insertInto("server_events").values(rows).execute();
  const findCauses = async (filter: object): Promise<unknown> => {
    const { omissions } = await readHistory(store, { from: NOW, to: NOW + 500 * 60_000, tz: "UTC", ...filter }, NOW);
    return omissions?.map(({ cause }) => cause);
  };
  for (const filter of [{}, { kind: "flush" }]) expect(await findCauses(filter)).toEqual(["limit"]);
  for (const filter of [{ kind: "outage" }, { actor: "ann" }, { to: NOW + 60_000 }])
    expect(await findCauses(filter)).toBeUndefined();
  await store.close();
});

test.each([
  [500, false],
  [501, true],
])("with %d issues at once, a history says that it lacks some: %s", async (problems, isSaid) => {
  const store = await Store.open(filePlace(), OWNER);
  await writeMeasurement(new MeasurementRecorder(store), measurement(NOW, { problems }));
  const { omissions = [], summary } = await readHistory(store, { from: NOW, to: NOW + 60_000, tz: "UTC" }, NOW);
  const texts = [omissions[0]?.text ?? "", summary];
  expect(texts.map((text) => text.includes("only the worst were recorded"))).toEqual([isSaid, isSaid]);
  await store.close();
});
