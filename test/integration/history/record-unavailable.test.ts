import { renameSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeEach, describe, expect, test } from "vitest";
import { Store } from "@/lib/database";
import { readiness } from "@/lib/server";
import { callApi, errorOf } from "../../support/console/api";
import { apiConsole } from "../../support/console/api-console";
import { smallDisk } from "../../support/servers/small-disk";
import { skipOnThisMachine } from "../../support/skip";

const disk = smallDisk();
if (disk !== null) {
  // Everything that this file writes goes there, the record among it.
  process.env.TMPDIR = disk.path;
  afterAll(() => disk.remove());
}
const console = apiConsole(3);

const ready = () => readiness(new Request("http://127.0.0.1:3000/readyz?require=database"));

/** Nothing is done while the record cannot be written, and everything again as soon as it can. */
async function expectRefusal(because: RegExp, mend: () => void): Promise<void> {
  await console.setByHand("stuck");
  const body = { resources: ["new"], ttlMs: 5000 };
  expect(await errorOf(callApi("locks", { method: "POST", body }))).toMatchObject({
    status: 503,
    code: "record_unavailable",
    message: expect.stringMatching(/^Nothing was done/),
  });
  const { message } = await errorOf(ready());
  expect(message).toMatch(because);
  expect(await errorOf(ready())).toMatchObject({ status: 503, code: "record_unavailable" });
  expect(await console.holders("new")).toEqual([null, null, null]);
  mend();
  // A failed write of the history may have marked the database as unavailable until its next probe.
  await expect.poll(async () => (await ready()).status, { timeout: 30_000 }).toBe(200);
  expect(await console.acquire("new")).toMatchObject({ outcome: "acquired" });
}

// Only a user who may mount a file system can fill one without harm to others.
beforeEach((context) => {
  if (disk === null) skipOnThisMachine(context, "only root can mount a file system");
});

describe("a console that cannot record what it does", () => {
  test("since the disk is full does nothing, says so, and goes on when there is room", async () => {
    await console.ownConsole();
    disk?.fill();
    await expectRefusal(/is full\. Free disk space/, () => disk?.free());
  });

  test("since its folder is gone says so, and makes no other in its place", async () => {
    await console.ownConsole();
    const folder = process.env.REDLOCK_DATA_DIR ?? "";
    renameSync(folder, `${folder}-away`);
    await expectRefusal(/is missing\. Restore it/, () => renameSync(`${folder}-away`, folder));
  });
});

test("a console does not start on a read-only disk, and says why", async () => {
  const other = smallDisk();
  other?.setReadOnly(true);
  const place = { kind: "file", path: join(other?.path ?? "", "console.db") } as const;
  await expect(Store.open(place, { cluster: "main", console: "a:1" })).rejects.toThrow(
    /is read-only\. Remount it read-write/,
  );
  other?.remove();
});
