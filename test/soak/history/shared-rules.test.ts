import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { createLocalCall } from "@/lib/api/run-endpoint";
import { readEnvironment } from "@/lib/config";
import { RULES_MAX } from "@/lib/contract";
import { openAsAdmin } from "../../support/console/admin-context";
import { type CommandLine, makeCommandLine } from "../../support/console/command-line";
import { describeStores, testPostgres } from "../../support/servers/both-stores";
import { startWebhookReceiver } from "../../support/servers/webhook-receiver";
import { until } from "../../support/until";

let cli: CommandLine;
beforeAll(async () => {
  cli = await makeCommandLine();
});
afterAll(() => cli.remove());

describeStores("rules", (newPlace) => {
  test("are shared by consoles and commands, bounded under concurrent writes, and outlast a database outage", async () => {
    const place = await newPlace();
    const webhook = await startWebhookReceiver();
    onTestFinished(() => webhook.close());
    const env = {
      REDLOCK_NODES: cli.nodes[0] ?? "",
      REDLOCK_DATA_DIR: cli.dataDir,
      REDLOCK_LOG_LEVEL: "error",
      REDLOCK_ALERTS: JSON.stringify([{ url: webhook.url, causes: ["no_expiry"], afterMs: 0 }]),
      ...(place.kind === "postgres" && { REDLOCK_DATABASE_URL: place.url }),
    };
    const open = async () => {
      const runtime = await openAsAdmin(readEnvironment(env).config);
      onTestFinished(runtime.console.shutdown);
      return createLocalCall(runtime, "request");
    };
    const run = (line: string, more = {}) => cli.run(line.split(" "), { ...env, ...more });
    await cli.servers[0]?.client.set("jobs:1", "busy");
    const first = await open();
    const runbookUrl = "https://wiki.example.com/jobs";
    expect(await run(`rules add jobs:* --yes --expected-hold 1s --runbook ${runbookUrl}`)).toMatchObject({ code: 0 });
    await until(() => webhook.received.some((message) => message.runbookUrl === runbookUrl), "the notification");
    expect((await first("GET /alerts", {})).alerts).toContainEqual(expect.objectContaining({ runbookUrl }));
    expect(JSON.parse((await run("show jobs:1 --json")).out)).toMatchObject({ confirmedBy: "rule" });
    expect(await run("rules add jobs:1 --not-locks")).toMatchObject({
      code: 2,
      err: expect.stringContaining("hides 1"),
    });
    expect((await run("rules", { REDLOCK_KEY_PATTERNS: "lock:*" })).err).toContain("outside REDLOCK_KEY_PATTERNS");
    expect((await run("rules add other --yes")).out).toContain("other");
    expect([(await run("rules remove other")).code, (await run("rules remove other")).code]).toEqual([0, 1]);

    const second = await open();
    expect((await second("GET /rules", {})).rules).toMatchObject([{ expectedHoldMs: 1000 }]);
    const refusals: unknown[] = [];
    await Promise.all(
      [first, second, first, second].map(async (call, writer) => {
        for (let n = 0; n < RULES_MAX / 4; n += 1) {
          await call("POST /rules", { body: { pattern: `${writer}:${n}`, kind: "not_locks" } }).catch((error) =>
            refusals.push(error),
          );
        }
      }),
    );
    expect(refusals).toMatchObject([{ code: "invalid_request" }]);
    for (const call of [first, second])
      await until(async () => (await call("GET /rules", {})).rules.length === RULES_MAX, "all rules");

    if (place.kind === "file") return;
    await testPostgres()?.crash();
    await until(async () => (await first("GET /rules", {})).warning !== null, "the warning");
    await expect(first("POST /rules", { body: { pattern: "jobs:*", kind: "not_locks" } })).rejects.toMatchObject({
      code: "record_unavailable",
    });
    expect((await first("GET /locks", {})).locks).toMatchObject([{ certainty: "confirmed" }]);
    await testPostgres()?.restart();
    await until(async () => (await first("GET /rules", {})).warning === null, "the recovery");
  });
});
