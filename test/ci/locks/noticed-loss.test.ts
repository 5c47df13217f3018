import { expect, onTestFinished, test } from "vitest";
import { Redlock } from "@/lib/engine/package";
import { AlertWorld } from "../../support/console/alert-world";
import { PATIENT } from "../../support/engine/default-guard";

test("a deleted lock is lost although its holder notices that itself, and a released one is not", async () => {
  const world = await AlertWorld.start();
  const client = new Redlock(
    world.servers.map(({ url }) => url),
    PATIENT,
  );
  onTestFinished(() => client.quit());
  const [deleted, released] = [await client.acquire(["lock:a"], 600_000), await client.acquire(["lock:b"], 600_000)];
  const { call } = await world.startConsole();
  const readHolds = async (id: string) => (await call("GET /locks/{id}/holds", { params: { id } })).holds;
  for (const id of ["lock:a", "lock:b"]) await expect.poll(() => readHolds(id)).toMatchObject([{ end: null }]);

  await released.release();
  await world.everywhere((redis) => redis.del("lock:a"));
  await expect.poll(() => deleted.signal.aborted).toBe(true);
  await expect.poll(() => readHolds("lock:a")).toMatchObject([{ end: "lost", lostBy: "deletion" }]);
  expect(await readHolds("lock:b")).toMatchObject([{ end: "released" }]);
});
