// `npm run versions` in short: the installed server only.

import { afterEach, beforeAll, describe, expect, onTestFinished, test, vi } from "vitest";
import { requireProgram } from "@/lib/setup/programs/find.mjs";
import { startRedisServers, type TestServer } from "../../support/servers/redis-server";
import { IS_SOAK } from "../../support/soak";
import { userOnPage } from "../../tools/versions/operators-page";
import { tryRights } from "../../tools/versions/rights";
import { runVersions } from "../../tools/versions/run";
import { versionOf } from "../../tools/versions/server-program";
import { STEPS, tryProgram } from "../../tools/versions/try-program";

process.env.REDLOCK_LOG_LEVEL = "error";
let program: string;
beforeAll(async () => {
  program = requireProgram("redis");
});
afterEach(() => vi.restoreAllMocks());

describe("on the installed server", () => {
  const troubles = new Map<string, string | null>();
  beforeAll(async () => {
    await tryProgram(program, await versionOf(program), (step, trouble) => troubles.set(step, trouble));
  }, 120_000);

  test.each(STEPS)("%s works", (step) => {
    expect(troubles.get(step)).toBeNull();
  });
});

if (IS_SOAK)
  test("a right that is missing on the operator's page is found, and so is one too many", async () => {
    // A reader has fewer features to try than an operator.
    const user = userOnPage("Reader", await versionOf(program));
    const less = user.filter((word) => word !== "+dbsize");
    await expect(tryRights(program, "Reader", less)).rejects.toThrow("command dbsize");
    await expect(tryRights(program, "Reader", [...user, "+append"])).rejects.toThrow('never used: ["append"]');
  });

test.each(["Reader", "Operator"] as const)("the %s's line works where new users may use all channels", async (role) => {
  // The default of Redis 6.2.
  const { servers, stop } = await startRedisServers(1, ["--acl-pubsub-default", "allchannels"]);
  onTestFinished(stop);
  const [server] = servers as [TestServer];
  await server.client.call("ACL", "SETUSER", ...userOnPage(role, await versionOf(program)));
  const users = (await server.client.call("ACL", "LIST")) as string[];
  expect(users.find((rules) => rules.startsWith("user console "))).toContain(" &__redis__:invalidate ");
});

test("a program that is no server is named, and the exit code says that something failed", async () => {
  const printed = vi.spyOn(process.stdout, "write").mockReturnValue(true);
  expect(await runVersions([process.execPath, "/nowhere/redis-server"])).toBe(1);
  const text = printed.mock.calls.join("");
  expect(text).toContain("it is no Redis or Valkey server");
  expect(text).toMatch(/^\/nowhere\/redis-server: cannot be tried: .*ENOENT/m);
  expect(await runVersions(["--fast"])).toBe(2);
});

test("the operator's page has a line for each server that it says was tried, and none for older ones", () => {
  for (const role of ["Reader", "Operator"] as const) {
    const lineFor = (name: "Redis" | "Valkey", version: string) => userOnPage(role, { name, version }).join(" ");
    expect(lineFor("Redis", "6.0.16")).not.toMatch(/&|resetchannels/);
    expect(lineFor("Redis", "7.0.15")).toContain("&__redis__:invalidate");
    // Without it, scans change what a cache evicts. Older servers reject the rule.
    for (const name of ["Redis", "Valkey"] as const) expect(lineFor(name, "7.2.4")).toContain("+client|no-touch");
    for (const version of ["6.0.16", "6.2.14", "7.0.15"]) expect(lineFor("Redis", version)).not.toContain("no-touch");
    expect(() => lineFor("Redis", "5.0.14")).toThrow("no line");
  }
});
