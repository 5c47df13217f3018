import { createHash } from "node:crypto";
import { expect, onTestFinished, test, vi } from "vitest";
import { learnedSchema } from "@/lib/contract";
import { SeededRandom } from "@/lib/engine/testing";
import { mayConfirmName } from "@/lib/locks/recognize/cycles/names";
import { ShortHoldWorld } from "../../../support/locks/short-hold-world";
import { SimulatedMaster } from "../../../support/scorecard/simulated-master";
import { runs } from "../../../support/soak";

const NO_TTL = Number.POSITIVE_INFINITY;
let tokens = 0;
const hex = (): string => createHash("md5").update(String(tokens++)).digest("hex");

/** A version 1 UUID of this moment, as redis-py writes it. */
function uuid1(): string {
  const time = ((BigInt(Date.now()) + 12_219_292_800_000n) * 10_000n).toString(16);
  return `${time.slice(7)}${time.slice(3, 7)}1${time.slice(0, 3)}8${hex().slice(17)}`;
}

async function startWorld(nodes = 1) {
  const { clock, inventory, masters, incidents } = await new ShortHoldWorld(nodes).start();
  onTestFinished(() => inventory.stop());
  const server = masters[0] as SimulatedMaster;
  const cycle = async (name: string, token: () => string, times: number, heldMs = 20, freeMs = 900): Promise<void> => {
    for (let hold = 0; hold < times; hold += 1) {
      server.set(name, token(), NO_TTL);
      await clock.advance(heldMs);
      server.delete(name);
      if (freeMs > 0) await clock.advance(freeMs);
    }
  };
  const leave = async (name: string, value: string, forMs = 2000) => {
    server.set(name, value, NO_TTL);
    await clock.advance(forMs);
    return inventory.findListed([name])[0];
  };
  return { clock, inventory, masters, server, cycle, leave, incidents };
}

test.each([
  [1, 20, 900],
  [1, 20, 0],
  [1, 20, 300_000],
  [1, 4000, 900],
  [1, 4000, 0],
  [5, 20, 900],
  [5, 4000, 900],
])(
  "on %i nodes, holds of %ims with pauses of %ims confirm a lock, whose orphan is a warning",
  async (nodes, heldMs, freeMs) => {
    const { cycle, leave } = await startWorld(nodes);
    await cycle(":1:report", uuid1, 12, heldMs, freeMs);
    expect(await leave(":1:report", uuid1(), 45_000)).toMatchObject({ confirmedBy: "cycles", severity: "warning" });
  },
);

test("it is never stuck, and a restart keeps the name and the family of a library's tokens", async () => {
  const first = await startWorld();
  await first.cycle("import:1", uuid1, 25);
  await first.cycle("export:1", hex, 11);
  const { inventory, leave } = await startWorld();
  inventory.record.restoreHolds([], learnedSchema.parse(first.inventory.record.takeLearned()));
  expect(await leave("import:1", uuid1(), 900_000)).toMatchObject({
    severity: "warning",
    status: expect.not.stringMatching("stuck"),
  });
  for (const [name, value, confirmedBy] of [
    ["import:2", uuid1(), "cycles"],
    ["import:3", hex(), null],
    [`import:${hex()}`, uuid1(), null],
    ["export:1", hex(), "cycles"],
    ["export:2", hex(), null],
  ] as const)
    expect(await leave(name, value), name).toMatchObject({ confirmedBy });
});

test("nine cycles, a repeated token and long holds confirm nothing", async () => {
  const { cycle, leave } = await startWorld();
  const token = hex();
  await cycle("few", hex, 9, 1000);
  await cycle("same", () => token, 20);
  await cycle("slow", hex, 11, 70_000);
  for (const name of ["few", "same", "slow"]) expect(await leave(name, hex())).toMatchObject({ confirmedBy: null });
});

test("scans confirm a lock on a node without tracking", async () => {
  const follow = vi.spyOn(SimulatedMaster.prototype, "follow").mockImplementation((_, listener) => {
    queueMicrotask(() => listener.lost("NOPERM", true));
    return { fence: async () => false, close: async () => undefined };
  });
  onTestFinished(() => follow.mockRestore());
  const { cycle, leave } = await startWorld();
  await cycle("report", uuid1, 10, 8000, 8000);
  expect(await leave("report", uuid1(), 8000)).toMatchObject({ confirmedBy: "cycles" });
});

