import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, onTestFinished, test } from "vitest";
import { listAuditFields, listRestorable } from "@/components/history/audit-fields";
import { eventWords } from "@/components/history/event-looks";
import { adviseOnPast, describeFates } from "@/lib/cli/explanations/ran-twice";
import { type AuditEntry, auditEntrySchema, EVERY_KEY, summarizeFates, toApiHold } from "@/lib/contract";
import { Store } from "@/lib/database";
import { DatabaseAuditLog, readHistory } from "@/lib/history";
import { decodeHold } from "@/lib/history/holds/hold-rows";
import { readServerEvents } from "@/lib/history/past/server-events";
import { addLostOutcomes, entriesByLock, readAction, readRestored } from "@/lib/locks/holds/removals/operator-actions";

let folder: string;
let path: string;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), "redlock-audit-"));
  path = join(folder, "audit.jsonl");
});
afterEach(() => rm(folder, { recursive: true }));

const ENTRY: AuditEntry = {
  id: "1",
  correlationId: "c",
  at: 1_800_000_000_000,
  phase: "outcome",
  actor: "operator",
  action: "lock.acquired",
  target: "orders:42",
  reason: null,
  outcome: "acquired",
  details: {},
};
const line = (more: object) => JSON.stringify({ ...ENTRY, ...more });

/** What a console shows of a file, newest first. */
async function shown(text: string | Buffer) {
  await writeFile(path, text);
  const record = await open();
  const shown = { entries: await record.list({ limit: 2000 }), unreadable: await record.unreadable() };
  await record.close();
  return shown;
}

async function open(): Promise<DatabaseAuditLog> {
  const store = await Store.open(
    { kind: "file", path: join(folder, "console.db") },
    { cluster: "main", console: "a:1" },
  );
  return DatabaseAuditLog.open(store, path);
}

test("a record of commit 3823f10 opens whole, and every entry is as it was written", async () => {
  const text = await readFile(join(import.meta.dirname, "record-of-3823f10.jsonl"), "utf8");
  const written = text.trim().split("\n");
  const { entries, unreadable } = await shown(text);
  expect(entries.toReversed()).toEqual(written.map((entry) => JSON.parse(entry)));
  expect(unreadable).toBeNull();
});

// Stored format: later versions must read this sample unchanged.
const REMOVALS_OF_0_15 = `{"id":"1","correlationId":"c1","at":1799433633196,"phase":"outcome","actor":"ann","action":"lock.force_expired","target":"session:alice","reason":"stuck","outcome":"expired","details":{"fingerprint":"9f9f5111","nodes":[{"node":"a","remainingMs":null,"reason":null,"result":"deleted"}],"keyExpiresAt":1799434232875,"activeHolderAccepted":true,"confirmedAsLock":true,"records":[{"kind":"shown","expiresAt":1799434232860,"node":"a"}],"expiries":[1799434232866],"undoId":"u1"}}
{"id":"2","correlationId":"c2","at":1799433633234,"phase":"outcome","actor":"ann","action":"lock.restored","target":"session:alice","reason":null,"outcome":"restored","details":{"fingerprints":["9f9f5111"]}}
{"id":"3","correlationId":"c3","at":1799433633400,"phase":"outcome","actor":"ann","action":"lock.force_expired","target":"mail:1","reason":"stuck","outcome":"expired","details":{"resources":["mail:1"],"failover":"Node a failed over during this action.","items":[{"resource":"mail:1","outcome":"expired","fingerprint":"0a1b2c3d","nodes":[{"node":"a","result":"deleted"}],"undoId":"u2"}]}}
{"id":"4","correlationId":"c4","at":1799433633661,"phase":"intent","actor":"ann","action":"lock.force_expired","target":"job","reason":"stuck","outcome":null,"details":{"fingerprint":"1c77d0ab","nodes":"all","records":[{"node":"a","kind":"shown","expiresAt":1799434233284,"at":1799433633632},{"node":"b","kind":"unread","at":1799433633632}],"expiries":[1799434233285]}}
`;

