// A direct `why --trace` on three masters.

import { randomUUID } from "node:crypto";
// biome-ignore lint/style/noRestrictedImports: nothing on a server shows that a trace has passed its start
import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, expect, onTestFinished, test } from "vitest";
import { makeCommandLine } from "../../support/console/command-line";
import { recordIn } from "../../support/console/record";
import { connectFrom } from "../../support/locks/host-client";
import { until } from "../../support/until";

const ALL = "abc";
const cli = await makeCommandLine();
afterAll(() => cli.remove());
const admins = cli.servers.map(({ client }) => client);

/** The trace lasts as long as the work. */
async function why(words: readonly string[], work: () => Promise<unknown>) {
  const { child, finished } = cli.start(["why", ...words, "--trace"]);
  onTestFinished(() => void child.kill());
  for (const admin of admins) await until(async () => /flags=O/.test(String(await admin.client("LIST"))), "MONITOR");
  await sleep(1000);
  await work();
  await sleep(300);
  await Promise.all(admins.map((admin) => admin.call("CLIENT", "KILL", "TYPE", "pubsub")));
  return finished;
}

test("the finding and its fix lead, for the lock that a part of the name stands for", async () => {
  const key = "lock:charge:7741";
  const [holder, other] = [
    await connectFrom("127.0.0.11", cli.servers, key),
    await connectFrom("127.0.0.12", cli.servers, key),
  ];
  const token = randomUUID();
  await holder.acquire(ALL, token);
  const { out } = await why(["charge:7741"], async () => {
    await holder.extend(ALL, token);
    await other.acquire(ALL, randomUUID());
    await other.send(ALL, "DEL", key);
    await other.acquire(ALL, randomUUID());
    await sleep(50);
    await holder.release(ALL, token);
  });
  expect(out).toMatch(
    /^lock:charge:7741: held.*\n127.0.0.12 deleted the keys of 127.0.0.11, and then held the lock at the same time.\nFix: After a refused attempt.*\n\nCLIENT/m,
  );
  expect(out).toMatch(/1 clean-up +1 +1 +1 +deleted the keys of 127.0.0.11/);
  expect(out).not.toMatch(/Advice|--trace/);
  expect(await recordIn(cli.dataDir)).toContainEqual(expect.objectContaining({ action: "lock.traced", target: key }));
});

test("a finding does not hide the server's errors", async () => {
  const [client, token] = [await connectFrom("127.0.0.11", cli.servers, "lock:steps"), randomUUID()];
  const { out } = await why(["lock:steps"], async () => {
    await client.acquire(ALL, token);
    await (await connectFrom("127.0.0.12", cli.servers, "lock:steps")).send(ALL, "DEL", "lock:steps");
    for (let round = 0; round < 30; round += 1) {
      await admins[0]?.evalsha("0".repeat(40), 0).catch(() => null);
      await sleep(100);
    }
    await client.release(ALL, token);
  });
  expect(out).toMatch(/^127.0.0.12 deleted the keys of 127.0.0.11.*NOSCRIPT/ms);
});

test("a healthy lock gets the reading with its holder, the exit code of why, and no second offer of a trace", async () => {
  const [holder, token] = [await connectFrom("127.0.0.11", cli.servers, "lock:calm"), randomUUID()];
  await holder.acquire(ALL, token);
  const plain = await cli.run(["why", "lock:calm"]);
  expect((plain.out + plain.err).match(/why lock:calm --trace/g)).toHaveLength(1);
  const { out, err, code } = await why(["lock:calm"], () => holder.extend(ALL, token));
  expect(out).toMatch(/^Holder: .*127.0.0.11.*^127.0.0.11 had a quorum, and extended it once/ms);
  expect(out + err).not.toContain("--trace");
  expect(code).toBe(plain.code);
});

test("a lock that is taken and released gets the table of its clients, and no advice about one moment", async () => {
  const [holder, token] = [await connectFrom("127.0.0.11", cli.servers, "lock:busy"), randomUUID()];
  const { out } = await why(["lock:busy"], async () => {
    await holder.acquire(ALL, token);
    await holder.release(ALL, token);
  });
  expect(out).toMatch(/^lock:busy: free\n127.0.0.11 had a quorum\./m);
  expect(out).toMatch(/1 attempt .*kept for/);
  expect(out).not.toMatch(/Advice|another name/);
});

test("it answers without a trace if that could fill a node's memory, or is refused", async () => {
  const limit = (value: string) => admins[0]?.config("SET", "client-output-buffer-limit", `pubsub ${value}`);
  await limit("0 0 0");
  const risky = await cli.run(["why", "lock:other", "--trace"]);
  await limit("32mb 8mb 60");
  expect(risky.err.match(/The lock was not traced. Warning: on node a/g)).toHaveLength(1);
  for (const admin of admins) await admin.acl("SETUSER", "default", "-monitor");
  const refused = await cli.run(["why", "lock:other", "--trace"]);
  expect(refused.err).toMatch(/The lock was not traced. MONITOR is unavailable/);
  for (const { out } of [risky, refused]) expect(out).toContain("Advice:");
});

test("a node that is short of memory gets no MONITOR until the risk is accepted", async () => {
  const setLimit = (limit: string) => Promise.all(admins.map((admin) => admin.config("SET", "maxmemory", limit)));
  onTestFinished(() => setLimit("0").then(() => undefined));
  await setLimit("40mb");
  for (const admin of admins) {
    await admin.acl("SETUSER", "default", "+monitor");
    await admin.config("RESETSTAT");
  }
  const countTraced = async () =>
    (await Promise.all(admins.map((admin) => admin.info("commandstats")))).filter((stats) =>
      stats.includes("cmdstat_monitor"),
    ).length;
  const options = ["--duration", "200ms", "--yes"];
  for (const words of [["trace"], ["trace", "lock:other"], ["trace", "lock:other", "--node", "a"]])
    expect((await cli.run([...words, ...options])).err).toMatch(/not started.*memory free.*--accept-memory-risk/s);
  expect(await countTraced()).toBe(0);
  await cli.run(["trace", "lock:other", "--node", "a", "--accept-memory-risk", ...options]);
  expect(await countTraced()).toBe(1);
});

test("after an empty restart, the advice uses the traced renewals", async () => {
  const [key, token] = ["lock:shard-3", randomUUID()];
  const untilOld = (node: number) =>
    until(async () => {
      const info = await admins[node]?.info("server").catch(() => "");
      return Number(/uptime_in_seconds:(\d+)/.exec(info ?? "")?.[1]) > 4;
    }, "an uptime that is beyond its error");
  await untilOld(1);
  await cli.servers[0]?.restart();
  await untilOld(0);
  const holder = await connectFrom("127.0.0.11", cli.servers, key);
  await holder.acquire("bc", token);
  const { out } = await why([key], async () => {
    await holder.extend(ALL, token);
    await holder.extend(ALL, token);
  });
  expect(out).toMatch(
    /renews the lock, but does not restore its key on a.*Restart no other node yet.*can-restart NODE/s,
  );
  expect(out).not.toContain("no recent renewal");
});
