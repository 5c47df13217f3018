// A console that starts in the data folder of older ones: the record of the first release, and the first store.

import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { expect, test } from "vitest";
import { auditListSchema, historySchema } from "@/lib/contract";
import { callApi, dataOf } from "../../support/console/api";
import { startConsoleForFile } from "../../support/console/api-console";

const SAMPLES = "test/unit/history";
const RECORD = join(SAMPLES, "record-of-3823f10.jsonl");
/** When the store was written, epoch milliseconds. */
const STORED_AT = 1_797_744_000_000;

const dataDir = startConsoleForFile((env) => {
  const folder = env.REDLOCK_DATA_DIR ?? "";
  cpSync(RECORD, join(folder, "audit.jsonl"));
  writeFileSync(join(folder, "console.db"), gunzipSync(readFileSync(join(SAMPLES, "store-of-4265af9.db.gz"))));
});

test("every old action is shown, new ones are added, and the old record stays as it was", async () => {
  const written = readFileSync(RECORD, "utf8").trim().split("\n");
  const old = [...written.map((line) => JSON.parse(line).id), "a-1", "a-2", "a-3"];
  await callApi("locks", { method: "POST", body: { resources: ["new"], ttlMs: 1000 } });
  const { entries, unreadable } = await dataOf(callApi("audit?limit=500"), auditListSchema);
  expect(entries.map(({ id }) => id)).toEqual(expect.arrayContaining(old));
  expect(entries.length).toBeGreaterThan(old.length);
  expect(unreadable ?? null).toBeNull();
  expect(readFileSync(join(dataDir, "audit.jsonl"), "utf8")).toBe(readFileSync(RECORD, "utf8"));
});

test("the measurements of the old store are in the history", async () => {
  const range = `from=${STORED_AT}&to=${STORED_AT + 20_000}&tz=UTC`;
  const { quorum } = await dataOf(callApi(`history?${range}`), historySchema);
  expect(quorum.map(({ voting }) => voting)).toEqual([3, 1]);
});
