import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { Store } from "@/lib/database";
import { systemClock } from "@/lib/engine/redis";
import { AuditSpool, HistorySpool, MeasurementRecorder } from "@/lib/history";
import { measurement, NOW, OWNER } from "../../support/servers/both-stores";

// Stored formats: later versions must read these samples unchanged.
const AUDIT_V1 = `{"version":1,"database":"console.db","console":"laptop:command","cluster":{"id":"us","first":"eu"},"entries":[
{"id":"e1","at":1800000000000,"correlationId":"c1","actor":"ann","action":"lock.force_expired","target":"orders:42","reason":"crashed",
"phase":"outcome","outcome":"expired","details":{"fingerprint":"0a1b2c3d","emergency":true}}]}`;
const HISTORY_V1 = `{"version":1,"console":"old:3000","rows":[{"kind":"node","at":10,"node":"a","state":"unreachable"},
{"kind":"quorum","at":10,"voting":1,"n":3},{"kind":"run","since":10,"until":20},
{"kind":"counts","at":0,"held":5,"at_risk":0,"possibly_held":0,"split":0,"leftover":0,"problems":1},
{"kind":"problem","resource":"job","fingerprint":"0a1b2c3d","since":10,"until":20,"verdict":"held","evidence":"[]"},
{"kind":"incident","id":"i1","at":10,"resource":"job","incident":"{}"}]}`;

async function setUp() {
  const dataDir = mkdtempSync(join(tmpdir(), "redlock-pending-"));
  const place = { kind: "file", path: join(dataDir, "console.db") } as const;
  const store = await Store.open(place, OWNER);
  onTestFinished(() => store.close().then(() => rmSync(dataDir, { recursive: true })));
  const warnings: string[] = [];
  const put = (name: string, text: string): void => {
    mkdirSync(dirname(join(dataDir, name)), { recursive: true });
    writeFileSync(join(dataDir, name), text);
  };
  return { store, warnings, put, options: { dataDir, place, warn: (text: string) => void warnings.push(text) } };
}

test("an audit file is imported once; torn files and those of another database are kept and reported", async () => {
  const { store, warnings, put, options } = await setUp();
  put("pending-audit/1.json", AUDIT_V1.slice(0, 150));
  put("pending-audit/2.json", AUDIT_V1.replace("console.db", "db:5432/locks").replace("e1", "e2"));
  for (const name of [3, 4]) put(`pending-audit/${name}.json`, AUDIT_V1);
  await new AuditSpool(store, { ...options, clock: systemClock, wallClock: Date.now }).close();
  expect(await store.database.selectFrom("actions").selectAll().execute()).toMatchObject([
    { id: "e1", at: NOW, cluster: "us", console: "laptop:command", person: "ann", outcome: "expired" },
  ]);
  expect(readdirSync(join(options.dataDir, "pending-audit"))).toEqual(["1.json", "2.json"]);
  expect(warnings).toEqual([expect.stringContaining("damaged"), expect.stringContaining("db:5432/locks")]);
});

test("a history file is imported once, and an older copy shortens nothing", async () => {
  const { store, put, options } = await setUp();
  const files = [HISTORY_V1.slice(0, 90), HISTORY_V1, HISTORY_V1.replaceAll('"until":20', '"until":15')];
  for (const [index, text] of files.entries()) put(`pending-history/d7f36cbf2265fdef-${index}.json`, text);
  await new HistorySpool(store, "main", options).flush();
  for (const table of ["quorum", "node_states", "lock_counts", "double_holders"] as const)
    expect(await store.database.selectFrom(table).selectAll().execute()).toHaveLength(1);
  for (const table of ["runs", "problem_holds"] as const)
    expect(await store.database.selectFrom(table).select("until").execute()).toEqual([{ until: 20 }]);
});

test("a full history buffer drops the oldest samples and keeps an older outage", async () => {
  const measurements = new MeasurementRecorder((await setUp()).store);
  for (let step = 0; step < 20_100; step += 1)
    measurements.observe(measurement(NOW + step * 10_000, { voting: step === 1 ? 1 : 3 }));
  const { pending } = measurements;
  expect(pending).toHaveLength(20_000);
  expect(pending.filter((row) => row.kind === "quorum").map(({ voting }) => voting)).toEqual([3, 1, 3]);
  expect(pending.filter((row) => row.kind === "run")).toMatchObject([{ since: NOW }]);
  expect(pending.at(-1)).toMatchObject({ kind: "counts", at: NOW + 20_099 * 10_000 });
});
