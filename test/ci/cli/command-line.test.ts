import { execFileSync } from "node:child_process";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test } from "vitest";
import { createHold, type HoldRecord } from "@/lib/contract";
import { Store } from "@/lib/database";
import { startEmbeddedCluster } from "@/lib/embedded";
import { fingerprintOf } from "@/lib/engine/redis";
import { HoldRecorder } from "@/lib/history";
import { type CommandLine, makeCommandLine } from "../../support/console/command-line";
import { recordIn } from "../../support/console/record";
import { Authority, tlsArguments } from "../../support/servers/certificates";
import { freePort, startRedisServers, type TestServer } from "../../support/servers/redis-server";
import { until } from "../../support/until";

let commands: CommandLine;
let run: CommandLine["run"];
beforeAll(async () => {
  commands = await makeCommandLine();
  run = commands.run;
});
afterAll(() => commands.remove());
beforeEach(() => Promise.all(commands.servers.map(({ client }) => client.flushall())));

const valuesOf = (key: string) => Promise.all(commands.servers.map(({ client }) => client.get(key)));

/** As another client would lock it. */
async function lockByOther(key: string, token: string): Promise<string> {
  await Promise.all(commands.servers.map(({ client }) => client.set(key, token, "PX", 60_000)));
  return fingerprintOf(token);
}

const TOKEN = "0123456789".repeat(4);

describe("one reading is no all-clear", () => {
  test.each(["is:problem", "IS:Stuck", "age>1m", "age<1m", "evidence:held", "--sort=-since", "--sort=attention"])(
    "list %s exits 3 and says where to get the answer",
    async (word) => {
      await lockByOther("orders:1", TOKEN);
      const { code, err } = await run(["list", word]);
      expect(code).toBe(3);
      expect(err).toMatch(/only as far as a console has recorded.*--url/s);
      expect(err).not.toContain("0 locks");
    },
  );

  test("searches that need no history exit 0", async () => {
    expect(await run(["list", "evidence:no_expiry", "ttl>1s", '"is:problem"', "age>old"])).toMatchObject({ code: 0 });
  });

  test("watch warns, and prints a lock once it is old enough", async () => {
    const watching = commands.start(["watch", "age>1s"]);
    let count = 0;
    await until(async () => {
      await lockByOther(`orders:${count++}`, TOKEN);
      return watching.output().includes("held  orders:");
    }, "a lock to be printed").finally(() => watching.child.kill("SIGTERM"));
    expect(await watching.finished).toMatchObject({ code: 3, err: expect.stringContaining("Incomplete for age>1s") });
  });
});

