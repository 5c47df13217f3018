import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { readEnvironment } from "@/lib/config";
import { SYSTEM_CLOCKS } from "@/lib/server/console";
import { openRecords } from "@/lib/server/record";

let dataDir: string;
beforeEach(() => {
  dataDir = mkdtempSync(join(tmpdir(), "redlock-record-"));
});
afterEach(() => rmSync(dataDir, { recursive: true }));

/**
 * Opens the store as a console with these clusters does; without any, as one without `REDLOCK_CLUSTERS`.
 *
 * @param target recorded by each cluster @returns by cluster: the targets of all its actions, oldest first
 */
async function recordedBy(ids: readonly string[], target: string): Promise<Record<string, readonly string[]>> {
  const list = JSON.stringify(ids.map((id) => ({ id, nodes: ["redis://127.0.0.1:1"] })));
  const env = {
    REDLOCK_DATA_DIR: dataDir,
    ...(ids.length > 0 ? { REDLOCK_CLUSTERS: list } : { REDLOCK_NODES: "redis://127.0.0.1:1" }),
  };
  const { initial: records } = await openRecords(readEnvironment(env).config, SYSTEM_CLOCKS, "test");
  const found = records.map(async ({ config, audit }, index) => {
    const entry = { id: `${target} ${index}`, correlationId: target, at: Date.now(), phase: "outcome" } as const;
    const what = { actor: "ann", action: "lock.released", target, reason: null, outcome: "released", details: {} };
    await audit.append({ ...entry, ...what });
    return [config.id, (await audit.list({ limit: 100 })).map((each) => each.target).toReversed()];
  });
  const all = Object.fromEntries(await Promise.all(found));
  await Promise.all(records.map(({ audit }) => audit.close()));
  return all;
}

test("the first cluster continues the record from before, also in another order and without the setting", async () => {
  expect(await recordedBy([], "1")).toEqual({ main: ["1"] });
  expect(await recordedBy(["prod", "staging"], "2")).toEqual({ prod: ["1", "2"], staging: ["2"] });
  expect(await recordedBy(["staging", "prod"], "3")).toEqual({ prod: ["1", "2", "3"], staging: ["2", "3"] });
  expect(await recordedBy([], "4")).toEqual({ main: ["1", "2", "3", "4"] });
});

test("a cluster that is named main later has a record of its own", async () => {
  await recordedBy(["prod"], "1");
  expect(await recordedBy(["main", "prod"], "2")).toEqual({ main: ["2"], prod: ["1", "2"] });
});
