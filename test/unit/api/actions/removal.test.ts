import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { type ActionContext, bulkForceExpire, bulkRevoke, forceExpire, revoke, setFault } from "@/lib/api/actions";
import type { AuditEntry } from "@/lib/contract";
import { fingerprintOf } from "@/lib/engine/redis";
import type { AuditLog } from "@/lib/history";
import type { Inventory } from "@/lib/locks";
import { inputOf } from "../../../support/fakes/action-input";
import { type FakeMaster, fakeMasters } from "../../../support/fakes/fake-master";
import { contextOver } from "./context-over";

const TOKEN = "8f3a91c21b77d0ab8f3a91c25b77d0ab";
/** A request without a hold ID needs an `expiry`. */
const ITEM = { fingerprint: fingerprintOf(TOKEN) as string, expiry: "any" };
const BODY = { ...ITEM, reason: "stuck job", dryRun: false };
const BULK = { reason: BODY.reason, dryRun: false, statuses: "any" as const };
const TIMEOUT = { kind: "timeout" } as const;

let masters: FakeMaster[];
let inventory: Inventory;
let audit: AuditLog;
let actions: AuditEntry[];
let context: ActionContext;

beforeEach(async () => {
  masters = fakeMasters(5);
  actions = [];
  context = contextOver(masters);
  context = { ...context, cluster: { ...context.cluster, onAction: (entry) => actions.push(entry) } };
  ({ audit, inventory } = context.cluster);
  for (const master of masters) master.put("stuck", TOKEN, 10_000);
  await inventory.start();
});
afterEach(() => inventory.stop());

const expire = (more: Partial<typeof BODY> = {}, resource = "stuck") =>
  forceExpire.run(inputOf({ resource }, { ...BODY, ...more }), context);
const revokeIt = () => revoke.run(inputOf({ resource: "stuck" }, BODY), context);

const silence = (...names: string[]) => {
  for (const master of masters) if (names.includes(master.id)) master.fault = TIMEOUT;
};
const valueOn = (index: number) => masters[index]?.keys.get("stuck")?.value;

describe("force-expire", () => {
  test.each([
    ["lock:a", "3f2b8c1e-7d4a-4b6f-9a1c-5e8d2f7b3c90", true],
    ["redlock:a", "3f2b8c1e-7d4a-4b6f-9a1c-5e8d2f7b3c90", true],
    ["lock:a", TOKEN, false],
  ])("warns in the preview of %s = %s that its library may recreate the key: %s", async (name, value, isWarned) => {
    for (const master of masters) master.put(name, value, 10_000);
    const { warnings = [] } = await expire({ dryRun: true, fingerprint: fingerprintOf(value) as string }, name);
    expect(warnings.some(({ text }) => text.includes("the lock can return"))).toBe(isWarned);
  });

  test("with two silent nodes is partial, and says when their keys die by themselves", async () => {
    silence("d", "e");
    const answer = await expire();
    expect(answer).toMatchObject({ outcome: "partial", freeFromMs: 0 });
    expect(answer.nodes.map(({ result }) => result)).toEqual([
      "deleted",
      "deleted",
      "deleted",
      "unreachable",
      "unreachable",
    ]);
    const elapsedMs = 10_000 - ((masters[4]?.keys.get("stuck")?.endAt ?? Number.NaN) - performance.now());
    // A TTL counts from when its request was sent, so a slow reading is subtracted twice.
    const leastMs = 10_000 - 2 * elapsedMs - 2;
    expect(answer.nodes[4]?.remainingMs).toBeGreaterThan(leastMs);
    expect(answer.oldHolderMayActForMs).toBeGreaterThan(leastMs);
  });

  test("with three silent nodes cannot say when the lock is free", async () => {
    silence("c", "d", "e");
    const answer = await expire();
    expect(answer).toMatchObject({ outcome: "partial", freeFromMs: null });
  });

  test("with every answer missing says that it cannot know, and deletes nothing", async () => {
    silence("a", "b", "c", "d", "e");
    await expect(expire()).rejects.toMatchObject({ code: "quorum_unreachable" });
    expect(valueOn(0)).toBe(TOKEN);
  });

  test("tells how long the holder may still act: the q-th longest of what the nodes hold", async () => {
    [10_000, 8000, 6000, 4000, 2000].forEach((remainingMs, index) => {
      masters[index]?.put("stuck", TOKEN, remainingMs);
    });
    const plan = await expire({ dryRun: true });
    expect(plan.oldHolderMayActForMs).toBeGreaterThan(4000);
    expect(plan.oldHolderMayActForMs).toBeLessThanOrEqual(6000);
  });

  const mayActMs = async (resource?: string) => (await expire({ dryRun: true }, resource)).oldHolderMayActForMs;

  test("tells it also after a flush took the lock from a majority: its holder knows nothing of that", async () => {
    for (const master of masters.slice(1)) master.keys.delete("stuck");
    expect(await mayActMs()).toBeGreaterThan(9000);
    await inventory.refresh(["stuck"]);
    expect(await mayActMs()).toBeGreaterThan(9000);
  });

  test("promises nothing of a lock whose past nobody saw", async () => {
    masters[0]?.put("found", TOKEN, 8000);
    expect(await mayActMs("found")).toBeGreaterThan(7000);
  });

  test("says that nobody acts under what was seen to begin on too few nodes", async () => {
    masters[0]?.put("won by nobody", TOKEN, 8000);
    await inventory.refresh(["won by nobody"]);
    expect(await mayActMs("won by nobody")).toBe(0);
  });

  test("writes nothing into the record for a dry run", async () => {
    await expire({ dryRun: true });
    expect(await audit.list({ limit: 9 })).toEqual([]);
  });
});