describe("recorded holds", () => {
  test("stats and holds print what a console stored, and show continues the current hold", async () => {
    expect(await run(["stats"])).toMatchObject({ code: 3, out: "", err: expect.stringContaining("No observations") });
    const fingerprint = await lockByOther("billing:1", TOKEN);
    const now = Date.now();
    const base = (resource: string, pattern: string, token: string, ago: number): HoldRecord => ({
      ...createHold(resource, token, now - ago),
      pattern,
    });
    const end = (hold: HoldRecord, how: HoldRecord["end"]): HoldRecord => {
      const endedAt = hold.startedAt + 3000;
      return { ...hold, end: how, endedAt, seenAt: endedAt, ttlMs: 3000 };
    };
    const ended = [
      end(base("billing:1", "billing:*", "00000001", 600_000), "expired"),
      end(base("mail:1", "mail:*", "00000002", 500_000), "released"),
      end(base("mail:2", "mail:*", "00000003", 400_000), "released"),
    ];
    const current = { ...base("billing:1", "billing:*", fingerprint, 300_000), seenAt: now, expiresAt: now + 60_000 };
    const store = await Store.open(
      { kind: "file", path: join(commands.dataDir, "console.db") },
      { cluster: "main", console: "test" },
    );
    onTestFinished(() => store.close());
    const recorder = new HoldRecorder(store, Date.now);
    const changes = {
      ended: ended.map((hold) => ({ hold, isStored: true, areWaitersKnown: false })),
      stored: [...ended, current].map((hold) => ({ hold, isNotable: false })),
      inferred: [],
      waitedMs: new Map(),
    };
    recorder.add(changes, now, { observedMs: 1000, polledMs: 0 });
    await recorder.flush(true);

    expect((await run(["stats", "--sort", "holds"])).out).toMatch(
      /mail:\* +unknown +2 +0 .*\nbilling:\* +unknown +1 +1/,
    );
    const sorted = JSON.parse((await run(["stats", "--sort", "expired", "--from", "30m", "--json"])).out);
    expect(sorted.patterns).toMatchObject([{ pattern: "billing:*", waitMs: null }, { pattern: "mail:*" }]);
    expect((await run(["stats", "--pattern", "billing:*"])).out).toMatch(/^EXPIRED .*\nbilling:1 /m);
    expect((await run(["holds", "billing:1"])).out).toMatch(/5m.* still held .*\n.* 3s +expired +00000001/);
    const earlier = JSON.parse((await run(["holds", "billing:1", "--to", "9m", "--json"])).out);
    expect(earlier.holds).toMatchObject([{ fingerprint: "00000001" }]);
    expect((await run(["holds", "billing:1", "--limit", "1"])).err).toContain("There are older holds");
    expect((await run(["show", "billing:1"])).out).toMatch(/^Held: +5m/m);
    expect((await run(["list", "age>4m"])).out).toContain("billing:1");
  });

  test("stopped renewals follow from the stored hold, until the key is renewed or changes hands", async () => {
    const fingerprint = await lockByOther("flagged:1", TOKEN);
    const expiresAt = Date.now() + ((await commands.servers[0]?.client.pttl("flagged:1")) ?? 0);
    const ttlMs = 120_000;
    const renewedAt = [4, 3, 2, 1, 0].map((turn) => ({ at: expiresAt - ttlMs - 10_000 * turn, ttlMs }));
    const hold = { ...createHold("flagged:1", fingerprint, Date.now() - 200_000), pattern: "flagged:*" };
    await storeHold({ ...hold, seenAt: Date.now(), expiresAt, ttlMs, renewedAt, renewals: 5 });

    const listStuck = async () => (await run(["list", "is:stuck"])).out.match(/flagged:\d/g);
    expect(await listStuck()).toEqual(["flagged:1"]);
    expect((await run(["why", "flagged:1"])).out).toMatch(/^Not renewed for .*^Advice: Investigate/ms);
    await Promise.all(commands.servers.map(({ client }) => client.pexpire("flagged:1", ttlMs)));
    expect(await listStuck()).toBeNull();
    await lockByOther("flagged:1", "9876543210".repeat(4));
    expect(await listStuck()).toBeNull();
  });

  async function storeHold(hold: HoldRecord): Promise<void> {
    const path = join(commands.dataDir, "console.db");
    const store = await Store.open({ kind: "file", path }, { cluster: "main", console: "test" });
    onTestFinished(() => store.close());
    const recorder = new HoldRecorder(store, Date.now);
    const changes = { ended: [], inferred: [], stored: [{ hold, isNotable: false }], waitedMs: new Map() };
    recorder.add(changes, Date.now(), { observedMs: 0, polledMs: 0 });
    await recorder.flush(true);
  }

  test("a long wait follows from the stored hold, although its value can repeat and was renewed since", async () => {
    const { client, url } = commands.servers[0] as TestServer;
    const holder = "6f0829ed-bfd3-4e6f-bba3-6f3d66cd176c:1";
    await client.multi().hset("ledger", holder, "1").pexpire("ledger", 30_000).exec();
    const waiter = client.duplicate();
    onTestFinished(() => waiter.disconnect());
    await waiter.subscribe("redisson_lock__channel:{ledger}");
    const [from, seenAt] = [Date.now() - 24 * 60_000, Date.now() - 40_000];
    await storeHold({
      ...createHold("ledger", fingerprintOf(holder), from),
      ...{ pattern: "ledger", seenAt, expiresAt: seenAt + 25_000, ttlMs: 30_000, renewals: 140 },
      waits: [{ client: null, count: 1, from, until: seenAt }],
    });
    const { out } = await run(["why", "ledger", "--json", "--nodes", url]);
    expect(JSON.parse(out)).toMatchObject({ status: "stuck", severity: "critical" });
  });

  test("acquire warns of the holder of a lost lock, and still serves a script", async () => {
    const at = Date.now() - 5000;
    await storeHold({
      ...createHold("wages", fingerprintOf(TOKEN), at - 5000),
      ...{ pattern: "wages", seenAt: at, endedAt: at, expiresAt: at + 300_000, end: "lost", lostBy: "flush" },
      loss: { cause: "flushed", event: null, nodes: [], earlyMs: null },
    });
    const { code, err } = await run(["acquire", "wages"]);
    expect(err).toMatch(/lost in a flush, but its holder may rely on it for 4m.*Acquired/s);
    expect(code).toBe(0);
  });

  test.each([
    ["stats", "--sort", "name"],
    ["stats", "--from", "yesterday"],
    ["stats", "--from=1h", "--to=2h"],
    ["holds", "a", "--limit", "0"],
  ])("%s %s %s is a usage error", async (...words) => {
    expect(await run(words)).toMatchObject({ code: 2, out: "" });
  });
});

