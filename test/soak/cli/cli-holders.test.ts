import { once } from "node:events";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { fingerprintOf, Redlock } from "@/lib/engine/redis";
import { type CommandLine, makeCommandLine } from "../../support/console/command-line";
import { recordIn } from "../../support/console/record";
import { until } from "../../support/until";

let commands: CommandLine;
let redlock: Redlock;
beforeAll(async () => {
  commands = await makeCommandLine();
  redlock = new Redlock([...commands.nodes], { clientName: "billing", nodeTimeoutMs: 10_000 });
});
afterAll(async () => {
  await redlock.quit();
  await commands.remove();
});

const json = async (...words: string[]) => JSON.parse((await commands.run([...words, "--json"])).out);
const act = (verb: string, name: string, holder: string): string[] => [
  verb,
  name,
  "--holder",
  holder,
  ...(verb === "request-release" ? [] : ["--expiry=any"]),
  "--reason",
  "it hangs",
  "--yes",
];
const readKeys = (name: string) => Promise.all(commands.servers.map(({ client }) => client.get(name)));

async function findResponsiveHolder(name: string): Promise<string> {
  let fingerprint = "";
  await until(async () => {
    const { holder } = await json("show", name);
    fingerprint = holder?.fingerprint;
    return holder?.client?.status === "responsive";
  }, "the holder to respond");
  return fingerprint;
}

async function expectAuditedHolder(target: string): Promise<void> {
  const entries = await recordIn(commands.dataDir);
  const entry = entries.find((each) => each.target === target && each.phase === "outcome");
  expect(entry?.details).toMatchObject({ client: { name: "billing", pid: process.pid } });
}

test("commands name holder and waiter, and a release request lets the waiter in", async () => {
  const work = redlock.using(["invoice"], 60_000, { label: "job\u001b7" }, (signal) => once(signal, "abort"));
  const holder = await findResponsiveHolder("invoice");
  const next = redlock.acquire(["invoice"], 60_000, { waitMs: 60_000 });
  expect((await commands.run(["why", "invoice", "--verbose"])).out).toMatch(
    /Holder: +billing.*job\\x1b7.*WAITER.*billing/s,
  );
  expect((await commands.run(["list", "process:billing"])).out).toMatch(/invoice .*billing.*responsive +1/);
  const { clients } = await json("clients");
  expect(clients).toMatchObject([{ name: "billing", pid: process.pid, holds: 1, waits: 1 }]);
  expect((await commands.run(["clients", clients[0].id])).out).toMatch(/HOLDS.*invoice.*WAITS FOR.*invoice/s);

  expect(await json(...act("request-release", "invoice", holder))).toMatchObject({ outcome: "released" });
  await work;
  await expectAuditedHolder("invoice");
  const { signal } = await next;
  expect((await commands.run(act("request-release", "invoice", holder))).code).toBe(1);
  expect(signal.aborted).toBe(false);
});

test("a holder that cannot be asked, or ignores the request, keeps its lock", async () => {
  const lock = await redlock.acquire(["plain"], 60_000);
  const words = [...act("request-release", "plain", await findResponsiveHolder("plain")), "--wait", "0s"];
  expect(await json(...words)).toMatchObject({ outcome: "not_delivered" });
  expect(lock.signal.aborted).toBe(false);
  expect(await json(...words)).toMatchObject({ outcome: "still_held" });
  expect(await readKeys("plain")).toEqual(Array(3).fill(lock.token));

  await Promise.all(commands.servers.map(({ client }) => client.set("foreign", "1")));
  expect(await json(...act("request-release", "foreign", fingerprintOf("1")))).toMatchObject({
    outcome: "not_delivered",
  });
});

test.each(["revoke", "force-expire"])("%s reaches a holder that does not renew", async (verb) => {
  const lock = await redlock.acquire([verb], 600_000);
  const answer = await json(...act(verb, verb, await findResponsiveHolder(verb)));
  await until(() => lock.signal.aborted, "the signal to abort");
  expect(() => lock.check()).toThrow();
  expect(answer.oldHolderMayActForMs).toBeGreaterThan(0);
  await expectAuditedHolder(verb);
});

test("run sends SIGTERM on a request, keeps the lock during cleanup, and still detects a loss", async () => {
  const script = "trap 'echo cleanup' TERM; echo started; while :; do sleep 1; done";
  const running = commands.start(["run", "--lock", "report", "--grace", "5m", "--", "sh", "-c", script]);
  onTestFinished(() => void running.child.kill("SIGKILL"));
  await until(() => running.output().includes("started"), "the program to start");
  const holder = await findResponsiveHolder("report");
  expect(await json(...act("request-release", "report", holder), "--wait", "0s")).toMatchObject({
    outcome: "still_held",
  });
  await until(() => running.output().includes("cleanup"), "SIGTERM");
  expect(await json("show", "report")).toMatchObject({
    holder: { client: { name: "redlock-console run", pid: running.child.pid } },
    holding: { label: "sh" },
  });
  await commands.run(act("force-expire", "report", holder));
  expect(await running.finished).toMatchObject({ code: 76, err: expect.stringMatching(/it hangs.*lock is lost/s) });
});

test("the lock of acquire keeps its identity and intent after the command", async () => {
  await commands.run(["acquire", "slot"]);
  expect(await json("show", "slot")).toMatchObject({
    holder: { client: { name: "redlock-console acquire" } },
    holding: { intent: "expire" },
  });
});

test("why follows the holder's own wait to the root blocker", async () => {
  const other = new Redlock([...commands.nodes], { clientName: "ledger", nodeTimeoutMs: 10_000 });
  onTestFinished(() => other.quit());
  await redlock.acquire(["outer"], 60_000);
  const inner = await other.acquire(["inner"], 60_000);
  const waiting = redlock.acquire(["inner"], 60_000, { waitMs: 60_000 });
  await findResponsiveHolder("inner");
  const { out } = await commands.run(["why", "outer"]);
  await inner.release();
  await waiting;
  expect(out).toMatch(/waits for inner, held by ledger.*root blocker/);
});

test("trace states its cost and needs consent", async () => {
  expect(await commands.run(["trace", "idle"])).toMatchObject({ code: 2, err: expect.stringContaining("CPU") });
  expect(await json("trace", "idle", "--duration", "20ms", "--yes")).toMatchObject({
    clients: [],
    endedBy: "duration",
  });
});

test("run declares its intent and label", async () => {
  expect((await commands.run(["run", "--lock", "service", "--intent", "expire", "--", "true"])).code).toBe(2);
  const running = commands.start([
    "run",
    "--lock",
    "service",
    "--intent",
    "leader",
    "--label",
    "scheduler",
    "--",
    "sleep",
    "60",
  ]);
  onTestFinished(() => void running.child.kill("SIGKILL"));
  await findResponsiveHolder("service");
  const { out } = await commands.run(["why", "service"]);
  expect(out).toMatch(/scheduler.*Advice: .*A leader is expected/s);
  expect(out).not.toMatch(/Advice: (Unknown|Investigate)/);
});

test("nodes warns about the eviction policy", async () => {
  await commands.servers[0]?.client.config("SET", "maxmemory", "1gb");
  await commands.servers[0]?.client.config("SET", "maxmemory-policy", "volatile-lru");
  expect((await commands.run(["nodes"])).err).toMatch(/Warning: .*volatile-lru/);
});