test("a lock is confirmed among short-lived data, which costs a bounded number of readings", async () => {
  const { clock, server, cycle, leave } = await startWorld();
  const read = vi.spyOn(server, "read");
  for (let write = 0; write < 6000; write += 1) {
    clock.schedule(10 * write, () => server.set(`draft:${write % 2000}`, hex(), 60_000));
    clock.schedule(10 * write + 5, () => server.delete(`draft:${write % 2000}`));
  }
  await clock.advance(45_000);
  await cycle("report", uuid1, 11);
  expect(await leave("report", uuid1())).toMatchObject({ confirmedBy: "cycles" });
  expect(read.mock.calls.filter(([names]) => names.length === 1).length).toBeLessThan(200);
});

test("a stronger proof replaces the cycles", async () => {
  const { cycle, leave, masters } = await startWorld(5);
  await cycle("report", uuid1, 11);
  const token = uuid1();
  expect(await leave("report", token)).toMatchObject({ confirmedBy: "cycles" });
  for (const master of masters) master.set("report", token, NO_TTL);
  expect(await leave("report", token)).toMatchObject({ confirmedBy: "masters", severity: expect.anything() });
});

test.each([
  [":1:sync-state", true],
  ["tenant42:SendInvoices:1234567", true],
  ["s:V1StGXR8_Z5jdHi6B-myT", false],
  ["s:qhzkwpxnvbtrmcldsgfyjaeu", false],
  ["s:12345678-1234-4123-8123-abcdefabc123", false],
  ["card:4111111111111111", false],
  ["mail:ann@example.com", false],
  ["sms_code:483920", false],
  ["pwreset:9", false],
  ["magic:7", false],
  ["resque:workerslock:invoice:mail:[hunter]", false],
])("behavior may confirm %s: %s", (name, expected) => {
  expect(mayConfirmName(name, undefined)).toBe(expected);
});

test("application data, for a day in the soak, confirms no secret, and raises nothing critical", async () => {
  const { clock, inventory, server } = await startWorld();
  const random = new SeededRandom(71);
  const draw = (below: number): number => Math.floor(below * random.fraction());
  const secrets = [hex(), hex(), hex()];
  const write = (name: string, value: string, ttlMs: number, deletedShare: number): void => {
    server.set(name, value, ttlMs);
    if (random.fraction() < deletedShare) clock.schedule(draw(2) ? 20 : draw(40_000), () => server.delete(name));
  };
  const confirmed = new Set<string>();
  const [minutes, stepMinutes] = [runs(30, 24 * 60), runs(1, 3)];
  for (let minute = 0; minute < minutes; minute += stepMinutes) {
    const [user, token] = [draw(3), draw(2) ? uuid1 : hex];
    for (const name of [
      `session:${user}`,
      `s:${secrets[user]}`,
      `otp:${user}`,
      `code:48392${user}`,
      `state:${hex()}`,
      `oidc_state:${user}`,
    ])
      write(name, token(), 600_000, 0.9);
    write(`hits:${user}`, String(draw(9)), 60_000, 0.5);
    write(`cooldown:${user}`, token(), 5000, 0);
    write(`idempotency:${user}`, token(), 600_000, 0.9);
    write(`payment:${user}`, token(), 600_000, 0);
    clock.schedule(500, () => write(`payment:${user}`, '{"status":201}', 600_000, 1));
    write("prices:generation", uuid1(), NO_TTL, 0.1);
    write("menu:generation", hex(), NO_TTL, minute < 0.8 * minutes ? 1 : 0);
    await clock.advance(stepMinutes * 60_000);
    const listed = inventory.findListed(Array.from(inventory.names.listNames(), ({ resource }) => resource));
    expect(listed.filter(({ severity, status }) => status === "stuck" || severity === "critical")).toEqual([]);
    for (const { resource, confirmedBy } of listed) if (confirmedBy !== null) confirmed.add(resource);
    for (const { resource } of inventory.record.takeHolds().inferred) confirmed.add(resource);
  }
  // A version key that is deleted within seconds cannot be told from a lock.
  expect([...confirmed]).toEqual(["menu:generation"]);
  expect(inventory.record.takeLearned()?.cycled).toEqual([{ name: "menu:generation", libraryId: null }]);
}, 1_800_000);

test("a flush and a new token are an incident only for a lock with more proof than its cycles", async () => {
  const { clock, cycle, leave, server, incidents } = await startWorld();
  const names = [":1:report", "lock:report"];
  await cycle(":1:report", uuid1, 12);
  for (const name of names) await leave(name, uuid1());
  server.flush("this");
  await clock.advance(3000);
  for (const name of names) await leave(name, uuid1());
  expect(incidents.list().map(({ lock }) => lock.resource)).toEqual(["lock:report"]);
});
