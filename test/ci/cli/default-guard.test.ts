import { expect, onTestFinished, test } from "vitest";
import { Redlock } from "@/lib/engine/package";
import { makeCommandLine } from "../../support/console/command-line";
import { lockOnce, MARKER, PATIENT, restartWithData } from "../../support/engine/default-guard";
import { until } from "../../support/until";

// The restart guard of commands for which no option is set.

async function setUp() {
  const commands = await makeCommandLine();
  const application = new Redlock([...commands.nodes], PATIENT);
  onTestFinished(async () => {
    await application.quit();
    await commands.remove();
  });
  const runJob = (...options: string[]) => commands.run(["run", "--lock", "job", ...options, "--", "true"]);
  return { ...commands, application, runJob };
}

test("a job runs on new nodes, and is the first to lock after they all restarted with their data", async () => {
  const { servers, runJob } = await setUp();
  expect(await runJob()).toMatchObject({ code: 0 });
  for (const server of servers) await restartWithData(server);
  expect(await runJob()).toMatchObject({ code: 0 });
}, 120_000);

test("a job does not start while one node still has the key that the others lost", async () => {
  const { servers, runJob } = await setUp();
  expect(await runJob()).toMatchObject({ code: 0 });
  for (const { client } of servers) await client.set("job", "0123456789abcdef0123456789abcdef", "PX", 60_000);
  for (const server of servers.slice(1)) await server.restart();
  expect(await runJob()).toMatchObject({ code: 75, err: expect.stringContaining("2 more that may have lost keys") });
  expect(await runJob("--wait", "300ms")).toMatchObject({ code: 75 });
}, 120_000);

test("an emptied quorum is an outage for run, which names the wait, and nodes still exits with 0", async () => {
  const { servers, application, run, runJob } = await setUp();
  await lockOnce(application);
  for (const server of servers.slice(1)) {
    await server.restart();
    const isRecorded = async () => {
      await application.tryUsing(["probe"], 1000, async () => {});
      return String(await server.client.get(MARKER)).includes("emptied");
    };
    await until(isRecorded, "the application to record the loss");
  }
  const { code, err } = await runJob();
  expect(code).toBe(69);
  expect(err).toMatch(/b: quarantined, it restarted without its data.*c: quarantined.*Try again in \d+s/);
  expect(await run(["nodes"])).toMatchObject({
    code: 0,
    err: expect.stringMatching(
      /Nodes b, c restarted without data. New locks of engine clients wait for up to [12]\ds./,
    ),
    out: expect.not.stringContaining("admitted"),
  });
  expect(await run(["bootstrap", "--no-lock-is-held", "--reason", "test"])).toMatchObject({
    code: 0,
    err: expect.stringMatching(/redlock:.guard.:losses.*key prefix/),
  });
  expect(await runJob()).toMatchObject({ code: 0 });
}, 120_000);

test("a direct bootstrap is refused while only one node has an application's key", async () => {
  const { servers, application, run, runJob } = await setUp();
  (await application.acquire(["payroll"], 60_000)).detach();
  await application.quit();
  for (const { client } of servers.slice(1)) await client.flushall();
  const bootstrap = () => run(["bootstrap", "--no-lock-is-held", "--reason", "test"]);
  const refusal = { code: 1, err: expect.stringContaining("(payroll)") };
  expect(await bootstrap()).toMatchObject(refusal);
  // The job records the loss in the markers.
  expect(await runJob()).toMatchObject({ code: 0 });
  expect(await bootstrap()).toMatchObject(refusal);
}, 120_000);