describe("revoke", () => {
  test("is done when so many nodes deny the old token that it cannot be extended", async () => {
    silence("d", "e");
    expect(await revokeIt()).toMatchObject({ outcome: "revoked" });
    expect(valueOn(0)).toBe(`revoked:${"0a".repeat(20)}`);
  });

  test("is partial when the silent nodes could still extend it", async () => {
    silence("c", "d", "e");
    expect(await revokeIt()).toMatchObject({ outcome: "partial" });
  });
});

describe("the record", () => {
  test("has intent and outcome of a refused action too", async () => {
    await expect(expire({ fingerprint: "00000000" })).rejects.toMatchObject({ code: "lock_changed" });
    const [outcome, intent] = await audit.list({ limit: 9 });
    expect(intent).toMatchObject({ phase: "intent", reason: "stuck job", details: { fingerprint: "00000000" } });
    expect(outcome).toMatchObject({ phase: "outcome", outcome: "refused: lock_changed" });
    expect(actions).toHaveLength(1);
  });

  test("that cannot be written keeps everything as it is", async () => {
    audit.append = () => Promise.reject(new Error("disk full"));
    await expect(expire()).rejects.toMatchObject({ code: "record_unavailable" });
    await expect(revokeIt()).rejects.toMatchObject({ code: "record_unavailable" });
    expect(masters.map((_, index) => valueOn(index))).toEqual(Array(5).fill(TOKEN));
  });

  test("that fails afterwards is no plain success, and says what was done", async () => {
    const failures: unknown[] = [];
    const append = audit.append.bind(audit);
    audit.append = (entry) => (entry.phase === "intent" ? append(entry) : Promise.reject(new Error("disk full")));
    context = { ...context, cluster: { ...context.cluster, onAuditFailure: (error) => failures.push(error) } };
    await expect(expire()).rejects.toMatchObject({
      code: "not_recorded",
      message: expect.stringMatching(/completed \(expired\).*disk full/),
      details: { outcome: "expired" },
    });
    expect(failures).toHaveLength(1);
  });
});

test("a console that stops begins no further lock of a selection, and says so of each", async () => {
  context = { ...context, console: { ...context.console, stopping: AbortSignal.abort() } };
  const items = [{ ...ITEM, resource: "stuck" }];
  const input = inputOf({}, { ...BULK, items });
  expect(await bulkForceExpire.run(input, context)).toEqual({
    items: [{ resource: "stuck", answer: null, error: { code: "stopping", message: expect.any(String) } }],
  });
  expect(valueOn(0)).toBe(TOKEN);
});

test.each([false, true])(
  "`stop` ends a bulk action, which reports what was done (dry run in between: %s)",
  async (hasDryRun) => {
    const names = Array.from({ length: 20 }, (_, index) => `many:${index}`);
    for (const master of masters) for (const name of names) master.put(name, TOKEN, 10_000);
    const body = { ...BULK, items: names.map((resource) => ({ ...ITEM, resource })) };
    const [first] = masters;
    const release = first?.releaseLock.bind(first);
    if (first !== undefined && release !== undefined) {
      first.releaseLock = async (recipe) => {
        if (hasDryRun) await bulkForceExpire.run(inputOf({}, { ...body, dryRun: true }), context);
        await bulkForceExpire.run(inputOf({}, { ...body, stop: true }), context);
        return release(recipe);
      };
    }
    const { items } = await bulkForceExpire.run(inputOf({}, body), context);
    const done = items.filter(({ answer }) => answer?.outcome === "expired");
    expect(done.length).toBeGreaterThan(0);
    expect(items.slice(done.length).map(({ error }) => error?.code)).toEqual(Array(20 - done.length).fill("stopping"));
    expect(names.filter((name) => masters[0]?.keys.has(name))).toEqual(names.slice(done.length));
    expect(actions[0]).toMatchObject({ outcome: "partial" });
  },
);

