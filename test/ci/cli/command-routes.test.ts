// Commands that behave alike, whether they connect directly or ask a console.

import { randomBytes } from "node:crypto";
import { mkdtempDisposableSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { fingerprintOf } from "@/lib/engine/redis";
import { makeRoutedCommandLine, type Route, type RoutedCommandLine } from "../../support/console/command-routes";
import { recordIn } from "../../support/console/record";
import { cases } from "../../support/soak";
import { until } from "../../support/until";

const START_MS = 300_000;
let commands: RoutedCommandLine;
const run: RoutedCommandLine["run"] = (words, env) => commands.run(words, env);

const valuesOf = (key: string) => Promise.all(commands.servers.map(({ client }) => client.get(key)));

/** As another client would lock it. */
async function lockByOther(key: string, token: string): Promise<string> {
  await Promise.all(commands.servers.map(({ client }) => client.set(key, token, "PX", 60_000)));
  return fingerprintOf(token);
}

const TOKEN = "0123456789".repeat(4);

describe.each(cases<Route>(["directly", "through nginx with a base path"], ["through a console"]))(
  "commands that run %s",
  (route) => {
    beforeAll(async () => {
      commands = await makeRoutedCommandLine(route);
    }, START_MS);
    afterAll(() => commands.remove());

    test("acquires, shows, extends and releases a lock by its token", async () => {
      const acquired = await run(["acquire", "orders:1", "--ttl", "2m"]);
      expect(acquired.code).toBe(0);
      const token = acquired.out.trim();
      expect(await valuesOf("orders:1")).toEqual([token, token, token]);

      const refused = await run(["acquire", "orders:1"]);
      expect(refused).toMatchObject({ code: 1, out: "" });
      expect(refused.err).toContain(`Blocked by a token with hash ${fingerprintOf(token)} on 3 of 3 nodes`);

      expect(await run(["extend", "orders:1", "--token", token, "--ttl", "5m"])).toMatchObject({ code: 0 });
      expect(await commands.servers[0]?.client.pttl("orders:1")).toBeGreaterThan(120_000);
      const shown = await run(["show", "orders:1", "--json"]);
      expect(JSON.parse(shown.out)).toMatchObject({ verdict: "held", holder: { fingerprint: fingerprintOf(token) } });

      const releasing = commands.start(["release", "orders:1", "--token", "-"]);
      releasing.child.stdin.end(`${token}\n`);
      expect(await releasing.finished).toMatchObject({ code: 0, out: "released\n" });
      expect(await valuesOf("orders:1")).toEqual([null, null, null]);
      expect(await run(["show", "orders:1"])).toMatchObject({ code: 1 });
    });

    test("force-expire deletes only the holder that was seen, and records who did it and why", async () => {
      const holder = await lockByOther("orders:2", TOKEN);
      const words = ["force-expire", "orders:2", "--reason", "its worker is dead"];
      expect(await run([...words, "--holder", "00000000", "--yes"])).toMatchObject({ code: 1 });
      expect(await run([...words, "--holder", holder])).toMatchObject({ code: 2 }); // Nobody can answer the question.
      const { err: refusal } = await run([...words, "--holder", holder, "--yes"]);
      expect(refusal).toMatch(/Run: .*force-expire orders:2 --holder \w+ --dry-run/);
      expect(refusal).not.toContain("any");
      const hold = /--hold (\S+)/.exec((await run([...words, "--holder", holder, "--dry-run"])).err)?.[1] ?? "";
      expect(await valuesOf("orders:2")).toEqual([TOKEN, TOKEN, TOKEN]);

      expect(await run([...words, "--holder", holder, "--hold", hold, "--yes"])).toMatchObject({ code: 0 });
      expect(await valuesOf("orders:2")).toEqual([null, null, null]);
      const [last] = await recordIn(commands.dataDir);
      expect(last).toMatchObject({
        actor: commands.actor,
        action: "lock.force_expired",
        target: "orders:2",
        reason: "its worker is dead",
        outcome: "expired",
      });
    });

    test("why says whether a client could acquire the lock; a revoked one cannot be extended", async () => {
      const free = { code: 1, out: expect.stringMatching(/^Available on 3 of 3 nodes/) };
      expect(await run(["why", "orders:7", "--exact"])).toMatchObject(free);
      const token = (await run(["acquire", "orders:7", "--ttl", "10m"])).out.trim();
      expect(await run(["why", "orders:7", "--verbose"])).toMatchObject({
        code: 0,
        out: expect.stringMatching(/^Available on 0 of 3 nodes.*^ {2}a[, bc]*: no\. Has a key/ms),
      });
      const words = ["revoke", "orders:7", "--holder", fingerprintOf(token), "--reason", "stuck", "--yes"];
      expect((await run(["force-expire", "orders:7", "--dry-run"])).out).toMatch(/deleted +\d/);
      expect(await run(words)).toMatchObject({ code: 0, out: expect.stringMatching(/TTL kept +\d/) });
      expect(await run(["extend", "orders:7", "--token", token])).toMatchObject({ code: 1 });
    });

    test("a name with escapes is listed with its ID, and its copy is not reported as free", async () => {
      await lockByOther("orders:\nx", TOKEN);
      const [, name = "", id = ""] = /(\S+) \((~\S+)\)/.exec((await run(["list"])).out) ?? [];
      expect(name).toBe("orders:\\x0ax");
      expect(await run(["show", name])).toMatchObject({ code: 2, out: "" });
      expect(await run(["show", id])).toMatchObject({ code: 0 });
    });

    test("a read-only console's settings also forbid changes here", async () => {
      expect(await run(["acquire", "orders:3"], { REDLOCK_READ_ONLY: "1" })).toMatchObject({ code: 1 });
      expect(await valuesOf("orders:3")).toEqual([null, null, null]);
    });

    test("watch prints a lock that appears and goes", async () => {
      const watching = commands.start(["watch", "orders:5"]);
      await until(() => watching.output() !== "" || watching.child.exitCode === null, "the program to run");
      await until(async () => {
        // A lock that is older than the watch is printed only when it changes.
        await lockByOther("orders:5", randomBytes(20).toString("hex"));
        return watching.output().includes("held  orders:5");
      }, "the lock to be printed");
      await Promise.all(commands.servers.map(({ client }) => client.del("orders:5")));
      await until(() => watching.output().includes("gone  orders:5"), "its end to be printed");
      watching.child.kill("SIGTERM");
      expect(await watching.finished).toMatchObject({ code: 0 });
    });

    test("force-expire --hold spares a later hold with the same value", async () => {
      const acquire = () => lockByOther("lock:job", "i-0abcd1234ef567890");
      const words = ["force-expire", "lock:job", "--holder", await acquire()];
      const preview = async () => /--hold (\S+)/.exec((await run([...words, "--dry-run"])).err)?.[1] ?? "";
      const confirm = (hold: string) => run([...words, "--hold", hold, "--reason", "stuck", "--yes"]);
      const earlier = await preview();
      await Promise.all(commands.servers.map(({ client }) => client.del("lock:job")));
      await acquire();
      expect((await confirm(earlier)).err).toContain("Nothing was changed");
      expect(await valuesOf("lock:job")).not.toContain(null);
      expect(await confirm(await preview())).toMatchObject({ code: 0 });
      expect(await valuesOf("lock:job")).toEqual([null, null, null]);
    });

    test("holder finds the locks of a token from standard input, and never prints it", async () => {
      const token = "5f1d7c0e9ab34c6d8e2f10a4b7c9d3e1";
      await Promise.all([lockByOther("lock:mine", token), lockByOther("lock:other", TOKEN)]);
      const { child, finished } = commands.start(["holder", "-"]);
      child.stdin.end(`${token}\n`);
      const { code, out, err } = await finished;
      expect(out.match(/^lock:\S+ +\w+/gm), err).toEqual(["lock:mine  held"]);
      expect(code).toBe(0);
      expect(out + err).not.toContain(token);
      expect(await run(["holder", "e".repeat(32)])).toMatchObject({
        code: 1,
        err: expect.stringContaining("No holds"),
      });
    });

    test.each(["a/b c?d#e%2F", "..", "bulk", "größe"])("the name %s reaches its own key", async (name) => {
      const token = (await run(["acquire", name])).out.trim();
      expect(await valuesOf(name)).toEqual([token, token, token]);
      expect(await run(["release", name])).toMatchObject({ code: 2, err: expect.stringContaining("force-expire") });
      expect(await run(["release", name, "--token", token])).toMatchObject({ code: 0 });
      expect(await valuesOf(name)).toEqual([null, null, null]);
    });

    test("list finds a key that is no lock by its exact name, and gives it no row", async () => {
      await commands.servers[0]?.client.set("Daily {report}", "1", "EX", 600);
      const { code, out, err } = await run(["list", "Daily {report}"]);
      expect({ code, out }).toEqual({ code: 0, out: "" });
      expect(err).toMatch(/exactly this name: Daily \{report\}, TTL \d+m.* why .*'Daily \{report\}'/s);
    });

    test("a mistyped filter gets a warning", async () => {
      expect((await run(["list", "is:stuk", "ttl<soon", "ttl<5m"])).err.match(/\S+(?= is not a filter)/g)).toEqual([
        "is:stuk",
        "ttl<soon",
      ]);
    });

    test("rules are added with a preview, listed and removed", async () => {
      await lockByOther("report:1", TOKEN);
      expect(await run(["rules", "add", "report:*"])).toMatchObject({
        code: 0,
        err: expect.stringContaining("report:1"),
      });
      expect((await run(["rules"])).out).toContain(commands.actor);
      expect(await run(["rules", "remove", "report:*"])).toMatchObject({ code: 0, out: "" });
      expect(await run(["rules", "remove", "report:*"])).toMatchObject({ code: 1 });
    });

    test("rules apply restores the rules that rules list printed", async () => {
      using folder = mkdtempDisposableSync(join(tmpdir(), "rules-"));
      const file = join(folder.path, "rules.json");
      await run(["rules", "add", "kept:*", "--expected-hold", "10m", "--yes"]);
      writeFileSync(file, (await run(["rules", "list", "--json"])).out);
      await run(["rules", "add", "extra:*", "--yes"]);
      await run(["rules", "add", "kept:*", "--yes"]);
      expect(await run(["rules", "apply", file, "--yes"])).toMatchObject({
        code: 0,
        err: expect.stringContaining("1 rule saved, 1 removed."),
      });
      expect(await run(["rules", "apply", file])).toMatchObject({ code: 0, out: "" });
    });
  },
);

test.each(cases<Route>(["directly"], ["through a console", "through nginx with a base path"]))(
  "%s, list says that it is incomplete while a node is down",
  async (route) => {
    commands = await makeRoutedCommandLine(route);
    onTestFinished(commands.remove);
    await lockByOther("orders:4", TOKEN);
    const out = expect.stringContaining("orders:4");
    expect(await run(["list", "orders"])).toMatchObject({ code: 0, out });
    await commands.servers[0]?.kill();
    const err = expect.stringContaining("a lock that is not in it may still be held");
    await expect.poll(() => run(["list"])).toEqual({ code: 3, out, err });
  },
);