test("the removals of 0.15 are shown, and can be undone and finished", async () => {
  const { entries } = await shown(REMOVALS_OF_0_15);
  const [intent, bulk, restored, single] = entries as [AuditEntry, AuditEntry, AuditEntry, AuditEntry];
  expect([single, bulk].flatMap(({ details }) => listAuditFields(details))).toEqual(
    expect.arrayContaining([
      { kind: "lines", label: "Active holder accepted", lines: ["yes"] },
      { kind: "lines", label: "Confirmed as lock", lines: ["yes"] },
      { kind: "lines", label: "Failover", lines: ["Node a failed over during this action."] },
    ]),
  );
  expect([single, bulk].flatMap(({ target, details }) => listRestorable(target, details))).toMatchObject([
    { resource: "session:alice", undoId: "u1" },
    { resource: "mail:1", undoId: "u2" },
  ]);
  expect(readRestored(restored)).toEqual(["9f9f5111"]);
  const removals = addLostOutcomes([intent, ...entriesByLock(bulk), single]).map((entry) => readAction(entry, 0));
  expect(removals.map((each) => each?.tokenRemoval)).toMatchObject([
    {
      fingerprint: "1c77d0ab",
      outcome: "unknown",
      expiries: [1_799_434_233_285],
      records: [
        { node: "a", kind: "shown", expiresAt: 1_799_434_233_284, at: 1_799_433_633_632 },
        { node: "b", kind: "unread", at: 1_799_433_633_632 },
      ],
    },
    { fingerprint: "0a1b2c3d", outcome: "expired" },
    { fingerprint: "9f9f5111", outcome: "expired", expiries: [1_799_434_232_866] },
  ]);
});

// Stored format: later versions must read this sample unchanged.
const STALLED_HOLD_OF_0_15 = `{"fingerprint":"0a1b2c3d","conditions":[{"evidence":["no_progress"],"verdict":"held","status":"stuck","severity":"critical","from":300000,"until":null}]}`;

test("a hold of 0.15 that made no progress keeps its condition", () => {
  const row = { resource_hash: 1, resource: "job", pattern: "job", started_at: ENTRY.at, until: ENTRY.at + 360_000 };
  const hold = decodeHold({ ...row, details: STALLED_HOLD_OF_0_15 });
  expect(toApiHold(hold, false).conditions).toMatchObject([
    { evidence: ["no_progress"], status: "stuck", from: ENTRY.at + 300_000, until: null },
  ]);
});

test.each([
  ["a field that is not known here", line({ traceId: "t-1" }), {}],
  ["an action that is not known here", line({ action: "lock.blessed" }), { action: "lock.blessed" }],
  ["a phase that is not known here", line({ phase: "progress" }), { phase: "intent" }],
  ["a time as text", line({ at: "2027-01-15T08:00:00Z" }), {}],
  ["a number in quotes as its time", line({ at: String(ENTRY.at) }), {}],
  ["a time in seconds", line({ at: ENTRY.at / 1000 }), {}],
  ["fields of another type", line({ reason: 5, actor: { name: "ann" } }), { reason: null, actor: "unknown" }],
  [
    "nothing but what an entry must have",
    JSON.stringify({ at: ENTRY.at, action: "lock.acquired" }),
    { target: "", outcome: null },
  ],
  ["a byte-order mark in front", `\uFEFF${line({})}`, {}],
  ["carriage returns", `${line({})}\r\n\r`, {}],
  ["zeros that a loss of power left", `\0\0\0\0${line({})}`, {}],
])("an entry with %s is shown as far as it is understood", async (_, text, expected) => {
  const { entries, unreadable } = await shown(`${text}\n${line({ id: "2" })}\n`);
  expect(entries).toHaveLength(2);
  expect(unreadable).toBeNull();
  expect(auditEntrySchema.parse(entries[1])).toMatchObject({ at: ENTRY.at, action: ENTRY.action, ...expected });
});

test("what cannot be read is counted and named, and stays in the file", async () => {
  const text = `${line({})}\nnot by us\n[1]\n${line({ id: "2" })}\n{"id":"half wri`;
  const { entries, unreadable } = await shown(text);
  expect(entries.map(({ id }) => id)).toEqual(["2", "1"]);
  expect(unreadable).toEqual({ lines: 3, firstByte: line({}).length + 1, begins: "not by us" });
  expect(await readFile(path, "utf8")).toBe(text);
});

test("a record that was saved as UTF-16 is read all the same", async () => {
  const text = `\uFEFF${line({})}\r\n${line({ id: "2" })}\r\n${line({ id: "3" })}`;
  const { entries, unreadable } = await shown(Buffer.from(text, "utf16le"));
  expect(entries.map(({ id }) => id)).toEqual(["3", "2", "1"]);
  expect(unreadable).toBeNull();
});

test("an empty file is an empty record", async () => {
  expect(await shown("")).toEqual({ entries: [], unreadable: null });
  expect(await readFile(path, "utf8")).toBe("");
});

test("a file that an earlier version went on writing is read on, and nothing is added twice", async () => {
  expect((await shown(`${line({})}\n`)).entries).toHaveLength(1);
  const { entries } = await shown(`${line({})}\n${line({ id: "2" })}\n`);
  expect(entries.map(({ id }) => id)).toEqual(["2", "1"]);
  const other = await shown(`${line({ id: "3" })}\n`);
  expect(other.entries.map(({ id }) => id)).toEqual(["3", "2", "1"]);
});

test("a large file is taken over whole", async () => {
  const lines = Array.from({ length: 8000 }, (_, index) => line({ id: `id-${index}`, reason: "x".repeat(200) }));
  await writeFile(path, `${lines.join("\n")}\n`);
  const record = await open();
  expect(await record.list({ limit: 10_000 })).toHaveLength(8000);
  await record.close();
});

