// The commands that are printed after a force-expire has missed a node, run as a shell would read them.

import { execFileSync } from "node:child_process";
import { afterAll, beforeAll, expect, test } from "vitest";
import { fingerprintOf } from "@/lib/engine/redis";
import { type CommandLine, makeCommandLine } from "../../support/console/command-line";
import { ownName } from "../../support/own-name";
import { type LinkedNodes, startLinkedNodes } from "../../support/servers/linked-nodes";
import { IS_SOAK } from "../../support/soak";

const LOCKED = "locked";
const CONFIRM = ["--reason", "it's stuck", "--yes"];
const SUCCESSOR_ONLY = [LOCKED, LOCKED, LOCKED, LOCKED, null];

let cli: CommandLine;
let nodes: LinkedNodes;
beforeAll(async () => {
  [cli, nodes] = await Promise.all([makeCommandLine(), startLinkedNodes(5)]);
});
afterAll(() => Promise.all([cli.remove(), nodes.stop()]));

const job = () => `lock:${ownName()}`;
const target = () => ["force-expire", job(), "--holder", fingerprintOf(LOCKED)];

async function run(words: readonly string[], setting = nodes.setting) {
  const { code, out, err } = await cli.run(words, { REDLOCK_NODES: setting });
  return { code, text: out + err };
}

/** The options with which a dry run says to confirm it. */
async function preview(setting?: string): Promise<string[]> {
  return (
    /To confirm this preview, add: (.*)/.exec((await run([...target(), "--dry-run"], setting)).text)?.[1]?.split(" ") ??
    []
  );
}

/** The arguments of the printed force-expire command that has this flag. */
function findCommand(text: string, flag: string): string[] {
  const [command] = new RegExp(`force-expire lock:.*${flag}.*`).exec(text) ?? [];
  expect(command, text).toBeDefined();
  return execFileSync("sh", ["-c", `printf '%s\\n' ${command}`], { encoding: "utf8" })
    .trim()
    .split("\n");
}

/** A force-expire misses e, and a waiter takes the other nodes. @returns what the command printed */
async function missNode(): Promise<string> {
  await nodes.acquire("abcde", job(), LOCKED);
  nodes.cut("e");
  const { code, text } = await run([...target(), ...(await preview()), ...CONFIRM]);
  await nodes.acquire("abcd", job(), LOCKED, 900_000);
  await nodes.restore("e");
  expect(code, text).toBe(3);
  return text;
}

test("the command after a partial result deletes only the missed key, and a plain repeat warns", async () => {
  const printed = await missNode();
  expect(printed).not.toContain("repeat");
  expect((await run([...target(), "--dry-run"])).text).toContain("This may be a new holder");
  const finish = findCommand(printed, "--old-keys-only");
  const finished = await run(finish);
  expect(finished.code, finished.text).toBe(0);
  expect(await nodes.values(job())).toEqual(SUCCESSOR_ONLY);
  expect(await run(finish)).toMatchObject({ code: 1, text: expect.stringContaining("No old key is left") });
  expect(await nodes.values(job())).toEqual(SUCCESSOR_ONLY);
});

if (IS_SOAK)
  test("why prints the command that finishes a force-expire, without a running console", async () => {
    await missNode();
    const finish = findCommand((await run(["why", job()])).text, "--old-keys-only");
    expect(await run([...finish, "--yes"])).toMatchObject({ code: 0 });
    expect(await nodes.values(job())).toEqual(SUCCESSOR_ONLY);
  });

test("a missed key with another expiry is not old, and --only-nodes deletes it after a warning", async () => {
  const finish = findCommand(await missNode(), "--old-keys-only");
  await nodes.on("e", (client) => client.pexpire(job(), 700_000));
  const refusal = await run(finish);
  expect(refusal.code).toBe(1);
  expect(await nodes.values(job())).not.toContain(null);
  const words = findCommand(refusal.text, "--only-nodes");
  const { text } = await run(words);
  expect(text).toContain("This may be a new holder");
  const advised = /To confirm this preview, add: (.*)/.exec(text)?.[1]?.split(" ") ?? [];
  await run([...words.filter((word) => word !== "--dry-run"), ...advised, ...CONFIRM]);
  expect(await nodes.values(job())).toEqual(SUCCESSOR_ONLY);
});

test.each(["a,z", "a,,b"])("--only-nodes %s is refused, and deletes nothing", async (names) => {
  await nodes.acquire("abcde", job(), LOCKED);
  expect((await run([...target(), "--only-nodes", names, "--expiry=any", ...CONFIRM])).text).toMatch(
    /Unknown node: z|takes node names/,
  );
  expect(await nodes.values(job())).not.toContain(null);
});

if (IS_SOAK)
  test("on one node, a preview after a force-expire warns that a waiter may have the lock", async () => {
    const [single] = nodes.setting.split(",");
    await nodes.acquire("a", job(), LOCKED);
    expect((await run([...target(), "--dry-run"], single)).text).not.toContain("This may be a new holder");
    expect(await run([...target(), ...(await preview(single)), ...CONFIRM], single)).toMatchObject({ code: 0 });
    await nodes.acquire("a", job(), LOCKED);
    expect((await run([...target(), "--dry-run"], single)).text).toContain("This may be a new holder");
  });
