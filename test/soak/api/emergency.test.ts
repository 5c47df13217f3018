import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { readdirSync, readFileSync } from "node:fs";
import { type AddressInfo, connect, createServer } from "node:net";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { createLocalCall } from "@/lib/api/run-endpoint";
import { readEnvironment, setFlags } from "@/lib/config";
import { fingerprintOf } from "@/lib/engine/redis";
import { listPendingFiles } from "@/lib/history";
import { openAsAdmin } from "../../support/console/admin-context";
import {
  cli,
  countKeys,
  createSettings,
  postgres,
  readAudit,
  setLock,
  setUpEmergency,
  TOKEN,
} from "../../support/console/emergency";
import { until } from "../../support/until";

setUpEmergency();

test("a database outage has another exit code than a held lock, and nothing is changed", async () => {
  const env = createSettings(await postgres.newDatabase());
  await setLock("lock:held");
  expect(await cli.run(["acquire", "lock:held"], env)).toMatchObject({ code: 1 });
  await postgres.crash();
  try {
    for (const words of [
      ["acquire", "lock:free"],
      ["run", "--lock", "lock:free", "--", "echo", "started"],
      ["extend", "lock:held", "--token", TOKEN],
      ["release", "lock:held", "--token", TOKEN],
    ])
      expect
        .soft(await cli.run(words, env), words[0])
        .toMatchObject({ code: 2, out: "", err: expect.stringContaining("audit log") });
    expect([await countKeys("lock:free"), await countKeys("lock:held")]).toEqual([0, 3]);
  } finally {
    await postgres.restart();
  }
});

test("sslmode=require causes no library warning, and a failed read is not reported as a write", async () => {
  const { err } = await cli.start(["list"], createSettings(`${await postgres.newDatabase()}?sslmode=require`)).finished;
  expect(err).toContain("does not support SSL");
  expect(err).not.toMatch(/SECURITY WARNING|written/);
});

test("a console's emergency command has its flags, and variables in place of secrets", async () => {
  const url = (await postgres.newDatabase()).replace("@", ":S3CRET@");
  const flags = {
    ...createSettings(url),
    REDLOCK_NODES: cli.nodes.join(","),
    REDLOCK_NODE_TIMEOUT_MS: "10000",
    PORT: "4000",
  };
  setFlags(flags);
  onTestFinished(() => setFlags({}));
  await setLock("lock:flags");
  const context = await openAsAdmin(readEnvironment(flags).config);
  onTestFinished(() => context.console.shutdown());
  await postgres.crash();
  onTestFinished(() => postgres.restart());
  const body = { fingerprint: fingerprintOf(TOKEN), reason: "crashed" };
  const message = await createLocalCall(context, "command")("POST /locks/{id}/force-expire", {
    params: { id: "lock:flags" },
    body,
  }).then(String, String);
  expect(message).toContain("EMERGENCY_DATABASE_URL to the value of --database-url");
  expect(message).not.toMatch(/S3CRET|--port|--cluster/);

  const run = (variables: Record<string, string>) => {
    const script = `printf '%s\\n' ${/force-expire --emergency.*/.exec(message)?.[0]}`;
    const words = execFileSync("sh", ["-c", script], { encoding: "utf8", env: { ...process.env, ...variables } });
    return cli.run(words.trim().split("\n"), { REDLOCK_NODES: cli.nodes[0] ?? "" });
  };
  expect(await run({})).toMatchObject({ code: 2, err: expect.stringContaining("--database-url is empty") });
  expect(await run({ EMERGENCY_DATABASE_URL: url })).toMatchObject({
    code: 0,
    err: expect.stringContaining(flags.REDLOCK_DATA_DIR),
  });
  expect(await countKeys("lock:flags")).toBe(0);
});

test("a console records the possible overlap after an emergency force-expire, and lists the action once", async () => {
  const env = createSettings(await postgres.newDatabase());
  const [id, from] = ["lock:overlap", String(Date.now())];
  const words = await setLock(id);
  const context = await openAsAdmin(
    readEnvironment({ ...env, REDLOCK_NODES: cli.nodes.join(","), REDLOCK_GUARD: "off" }).config,
  );
  onTestFinished(() => context.console.shutdown());
  const call = createLocalCall(context, "test");
  const readKinds = async (id: string): Promise<string[]> =>
    (await call("GET /locks/{id}", { params: { id } })).timeline.map(({ kind }) => kind);
  await postgres.crash();
  try {
    expect(await cli.run([...words, "--emergency"], env)).toMatchObject({ code: 0 });
    await setLock(id, "abcdef0123".repeat(4));
    await until(() => context.cluster.incidents.list().length > 0, "the possible overlap");
  } finally {
    await postgres.restart();
  }
  await until(() => readdirSync(join(env.REDLOCK_DATA_DIR, "pending-audit")).length === 0, "the import");
  await until(async () => {
    const { events } = await call("GET /history", { query: { from, to: String(Date.now()) } });
    return events.some(({ kind }) => kind === "double_holder");
  }, "the overlap in the history");
  // Once a later action has arrived through the database, so has the imported one.
  await cli.run(await setLock("lock:later"), env);
  await setLock("lock:later");
  await until(async () => (await readKinds("lock:later")).includes("forced"), "the later action");
  expect((await readKinds(id)).filter((kind) => kind === "forced" || kind === "released")).toEqual(["forced"]);
  expect(context.cluster.incidents.list()).toMatchObject([{ lock: { resource: id }, cause: { kind: "forced" } }]);
});