describe("the command line", () => {
  test("force-expire and why do not call a lock available while its waiters sleep behind a dead one", async () => {
    const { client, url } = commands.servers[0] as TestServer;
    const [holder = "", dead = "", living] = [1, 2, 3].map((id) => `6f0829ed-bfd3-4e6f-bba3-6f3d66cd176c:${id}`);
    await client.call("ACL", "SETUSER", "mute", "on", ">secret", "~*", "+@all", "resetchannels");
    await client.hset("settle", holder, "1");
    await client.rpush("redisson_lock_queue:{settle}", dead, String(living));
    await client.zadd("redisson_lock_timeout:{settle}", Date.now() + 900_000, dead);
    const waiter = client.duplicate();
    onTestFinished(() => waiter.disconnect());
    await waiter.subscribe(`redisson_lock__channel:{settle}:${living}`);
    const nodes = ["--nodes", url.replace("//", "//mute:secret@")];
    const words = [
      "force-expire",
      "settle",
      "--holder",
      fingerprintOf(holder),
      "--expiry=any",
      "--reason",
      "stuck",
      "--yes",
    ];
    const { out, err, code } = await run([...words, ...nodes]);
    expect(code).toBe(3);
    expect(out).toContain("but clients may still be blocked");
    expect((await run(["show", "settle", ...nodes])).out).toContain("settle: blocked by its queue\n");
    expect(err).toMatch(/Warning: The fair lock queue.*Warning: Waiters may not have been woken/s);
    expect((await run(["why", "settle", ...nodes])).out).toMatch(
      /^The fair lock queue.*^Advice: Wait.*redisson_lock_queue:\{settle\}.* in 1\dm/ms,
    );
    await client.del("redisson_lock_queue:{settle}");
    const later = (await run(["why", "settle", ...nodes])).out;
    expect(later).toMatch(/^Advice: Investigate.*failed to wake the waiters/m);
    expect(later).not.toContain("possible lock");
  });

  test("connects as the settings say: with an own CA, a client certificate and a password from a file", async () => {
    const authority = new Authority();
    const [own, client, port] = [authority.issue("server"), authority.issue("client"), await freePort()];
    const secure = await startRedisServers(1, [...tlsArguments(port, own, authority, "yes")]);
    try {
      const [server] = secure.servers;
      await server?.client.config("SET", "requirepass", "s3cret");
      await server?.client.set("orders:tls", TOKEN, "PX", 60_000);
      const passwordFile = join(commands.folder, "password");
      writeFileSync(passwordFile, "s3cret\n");
      const files = { REDLOCK_TLS_CA: authority.cert, REDLOCK_TLS_CERT: client.cert, REDLOCK_TLS_KEY: client.key };
      const env = { ...files, REDLOCK_NODES: `rediss://localhost:${port}#a`, REDLOCK_PASSWORD_FILE: passwordFile };
      expect(await run(["list"], env)).toMatchObject({ code: 0, out: expect.stringContaining("orders:tls") });
    } finally {
      await secure.stop();
      authority.remove();
    }
  });

  test("run holds the lock while its program runs, and ends with its code", async () => {
    // Works until its input ends.
    const script = `cat; redis-cli -p ${commands.servers[0]?.port} exists job; exit 7`;
    const first = commands.start(["run", "--lock", "job", "--ttl", "6s", "--", "sh", "-c", script]);
    await until(async () => (await valuesOf("job")).every((value) => value !== null), "the lock to be held");
    expect(await run(["run", "--lock", "job", "--", "touch", join(commands.folder, "started")])).toMatchObject({
      code: 75,
    });
    expect(() => readFileSync(join(commands.folder, "started"))).toThrow("ENOENT");
    const leftMs = () => commands.servers[0]?.client.pttl("job") ?? 0;
    const before = await leftMs();
    await until(async () => (await leftMs()) > before, "the lock to be extended");
    first.child.stdin.end();
    expect(await first.finished).toMatchObject({ code: 7, out: "1\n" });
    expect(await valuesOf("job")).toEqual([null, null, null]);
  });

  test("run ends its program when the lock is lost", async () => {
    const running = commands.start(["run", "--lock", "job", "--ttl", "2s", "--", "sleep", "100"]);
    await until(async () => (await valuesOf("job")).every((value) => value !== null), "the lock to be held");
    await Promise.all(commands.servers.map(({ client }) => client.set("job", "of another client")));
    expect(await running.finished).toMatchObject({ code: 76 });
    expect(await valuesOf("job")).toEqual(Array(3).fill("of another client"));
  });

  test("without masters it uses those of the console that runs here, and else says what to set", async () => {
    expect((await run(["list"], { REDLOCK_NODES: "" })).err).toContain("Set --nodes or REDLOCK_NODES");
    const embedded = await startEmbeddedCluster({
      size: 3,
      folder: join(commands.dataDir, "cluster"),
      hasRandomPorts: true,
    });
    try {
      const { out } = await run(["nodes"], { REDLOCK_NODES: "" });
      for (const { address } of embedded.nodes) expect(out).toContain(address);
    } finally {
      await embedded.stop();
    }
  });

  test("backup and restore carry the record to another data folder", async () => {
    await run(["acquire", "orders:6", "--note", "before the move"]);
    const file = join(commands.folder, "backup.db");
    expect(await run(["backup", file])).toMatchObject({ code: 0 });
    expect(await run(["backup", file])).toMatchObject({ code: 2 }); // It is there already.
    const elsewhere = join(commands.folder, "elsewhere");
    mkdirSync(elsewhere);
    expect(await run(["restore", file], { REDLOCK_DATA_DIR: elsewhere })).toMatchObject({ code: 0 });
    expect(await recordIn(elsewhere)).toEqual(await recordIn(commands.dataDir));
    expect(await recordIn(elsewhere)).not.toEqual([]);
  });

  test("bash accepts the completion script, and completes commands and options", async () => {
    const { out } = await run(["completion", "bash"]);
    const ask = (line: string) => {
      const words = line.split(" ");
      const script = `${out}\nCOMP_WORDS=(${words.map((word) => `"${word}"`).join(" ")}); COMP_CWORD=${words.length - 1}; _redlock_console; echo "\${COMPREPLY[@]}"`;
      return execFileSync("bash", ["-c", script], { encoding: "utf8" }).trim();
    };
    expect(ask("redlock-console force")).toBe("force-expire");
    expect(ask("redlock-console run --w")).toBe("--wait");
    // zsh runs the same script.
    expect((await run(["completion", "zsh"])).out).toBe(`autoload -U +X bashcompinit && bashcompinit\n${out}`);
  });
});
