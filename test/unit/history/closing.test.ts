import { mkdtempSync, readFileSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { createBackup, readValue, restoreBackup, Store, writeValue } from "@/lib/database";

function createFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), "redlock-closing-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

const open = (path: string): Promise<Store> => Store.open({ kind: "file", path }, { cluster: "main", console: "test" });
const write = (store: Store, value: string): Promise<void> =>
  store.write((database) => writeValue(database, { name: "note", value }));

test("a command that ends beside a console leaves the main file alone, and blocks nobody", async () => {
  const path = join(createFolder(), "console.db");
  const running = await open(path);
  const command = await open(path);
  await write(command, "command");
  const before = readFileSync(path);
  await command.close();
  expect(readFileSync(path).equals(before)).toBe(true);
  expect(await readValue(running.database, "note")).toBe("command");
  await write(running, "console");
  const next = await open(path);
  expect(await readValue(next.database, "note")).toBe("console");
  await Promise.all([running.close(), next.close()]);
});

test("the last connection empties the log, and the file can be opened again at once", async () => {
  const path = join(createFolder(), "console.db");
  const store = await open(path);
  await write(store, "first");
  await store.close();
  expect(statSync(`${path}-wal`, { throwIfNoEntry: false })?.size ?? 0).toBe(0);
  const next = await open(path);
  await write(next, "second");
  await next.close();
});

test("a backup is restored without a usable temporary folder", async () => {
  const folder = createFolder();
  const [source, backup, target] = [join(folder, "a.db"), join(folder, "b.db"), join(folder, "data/console.db")];
  await (await open(source)).close();
  vi.stubEnv("TMPDIR", join(folder, "missing"));
  onTestFinished(() => void vi.unstubAllEnvs());
  await createBackup({ kind: "file", path: source }, backup);
  const restored = await restoreBackup(backup, { kind: "file", path: target }, undefined, join(folder, "data"));
  expect(restored).toEqual({ entries: 0, isNew: true, mayBeIncomplete: false, warnings: [] });
  expect(statSync(target).size).toBeGreaterThan(0);
});
