import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { Store } from "@/lib/database";
import { HoldTimes, readHolds } from "@/lib/history";

const folder = mkdtempSync(join(tmpdir(), "redlock-hold-times-"));
afterAll(() => rmSync(folder, { recursive: true, force: true }));
const open = (name: string) =>
  Store.open({ kind: "file", path: join(folder, name) }, { cluster: "main", console: "a:1" });

test("a hold that ends during a write is in the next one, with the others when the write fails", async () => {
  const [store, closed] = await Promise.all([open("open.db"), open("closed.db")]);
  await closed.close();
  const times = new HoldTimes();
  /** Writes to a store while another hold ends. */
  const writeTo = async (to: Store, at: number, heldMs: number) => {
    const writing = times.write(to, at);
    times.note("orders:*", heldMs);
    await writing;
  };
  times.note("orders:*", 100);
  await expect(writeTo(closed, 0, 200)).rejects.toThrow("cannot be accessed");
  await writeTo(store, 1, 300);
  await times.write(store, 2);
  expect((await readHolds(store, "orders:*", 3)).times).toEqual([
    { at: 1, holds: 2, p50: 100, p99: 200 },
    { at: 2, holds: 1, p50: 300, p99: 300 },
  ]);
  await store.close();
});
