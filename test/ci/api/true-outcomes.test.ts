// Injects a fault at any step of a force-expire or a revoke, and compares the outcome with what the nodes have.

import { randomUUID } from "node:crypto";
import * as fc from "fast-check";
import { expect, test, vi } from "vitest";
import { AppError, resourceIdOf } from "@/lib/contract";
import { AlertWorld, expectBriefHolds } from "../../support/console/alert-world";
import { connectWorker, startWatching } from "../../support/console/holder-world";
import { runs } from "../../support/soak";

const TTL_MS = 600_000;
const ENTER = 'redis.call("hincrby", KEYS[1], ARGV[1], ARGV[2]) redis.call("pexpire", KEYS[1], ARGV[3])';

type Method = (...args: unknown[]) => Promise<{ kind?: string; isReplyLost?: boolean } | null>;

const faults = fc.array(
  fc.record({
    node: fc.nat(2),
    step: fc.constantFrom("read", "readExpiry", "change", "change", "trace"),
    /** The fault applies from this call of the step on, either once or for good. */
    call: fc.nat(2),
    isLasting: fc.boolean(),
    kind: fc.constantFrom("unreachable", "timeout", "reply lost", "renewal", "release", "new holder"),
  }),
  { minLength: 1, maxLength: 4 },
);
const actions = fc.record({
  // A reentrant lock has another owner on each node, as Redisson's RedLock does.
  lock: fc.constantFrom("token", "constant", "reentrant", "reentrant"),
  verb: fc.constantFrom("force-expire", "force-expire", "revoke"),
  hasPreview: fc.boolean(),
  faults,
});

test("an outcome is true, in the answer and in the audit log, whatever fails during the action", async () => {
  const world = await AlertWorld.start(3, ["stuck"]);
  const { call, read, cluster } = await startWatching(world);
  const clients = await Promise.all(world.servers.map(async ({ url }) => (await connectWorker([url])).redis));
  const { keys } = cluster.inventory;
  const seen = new Set<string>();
  let runNumber = 0;

  const check = async ({
    lock,
    verb: asked,
    hasPreview,
    faults,
  }: typeof actions extends fc.Arbitrary<infer T> ? T : never) => {
    runNumber += 1;
    const key = `lock:job:${runNumber}`;
    const verb = lock === "reentrant" ? "force-expire" : asked;
    const token = lock === "constant" ? "locked" : randomUUID();
    const ownerOn = (node: number) => `${token.slice(0, -1)}${node}:41`;
    for (const [node, redis] of clients.entries()) {
      if (lock !== "reentrant") await redis.set(key, token, "PX", TTL_MS, "NX");
      else for (const by of [1, 1, -1, 1, -1, 1, -1]) await redis.eval(ENTER, 1, key, ownerOn(node), by, TTL_MS);
    }
    if (lock === "reentrant")
      await expect.poll(() => cluster.masters.every(({ id }) => keys.findCyclingCount(id, key))).toBe(true);
    const params = { id: resourceIdOf(key) };
    const body = { fingerprint: (await read(key)).holder?.fingerprint ?? "", reason: `Run ${runNumber}` };
    const route = `POST /locks/{id}/${verb}` as const;
    const preview = hasPreview ? await call(route, { params, body: { ...body, dryRun: true } }) : undefined;

    const calls = new Map<string, number>();
    const findFault = (node: number, step: string) => {
      const count = calls.get(`${node} ${step}`) ?? 0;
      calls.set(`${node} ${step}`, count + 1);
      return faults.find(
        (each) =>
          each.node === node && each.step === step && (each.isLasting ? count >= each.call : count === each.call),
      )?.kind;
    };
    let changes = 0;
    const inject = async (node: number, step: string, send: Method): ReturnType<Method> => {
      const fault = findFault(node, step);
      if (fault === "renewal") await clients[node]?.pexpire(key, TTL_MS + 1000 * calls.size);
      if (fault === "release") await clients[node]?.del(key);
      if (fault === "new holder") await clients[node]?.set(key, randomUUID(), "PX", TTL_MS);
      const failure = { kind: fault === "timeout" ? "timeout" : "unreachable", reason: "injected" };
      if (fault === "unreachable") return step === "readExpiry" ? null : failure;
      const answer = await send();
      changes += Number(step === "change" && answer?.kind === "done");
      if (fault !== "timeout" && fault !== "reply lost") return answer;
      return step === "readExpiry" ? null : { ...failure, isReplyLost: true };
    };
    for (const [node, master] of cluster.masters.entries())
      for (const method of ["read", "readExpiry", "releaseLock", "compareAndSwap"] as const) {
        const target = master as unknown as Record<typeof method, Method>;
        const original = target[method].bind(master);
        const step = method.startsWith("read") ? method : "change";
        vi.spyOn(target, method).mockImplementation((...args) =>
          // The console's background reads go on undisturbed.
          method === "read" && !new Error().stack?.includes("/removal/")
            ? original(...args)
            : inject(node, step, () => original(...args)),
        );
      }
    const findCount = keys.findCyclingCount.bind(keys);
    vi.spyOn(keys, "findCyclingCount").mockImplementation((id, name) =>
      findFault(
        cluster.masters.findIndex((master) => master.id === id),
        "trace",
      )
        ? null
        : findCount(id, name),
    );
    const answer = await call(route, {
      params,
      body: { ...body, holdId: preview?.holdId, expiry: preview && !preview.activeHolder ? undefined : "any" },
    })
      .catch((error) => (AppError.is(error) ? { outcome: "refused", nodes: [] } : Promise.reject(error)))
      .finally(() => vi.restoreAllMocks());

    const hasToken = await Promise.all(
      clients.map(async (redis, node) =>
        (await redis.type(key)) === "hash" ? redis.hexists(key, ownerOn(node)) : (await redis.get(key)) === token,
      ),
    );
    const remaining = hasToken.filter(Boolean).length;
    seen.add(answer.outcome);
    if (answer.outcome === "expired") expect(remaining).toBe(0);
    if (answer.outcome === "revoked") expect(remaining).toBeLessThan(2);
    if (answer.outcome === "none" || answer.outcome === "refused") expect(changes).toBe(0);
    for (const [node, { result, isKept }] of answer.nodes.entries())
      if (result !== "unreachable" && !isKept) expect(Boolean(hasToken[node])).toBe(false);
    const [entry] = await cluster.audit.list({ limit: 1 });
    if (answer.outcome !== "refused") expect(entry).toMatchObject({ target: key, outcome: answer.outcome });
    await world.everywhere((redis) => redis.del(key));
  };

  const onEveryNode = (fault: object) => [0, 1, 2].map((node) => ({ node, call: 0, isLasting: true, ...fault }));
  const plain = { lock: "reentrant", verb: "force-expire", hasPreview: false };
  const examples = [
    { ...plain, faults: [{ node: 0, step: "trace", call: 1, isLasting: true, kind: "timeout" }] },
    { ...plain, faults: [{ node: 0, step: "read", call: 1, isLasting: true, kind: "timeout" }] },
    { ...plain, faults: [{ node: 2, step: "read", call: 0, isLasting: false, kind: "timeout" }] },
    { ...plain, lock: "token", faults: onEveryNode({ step: "change", kind: "timeout" }) },
    { ...plain, lock: "token", faults: onEveryNode({ step: "change", kind: "unreachable" }) },
  ].map((example) => [example]);
  await fc.assert(fc.property(actions, check), { numRuns: runs(25, 100), examples, endOnFailure: true });
  expect([...seen]).toEqual(expect.arrayContaining(["expired", "revoked", "partial", "none"]));
});