test.each([
  { phase: "outcome", commits: false, outcome: "expired", keys: 0 },
  { phase: "outcome", commits: true, outcome: "expired", keys: 0 },
  { phase: "intent", commits: true, outcome: "refused: record_unavailable", keys: 3 },
])(
  "an answered action is audited once if the database hangs at its $phase (committed: $commits)",
  async ({ phase, commits, outcome, keys }) => {
    const url = await postgres.newDatabase();
    let state: "waiting" | "armed" | "silent" | "healed" = "waiting";
    const proxy = createServer((client) => {
      const server = connect(Number(new URL(url).port), "127.0.0.1");
      client.on("data", (bytes) => {
        if (state === "silent") return;
        // A parameter follows its length, unlike a column name.
        if (state === "waiting" && bytes.includes(String.fromCharCode(phase.length) + phase)) state = "armed";
        if (state === "armed" && bytes.includes("commit")) state = "silent";
        if (state !== "silent" || commits) server.write(bytes);
      });
      server.on("data", (bytes) => state === "silent" || client.write(bytes));
      client.on("error", () => undefined).on("close", () => server.destroy());
      server.on("error", () => undefined).on("close", () => client.destroy());
    }).listen(0, "127.0.0.1");
    onTestFinished(() => void proxy.close());
    await once(proxy, "listening");
    const env = createSettings(url.replace(/:\d+\//, `:${(proxy.address() as AddressInfo).port}/`));

    const { child, output, finished } = cli.start(await setLock("orders:1"), env);
    child.stderr.on("data", (text) => String(text).includes("Nothing was done") && child.kill("SIGKILL"));
    child.stdout.on("data", () => output().includes("Outcome: force-expired") && child.kill("SIGKILL"));
    await finished;
    expect(state).toBe("silent");
    expect(await countKeys("orders:1")).toBe(keys);
    state = "healed";
    await cli.run(["nodes"], env);
    expect(await readAudit(url)).toMatchObject([{ outcome }, { phase: "intent" }]);
  },
);

test.each([false, true])(
  "a quorum loss during a database outage reaches the history (console restarted: %s)",
  async (restarts) => {
    const env = createSettings(await postgres.newDatabase());
    const { config } = readEnvironment({
      ...env,
      REDLOCK_NODES: cli.nodes.join(","),
      REDLOCK_GUARD: "off",
      REDLOCK_LOG_LEVEL: "error",
    });
    await postgres.crash();
    let runtime = await openAsAdmin(config);
    onTestFinished(() => runtime.console.shutdown());
    const from = Date.now();
    const folder = join(env.REDLOCK_DATA_DIR, "pending-history");
    const untilBuffered = (pattern: RegExp): Promise<void> =>
      until(
        async () =>
          (await listPendingFiles(folder)).some((name) => pattern.test(readFileSync(join(folder, name), "utf8"))),
        `buffered ${pattern}`,
      );
    await Promise.all(cli.servers.slice(1).map((server) => server.kill()));
    await untilBuffered(/"voting":1/);
    await Promise.all(cli.servers.slice(1).map((server) => server.restart()));
    await untilBuffered(/"voting":1.*"voting":3/);
    const to = Date.now();
    if (restarts) await runtime.console.shutdown();
    await postgres.restart();
    if (restarts) runtime = await openAsAdmin(config);
    await until(() => readdirSync(folder).length === 0, "the history to be written");

    const history = await createLocalCall(runtime, "test")("GET /history", {
      query: { from: String(from), to: String(to) },
    });
    expect(history.quorum.map(({ voting }) => voting).filter((voting) => voting !== 2)).toEqual([3, 1, 3]);
    expect(history.events.map(({ kind }) => kind)).not.toContain("gap");
  },
);

test("show refers to no search that was refused", async () => {
  const env = {
    REDLOCK_NODES: "",
    REDLOCK_CLUSTERS: JSON.stringify(["eu", "us"].map((id, index) => ({ id, nodes: [cli.nodes[index]] }))),
    REDLOCK_TOKENS: JSON.stringify([{ name: "deploy", role: "operator", sha256: "a".repeat(64) }]),
  };
  const { out, err } = await cli.run(["show", "lock:absent", "--cluster", "us"], env);
  expect(out, err).toMatch(/not searched.*Advice: .*another database\.\s*$/s);
  expect(out).not.toContain("above");
});
