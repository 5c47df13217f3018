import { randomUUID } from "node:crypto";
import { afterAll, beforeAll, expect, test } from "vitest";
import { fingerprintOf } from "@/lib/engine/redis";
import { type CommandLine, makeCommandLine } from "../../support/console/command-line";

let commands: CommandLine;
beforeAll(async () => {
  commands = await makeCommandLine();
});
afterAll(() => commands.remove());

test("the CLI lists possible locks separately, and force-expires one with a warning", async () => {
  const { run, servers } = commands;
  const token = randomUUID();
  await servers[0]?.client.mset("sync:lock", token, "report:7", token);
  const both = await run(["list"]);
  expect(both).toMatchObject({ code: 0, err: expect.stringContaining("1 confirmed, 1 possible") });
  expect(both.out).toMatch(/^LOCK.*\nsync:lock.*\n\nPOSSIBLE LOCK.*\nreport:7/);
  const possible = await run(["list", "--certainty", "possible", "--json"]);
  expect(JSON.parse(possible.out)).toMatchObject({ total: 1, locks: [{ resource: "report:7" }] });
  expect(await run(["list", "--certainty", "sure"])).toMatchObject({ code: 2 });

  const forced = await run([
    "force-expire",
    "report:7",
    "--holder",
    fingerprintOf(token),
    "--expiry=any",
    "--reason",
    "Job ended",
    "--yes",
  ]);
  expect(forced).toMatchObject({ code: 0, err: expect.stringContaining("may not be a lock") });
  expect(await servers[0]?.client.exists("report:7")).toBe(0);
});