test("a lock stays stuck while three of five nodes are paused, but an action on stuck locks needs their answer", async () => {
  const world = await AlertWorld.start(5, ["stuck"]);
  const { call, read } = await startWatching(world, {});
  await expectBriefHolds(call);
  const [resource, token] = ["lock:report", randomUUID()];
  await world.everywhere((redis) => redis.set(resource, token, "PX", TTL_MS));
  const readIssues = async () =>
    (await call("GET /causes", { query: {} })).causes.flatMap(({ kind, id, severity }) =>
      kind === "stuck" ? { id, severity } : [],
    );
  await world.untilMessages(1);
  const issues = await readIssues();
  const items = [{ resource, fingerprint: (await read(resource)).holder?.fingerprint ?? "", expiry: "any" }];
  const expire = async () =>
    (await call("POST /locks/bulk/force-expire", { body: { items, statuses: ["stuck"], reason: "It crashed." } }))
      .items;

  for (const server of world.servers.slice(2)) server.pause();
  await expect.poll(() => read(resource)).toMatchObject({ verdict: "possibly_held", status: "stuck" });
  expect(await readIssues()).toEqual(issues);
  await expect
    .poll(async () => (await call("GET /alerts", {})).alerts)
    .toContainEqual(expect.objectContaining({ cause: "stuck", endedAt: null, isUnconfirmed: true }));
  expect(await expire()).toMatchObject([{ error: { code: "status_changed" } }]);
  expect(await world.redis.get(resource)).toBe(token);

  for (const server of world.servers.slice(2)) server.resume();
  await expect.poll(() => read(resource)).toMatchObject({ verdict: "held", status: "stuck" });
  expect(await expire()).toMatchObject([{ answer: { outcome: "expired" } }]);
});