describe("an action on several locks", () => {
  const other = { resource: "other", fingerprint: "00000000" };
  const input = (dryRun = false) => inputOf({}, { ...BULK, items: [{ ...ITEM, resource: "stuck" }, other], dryRun });

  test("has one intent and one outcome in the record, with every lock and what became of it", async () => {
    const { items } = await bulkForceExpire.run(input(), context);
    expect(items.map(({ answer, error }) => answer?.outcome ?? error?.code)).toEqual(["expired", "lock_changed"]);
    const [outcome, intent, ...rest] = await audit.list({ limit: 9 });
    expect(rest).toEqual([]);
    expect(intent).toMatchObject({ phase: "intent", details: { resources: ["stuck", "other"] } });
    expect(outcome).toMatchObject({ phase: "outcome", outcome: "partial", details: { resources: ["stuck", "other"] } });
    expect(outcome?.details).toMatchObject({
      items: [
        { resource: "stuck", outcome: "expired", nodes: masters.map(({ id }) => ({ node: id, result: "deleted" })) },
        { resource: "other", outcome: "refused: lock_changed" },
      ],
    });
    expect(actions).toHaveLength(1);
  });

  test("answers for each lock, and touches none, while it cannot be recorded", async () => {
    audit.append = () => Promise.reject(new Error("disk full"));
    const { items } = await bulkRevoke.run(input(), context);
    expect(items.map(({ error }) => error?.code)).toEqual(["record_unavailable", "record_unavailable"]);
    expect(valueOn(0)).toBe(TOKEN);
  });

  test("that fails on one lock has in the record what became of the others", async () => {
    for (const master of masters) {
      master.put("broken", "bad", 10_000);
      const release = master.releaseLock.bind(master);
      master.releaseLock = (recipe) => (recipe.key === "broken" ? Promise.reject(new Error("a bug")) : release(recipe));
    }
    const broken = { ...ITEM, resource: "broken", fingerprint: fingerprintOf("bad") as string };
    const items = [broken, { ...ITEM, resource: "stuck" }];
    await expect(bulkForceExpire.run(inputOf({}, { ...BULK, items }), context)).rejects.toThrow("a bug");
    const [outcome] = await audit.list({ limit: 9 });
    expect(outcome?.details).toMatchObject({ items: [{ outcome: "failed" }, { outcome: "expired" }] });
  });

  test("is not recorded as a dry run", async () => {
    expect((await bulkRevoke.run(input(true), context)).items[0]?.answer).toMatchObject({ outcome: "revoked" });
    expect(await audit.list({ limit: 9 })).toEqual([]);
  });
});

test("masters of others get no faults", async () => {
  const input = inputOf({ node: "a" }, { fault: "stop" } as const);
  await expect(setFault.run(input, context)).rejects.toMatchObject({ code: "not_embedded" });
});

test.each([
  ["open", false, true, {}, true],
  ["unknown", false, true, { includeClosed: true }, true],
  ["closed", false, true, {}, true],
  ["closed", false, true, { includeClosed: true }, false],
  ["closed", true, true, {}, false],
  ["open", false, false, {}, false],
] as const)(
  "with the connection %s, a missed renewal %s, Identify holders %s and the options %j, skipping is %s",
  async (status, hasMissedRenewal, identifyHolders, options, isSkipped) => {
    context = { ...context, cluster: { ...context.cluster, config: { ...context.cluster.config, identifyHolders } } };
    const connection = { address: "192.0.2.7:4000", name: null, library: null, status, closedAt: null };
    const lock = await inventory.lookup.detail("stuck");
    const states = { open: "connected", closed: "disconnected", unknown: "unknown" } as const;
    const holderState = { connection: states[status], renewal: hasMissedRenewal ? "stopped" : "unknown" } as const;
    const traced = { ...lock, holderState, holder: lock.holder && { ...lock.holder, connection } };
    vi.spyOn(inventory.lookup, "detail").mockResolvedValue(traced);
    vi.spyOn(inventory, "findListed").mockReturnValue([traced]);
    const preview = await expire({ dryRun: true });
    const kinds = status === "closed" ? [] : [`connection_${status}`];
    expect(preview).toMatchObject({
      connection,
      mayBeConnected: (identifyHolders && !hasMissedRenewal) || undefined,
      warnings: kinds.map((kind) => ({ kind })),
    });
    const items = [{ ...ITEM, resource: "stuck" }];
    const body = { ...BULK, items, skipConnected: true, ...options };
    await bulkForceExpire.run(inputOf({}, body), context);
    expect(valueOn(0)).toBe(isSkipped ? TOKEN : undefined);
    expect(JSON.stringify(actions)).not.toContain("192.0.2.7");
  },
);

test("every lock of a crashed client has the same check, whether or not others wait for it", async () => {
  const lock = await inventory.lookup.detail("stuck");
  const client = { id: "0a1b2c3d4e5f", name: "worker", host: "web-1", pid: 7, statusSince: 0 };
  const holder = lock.holder && { ...lock.holder, client: { ...client, status: "disconnected" as const } };
  vi.spyOn(inventory.lookup, "detail").mockResolvedValue({ ...lock, holder });
  expect(lock.advice.check).toBeNull();
  expect((await expire({ dryRun: true })).check).toMatch(
    /^Check that the work of worker.* has ended, and no other process continues it/,
  );
});
