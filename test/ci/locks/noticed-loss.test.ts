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

test("a deleted lock is lost although its holder quits as soon as it notices", async () => {
  const world = await AlertWorld.start();
  const client = new Redlock(
    world.servers.map(({ url }) => url),
    PATIENT,
  );
  onTestFinished(() => client.quit());
  const { signal } = await client.acquire(["lock:a"], 600_000, { label: "import" });
  signal.addEventListener("abort", () => void client.quit());
  const { call } = await world.startConsole();
  const params = { id: "lock:a" };
  // Only a report has the label, so the console has asked this client.
  await expect.poll(() => call("GET /locks/{id}", { params })).toMatchObject({ holding: { label: "import" } });
  const readHolds = async () => (await call("GET /locks/{id}/holds", { params })).holds;
  await expect.poll(readHolds).toMatchObject([{ end: null }]);

  await world.everywhere((redis) => redis.del("lock:a"));
  await expect.poll(readHolds).toMatchObject([{ end: "lost", lostBy: "deletion" }]);
});
