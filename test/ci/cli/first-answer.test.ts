// What `why` and `show` say about a key that someone names, on one Redis that other applications share.

import { randomBytes, randomUUID } from "node:crypto";
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test } from "vitest";
import { type CommandLine, makeCommandLine } from "../../support/console/command-line";
import { apiTokenOf, makeRoutedCommandLine, type RoutedCommandLine } from "../../support/console/command-routes";
import { startRedisServers, type TestServer } from "../../support/servers/redis-server";
import { cases } from "../../support/soak";
import { until } from "../../support/until";

const SECRET = "Zq81xPlanted77kLm2Vb";
const newToken = (): string => `api-2:${randomBytes(8).toString("hex")}`;

describe("a direct command", () => {
  let cli: CommandLine;
  let server: TestServer;
  beforeAll(async () => {
    cli = await makeCommandLine();
    server = cli.servers[0] as TestServer;
  });
  afterAll(() => cli.remove());
  beforeEach(() => server.client.flushall());

  const set = (name: string, value: string, database = 0) =>
    server.client.multi().select(database).set(name, value, "EX", 3000).select(0).exec();
  async function run(...words: string[]) {
    const { code, out, err } = await cli.run(words, { REDLOCK_NODES: server.url });
    return { code, out, all: out + err };
  }
  const why = async (...words: string[]) => (await run("why", ...words)).all;

  test("a quiet lock gets its value, one row of unknowns, one sentence and one command", async () => {
    const token = newToken();
    await set("lock:acct:41c7e0", token);
    const answer = await why("lock:acct:41c7e0");
    expect(answer).toMatch(new RegExp(`^Value: +${token}$`, "m"));
    expect(answer.match(/^.*Unknown/gm)).toHaveLength(1);
    expect(answer).toMatch(/^Advice: .*has ended.*\n {2}.* force-expire lock:acct:41c7e0 --holder \w+ --hold \S+ /m);
    // The test's server is new, which an answer mentions for ten minutes.
    const start = /^The server started without data .* an earlier holder may still be working\.\n/m;
    expect(answer).toMatch(start);
    expect(answer.replace(start, "").trim().split(/\s+/).length, answer).toBeLessThanOrEqual(75);
    expect(await why("lock:acct:41c7e0", "--verbose")).toMatch(/^ {2}3\. /m);
    for (const words of [["--no-value"], ["--json"]])
      expect(await why("lock:acct:41c7e0", ...words)).not.toContain(token);
    const shown = (await run("show", "lock:acct:41c7e0")).all;
    expect(shown).not.toContain(token);
    expect(shown.match(/^.*Unknown/gm)).toHaveLength(1);
  });

  test("a hand-written lock shows its value, and a long one needs --value", async () => {
    await set("deploy.lock", "2027-01-02T08:00:00::runner-4");
    expect(await why("deploy.lock")).toMatch(/^Value: +2027-01-02T08:00:00::runner-4$/m);
    await set("import.lock", '{"pid": 41, "host": "web-1"}');
    expect(await why("import.lock")).toMatch(/^Value: +\{"pid": 41,"host": "web-1"\}$/m);
    await set("export.lock", "step ".repeat(60));
    expect(await why("export.lock")).not.toContain("step step");
    expect(await why("export.lock", "--value")).toContain("step step");
    expect((await run("why", "export.lock", "--value", "--no-value")).code).toBe(2);
  });

  test("it names the other lock with the same token, but not those that share a flag", async () => {
    const token = newToken();
    for (const name of ["lock:acct:1", "lock:acct:2"]) await set(name, token);
    for (const name of ["lock:flag:1", "lock:flag:2"]) await set(name, "locked");
    const answer = await why("lock:acct:1");
    expect(answer).toMatch(/^Same value: +lock:acct:2$/m);
    expect(answer.match(/lock:acct:2/g)).toHaveLength(1);
    expect(await why("lock:flag:1")).not.toMatch(/same value:|lock:flag:2/i);
  });

  test("a server with 100,000 keys is not scanned for the same token, and the answer says so", async () => {
    const token = newToken();
    for (const name of ["lock:acct:1", "lock:acct:2"]) await set(name, token);
    await server.client.eval("for i = 1, 1e5 do redis.call('set', i, 1) end", 0);
    await server.client.config("RESETSTAT");
    expect(await why("lock:acct:1")).toMatch(/^Unknown: .*keys with the same value$/m);
    expect(await server.client.info("commandstats")).not.toContain("cmdstat_scan");
  });

  test.each(cases([".lock"], [":lock", "_LOCK"]))(
    "a session with the lock NAME%s is not offered for removal",
    async (suffix) => {
      const session = "sf_s9k2hq7v0c4m1t8b3n6d5f0g2a";
      await set(session, `_sf2_attributes|a:1:{s:4:"csrf";s:20:"${SECRET}";}`);
      await set(session + suffix, "65a1f3c2b7d09");
      const answer = await why(session);
      expect(answer).toContain(`why ${session}${suffix}`);
      expect(answer + (await why(session, "--verbose"))).not.toMatch(new RegExp(`force-expire|${SECRET}`));
    },
  );

  test("a lock that expires soon gets a trace as its command, not a removal", async () => {
    await server.client.set("lock:wallet:1042", newToken(), "EX", 45);
    const answer = await why("lock:wallet:1042");
    expect(answer).toContain("why lock:wallet:1042 --trace");
    expect(answer).not.toContain("force-expire");
  });

  test("one name under two prefixes is said to be two locks", async () => {
    for (const prefix of ["shop_cache_:", "laravel_cache_:"]) await set(`${prefix}digest:dispatch`, randomUUID());
    expect(await why("digest:dispatch")).toContain("differ only in their prefix");
  });

  test("a lock that is a number gets the rule and the force-expire", async () => {
    await server.client.setnx("billing:sync:running", 1);
    expect(await why("billing:sync:running")).toMatch(
      /counter.*\n.* rules add billing:sync:running .*\n.* force-expire /,
    );
  });

  test("a lock without a key gets no all-clear while the server refuses an application", async () => {
    const timer = setInterval(() => void server.client.evalsha("0".repeat(40), 1, "lock:feed").catch(String), 50);
    onTestFinished(() => clearInterval(timer));
    // The application runs in this process, and causes no error while that stalls.
    let answer = "";
    await until(async () => {
      answer = await why("lock:feed");
      return /^NOSCRIPT errors: /m.test(answer);
    }, "the errors");
    expect(answer).not.toMatch(/No action advised|other clients (can|may)/i);
  });

  test("a lock word outweighs a data word", async () => {
    await server.client.set("app:lock:cache-warmup", 3);
    const answer = await why("app:lock:cache-warmup");
    expect(answer).toMatch(/^app:lock:cache-warmup: possible lock.*^Value: +3$/ms);
    expect(answer).not.toMatch(/like data|leave it alone/);
  });

  test("a second key that one client took with the same token is not called data", async () => {
    const token = randomUUID();
    for (const name of ["invoice:7", "lock:invoice:7"]) await set(name, token);
    expect(await why("invoice:7")).toMatch(/^Same value: +lock:invoice:7$.* force-expire invoice:7 /ms);
    expect(JSON.parse((await run("why", "invoice:7", "--json")).out).related.sameValueCount).toBeNull();
  });

  test("a count of keys with the same value is exact, or a lower bound that says so", async () => {
    const token = randomUUID();
    await Promise.all(Array.from({ length: 1063 }, (_, index) => set(`task:${index}`, token)));
    expect(await why("task:5")).toMatch(/^Same value: .*and (at least [\d,]+|1,059) more$|^Unknown: .*same value/m);
  });

  test("a set with a lock word may be a shared lock, and is not said to lack a holder", async () => {
    await server.client.sadd("app:resource_lock:7", "worker-a", "worker-b");
    const answer = await why("app:resource_lock:7", "--no-value");
    expect(answer).toMatch(/A set with 2 members.*may be data, or a shared lock/s);
    const refusal = (await run("force-expire", "app:resource_lock:7", "--dry-run")).all;
    expect(refusal).toContain("A set with 2 members");
    expect(answer + refusal).not.toMatch(/no holder|another name/);
  });

  test("a release that three of five masters deny is explained by their errors", async () => {
    const { servers, stop } = await startRedisServers(5);
    onTestFinished(stop);
    const token = newToken();
    for (const { client } of servers.slice(2)) {
      await client.set("lock:report", token, "EX", 600);
      await client.call("ACL", "SETUSER", "app", "on", ">secret", "~*", "+@all", "-eval");
      const app = client.duplicate({ username: "app", password: "secret" });
      const timer = setInterval(() => void app.eval("return 1", 1, "lock:report").catch(String), 50);
      onTestFinished(() => {
        clearInterval(timer);
        app.disconnect();
      });
    }
    const env = { REDLOCK_NODES: servers.map(({ url }, index) => `${url}#${"abcde"[index]}`).join() };
    // The application runs in this process, and causes no error while that stalls.
    const isExplained = async () =>
      /^NOPERM errors: .* on c, d, e: .*^Advice: Investigate.*ACL LOG/ms.test(
        (await cli.run(["why", "lock:report"], env)).out,
      );
    await until(isExplained, "the errors and their remedy");
  });

  test("a Redisson lock with a hold count of 2 is called re-entered first", async () => {
    await server.client.multi().hset("orders", `${randomUUID()}:42`, 2).pexpire("orders", 30_000).exec();
    expect((await why("orders")).split("\n")[1]).toMatch(/^Re-entered: one thread holds it twice/);
  });

  test("a single match in another database is explained, with commands for that database", async () => {
    const [name, token] = ["laravel_database_framework/schedule-9f2c41", newToken()];
    await set(name, token, 1);
    await set("lock:mail", token, 1);
    const { code, out } = await run("why", "framework/schedule-9f2c41");
    expect(code).toBe(1);
    expect(out).toMatch(new RegExp(`^No key .* This explains ${name} in database 1\\.$`, "m"));
    expect(out).toMatch(/ force-expire .* --nodes '?redis:\/\/[\d.:]+\/1\b/);
    expect(await why("lock:mail")).toMatch(new RegExp(`in database 1.*^Value: +${token}`, "ms"));
    expect(JSON.parse((await run("why", "lock:mail", "--json")).out)).toMatchObject({
      verdict: "free",
      explained: { resource: "lock:mail", database: 1, verdict: "held" },
    });
    await set("lock:mail", token, 2);
    expect(await why("lock:mail")).not.toContain("This explains");
  });

  test.each(["worker-7", "ADDED:2026-03-01T10:15:30.120Z@web-1"])("the value %s is printed", async (value) => {
    await set("my-lock-key", value);
    expect(await why("my-lock-key")).toMatch(new RegExp(`^Value: +${value}`, "m"));
  });

  test("sessions and credentials stay off the screen without --value", async () => {
    const user = randomUUID();
    const keys = {
      "sess:alice41": SECRET,
      "apikey-store:alice42": SECRET,
      "customer:alice43": SECRET,
      "lock:refreshToken:alice44": SECRET,
      "otp:lock:alice45": SECRET,
      "lock:db:alice46": `postgres://app:${SECRET}@db`,
      "lock:py:alice47": `{'password': '${SECRET}'}`,
      "lock:backup:alice48": `postgres:${SECRET}@db1`,
      "lock:dump:alice49": `mysqldump --password ${SECRET}`,
      "lock:link:alice50": `https://x.test/reset?token=${SECRET}`,
      "lock:OTPCode:alice51": SECRET,
      "lock:sms_code:alice52": SECRET,
      "lock:2fa:alice53": SECRET,
    };
    for (const database of [0, 1]) {
      await server.client.flushall();
      for (const [name, value] of Object.entries(keys)) await set(name, value, database);
      for (const name of Object.keys(keys))
        for (const typed of [name, name.slice(-7)]) expect(await why(typed), typed).not.toContain(SECRET);
    }
    expect(await why("sess:alice41", "--value")).toContain(SECRET);
    await set(`sess:${SECRET}`, user);
    await set("lock:profile", user);
    const answer = await why("lock:profile");
    expect(answer).toMatch(/^Same value: +1 other key$/m);
    expect(answer).not.toContain(SECRET);
  });
});

describe("through a console", () => {
  test("related keys are named, a value is not printed, and a viewer learns no new name", async () => {
    const { servers, stop } = await startRedisServers(1);
    onTestFinished(stop);
    const [{ client, url }] = servers as [TestServer];
    const user = randomUUID();
    for (const name of ["lock:profile", "lock:avatar", `sess:${SECRET}`]) await client.set(name, user, "EX", 3000);
    const cli: RoutedCommandLine = await makeRoutedCommandLine("through a console", { REDLOCK_NODES: url });
    onTestFinished(() => cli.remove());
    const why = async (person: string, ...words: string[]) =>
      (await cli.run(["why", "lock:profile", ...words], { REDLOCK_TOKEN: apiTokenOf(person) })).out;
    await expect.poll(() => why("ann")).toMatch(/^Same value: +lock:avatar and 1 more$/m);
    expect(await why("wall")).toMatch(/^Same value: +lock:avatar$/m);
    for (const person of ["ann", "wall"])
      expect((await why(person)) + (await why(person, "--json"))).not.toMatch(new RegExp(`${SECRET}|${user}`));
  }, 300_000);
});