// Stored format: later versions must read these samples unchanged. The first is of 0.14, which recorded no fates.
const SERVER_EVENTS = [
  `{"id":"1799430000000-restart-a","kind":"restart","nodes":["a"],"at":1799430000000,"until":1799430001000,"lost":1,"holds":[{"id":"job","resource":"job","fingerprint":"1c77d0ab"}]}`,
  `{"id":"1799436438615-failover-main","kind":"failover","nodes":["main"],"at":1799436438615,"until":1799436443786,"lost":1,"fates":{"lost":1,"gone":1,"back":1,"kept":1},"holds":[{"id":"nightly","resource":"nightly","fingerprint":"88a3ee7e","fate":"gone","followedAfterMs":6454},{"id":"job","resource":"job","fingerprint":"7348c5e4","fate":"lost"},{"id":"job","resource":"job","fingerprint":"837e5cc5","fate":"back"},{"id":"mail","resource":"mail","fingerprint":"8f65e5b4","fate":"kept"}]}`,
];

test("server events with and without fates open whole, and why tells them", async () => {
  const store = await Store.open({ kind: "file", path: join(folder, "a.db") }, { cluster: "main", console: "a:1" });
  onTestFinished(() => store.close());
  const written = SERVER_EVENTS.map((event) => JSON.parse(event));
  const rows = written.map(({ id, kind, at, until }, index) => ({ id, kind, at, until, event: SERVER_EVENTS[index] }));
  await store.database
    .insertInto("server_events")
    .values(rows.map((row) => ({ ...row, cluster: "main", console: "a:1", revision: 1 })) as never)
    .execute();
  const events = await readServerEvents(store, { from: 0, to: 1_800_000_000_000 }, EVERY_KEY);
  expect(events).toMatchObject(written.toReversed());
  expect(events.map((event) => summarizeFates([event]))).toEqual([
    "another holder followed on nightly; 1 lock lost, 1 gone, 1 back, 1 kept",
    "1 lock lost (job)",
  ]);

  const pastOf = (name: string) =>
    ({
      holds: [],
      serverEvents: events.map((event) => ({ ...event, holds: event.holds.filter((hold) => hold.resource === name) })),
    }) as never;
  expect(describeFates(pastOf("nightly"), false)).toEqual([
    expect.stringMatching(
      /^Its hold in the failover at .*: another holder followed 6(\.\d)?s later; gone, or released/,
    ),
  ]);
  expect(adviseOnPast(pastOf("nightly"), false)).toContain("compare its runs with the failover");
  expect([describeFates(pastOf("mail"), false), adviseOnPast(pastOf("mail"), false)]).toEqual([[], null]);
});

// Stored format: later versions must read this sample unchanged. One of three nodes refuses the login for a minute.
const REFUSED_LOGIN_OF_0_15 = {
  runs: [{ since: 1_799_430_000_000, until: 1_799_430_180_000 }],
  quorum: [
    { at: 1_799_430_000_000, voting: 3, n: 3 },
    { at: 1_799_430_060_000, voting: 2, n: 3 },
    { at: 1_799_430_120_000, voting: 3, n: 3 },
  ],
  node_states: [
    { at: 1_799_430_000_000, node: "a", state: "admitted" },
    { at: 1_799_430_000_000, node: "b", state: "admitted" },
    { at: 1_799_430_000_000, node: "c", state: "admitted" },
    { at: 1_799_430_060_000, node: "a", state: "login_refused" },
    { at: 1_799_430_120_000, node: "a", state: "admitted" },
  ],
};

test("a refused login of 0.15 is shown as that, and not as a node without a reply", async () => {
  const store = await Store.open({ kind: "file", path: join(folder, "a.db") }, { cluster: "main", console: "a:1" });
  onTestFinished(() => store.close());
  for (const [table, rows] of Object.entries(REFUSED_LOGIN_OF_0_15))
    await store.database
      .insertInto(table as keyof typeof REFUSED_LOGIN_OF_0_15)
      .values(rows.map((row) => ({ ...row, ...store.owner })))
      .execute();
  const range = { from: 1_799_430_000_000, to: 1_799_430_180_000, tz: "UTC", limit: 10 };
  const { events } = await readHistory(store, range, 1_800_000_000_000);
  expect(events).toMatchObject([
    { kind: "node", node: "a", state: "login_refused", at: 1_799_430_060_000, until: 1_799_430_120_000 },
  ]);
  expect(events.map((event) => eventWords(event))).toMatchObject([{ subject: "Node a", text: "login refused" }]);
  const during = await readHistory(store, { ...range, to: 1_799_430_090_000 }, 1_799_430_090_000);
  expect(during.summary).toContain("a (login refused)");
});
