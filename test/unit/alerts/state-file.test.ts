import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { readState } from "@/lib/alerts/state";
import { StateRow } from "@/lib/alerts/state-row";
import { Store } from "@/lib/database";

// Stored format: later versions must read these samples unchanged.
const PROBLEM = '"cause":"no_quorum","title":"No quorum","text":"1 of 3","nextStep":"Check","page":"/nodes","since":10';
const STORED = '{"leader":null,"beat":0,"alerts":[],"mutes":[],"maintenance":[],"messages":[]}';
const UNWRITTEN = `{"leader":"l1","beat":3,"maintenance":["c"],
"alerts":[{"id":"no_quorum",${PROBLEM},"nodes":["a"],"locks":[],"until":null,"goneAt":null,"told":{"w1":{"since":10,"ends":0,"at":20}}}],
"mutes":[{"id":"s1","at":5,"until":99,"person":"ann","reason":"deploy","cause":"pattern:orders:*","node":null}],
"messages":[{"id":"m1",${PROBLEM},"alertId":"no_quorum","event":"began","webhook":"w1","at":20,"tries":1,"nextAt":30,"failure":"HTTP status 503."}]}`;
const WITH_MEMBERS = `{"leader":"l1","beat":3,"maintenance":[],"mutes":[],
"alerts":[{"id":"a1",${PROBLEM},"nodes":[],"locks":[],"until":null,"goneAt":null,"holdCount":900,
"members":[{"resource":"job","fingerprint":"0a1b2c3d","isProven":true,"number":1,"since":10},{"resource":"mail","fingerprint":null,"number":2,"since":null,"hasEnded":true}],
"told":{"w1":{"since":10,"ends":0,"at":20,"joined":2,"holdCount":800,"revision":1,"updates":1,"hasProof":true},"w2":{"since":null,"ends":0,"isMissed":true}}}],
"messages":[{"id":"m1",${PROBLEM},"event":"missed","missed":{"count":2,"titles":["Stuck: job"]},"webhook":"w2","at":20,"tries":0,"nextAt":20,"failure":null}]}`;

test("the members of an alert and a message about missed alerts open whole", () => {
  expect(readState(WITH_MEMBERS)).toEqual(JSON.parse(WITH_MEMBERS));
});

test.each([
  ["without a database name", { stored: STORED, unwritten: UNWRITTEN }],
  ["with a database name", { database: "db:5432/locks", stored: STORED, unwritten: UNWRITTEN }],
])("an alerts file %s opens whole, and then applies only to that database", async (_, sample) => {
  const folder = mkdtempSync(join(tmpdir(), "redlock-alerts-"));
  const path = join(folder, "alerts-main.json");
  writeFileSync(path, JSON.stringify(sample));
  const store = Store.create({ kind: "file", path: join(folder, "console.db") }, { cluster: "main", console: "test" });
  onTestFinished(() => store.close().then(() => rmSync(folder, { recursive: true })));
  const failures: string[] = [];
  const open = (database: string) => new StateRow(store, (error) => failures.push(String(error)), { path, database });

  const row = open("db:5432/locks");
  const duringOutage = await row.read();
  expect(duringOutage.state).toEqual(JSON.parse(UNWRITTEN));
  await row.save(duringOutage, null);

  await store.connect(async () => undefined);
  expect((await open("db:5432/staging").read()).state).toEqual(JSON.parse(STORED));
  expect((await open("db:5432/locks").read()).state).toEqual({ ...JSON.parse(UNWRITTEN), beat: 0 });
  expect(failures).toEqual([expect.stringContaining("belongs to the database db:5432/locks")]);
});
