import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { stat } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { sql } from "kysely";
import { expect, onTestFinished, test } from "vitest";
import { Store } from "@/lib/database";
import { checkPages } from "@/lib/database/sqlite-file";
import { sharedBundle } from "../../support/shared-bundle";

function newPath(): string {
  const folder = mkdtempSync(join(tmpdir(), "redlock-sqlite-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return join(folder, "console.db");
}

const open = (path: string): Promise<Store> => Store.open({ kind: "file", path }, { cluster: "main", console: "test" });

test("processes that share the file lose no commit when they are killed", async () => {
  const { folder, build } = sharedBundle({ writer: "test/support/console/write-values-main.ts" });
  await build();
  const [path, program] = [newPath(), join(folder, "writer.mjs")];
  const committed: string[] = [];
  async function writeAndKill(prefix: string, commits: number): Promise<void> {
    const child = spawn(process.execPath, [program, path, prefix], { stdio: ["ignore", "pipe", "inherit"] });
    createInterface(child.stdout).on("line", (name) => {
      committed.push(name);
      if (name === `${prefix}:${commits}`) child.kill("SIGKILL");
    });
    expect(await once(child, "close")).toEqual([null, "SIGKILL"]);
  }
  for (const commits of [7, 45, 60]) {
    await Promise.all([writeAndKill(`a${commits}`, commits), writeAndKill(`b${commits}`, 2 * commits)]);
  }
  const store = await open(path);
  await checkPages(store.database, "integrity_check");
  const rows = await store.database.selectFrom("store_values").select("name").execute();
  await store.close();
  expect(rows.map(({ name }) => name)).toEqual(expect.arrayContaining(committed));
});

test("the event loop goes on during a slow statement, so that a slow disk delays no vote", async () => {
  const store = await open(newPath());
  const slow = sql`WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 10000000) SELECT max(i) FROM n`;
  const { promise: hasBegun, resolve } = Promise.withResolvers<void>();
  const writing = store.write((database) => {
    resolve();
    return slow.execute(database);
  });
  await hasBegun;
  expect(await Promise.race([writing, stat(".").then(() => "other work")])).toBe("other work");
  await writing;
  await store.close();
});

test("a SQLite that can lose commits is refused", async () => {
  const original = Object.getOwnPropertyDescriptor(process.versions, "sqlite") ?? {};
  onTestFinished(() => void Object.defineProperty(process.versions, "sqlite", original));
  Object.defineProperty(process.versions, "sqlite", { value: "3.51.2" });
  await expect(open(newPath())).rejects.toThrow("Install a Node.js with SQLite 3.51.3 or later");
});
