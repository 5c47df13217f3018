import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { getConsoleHandle } from "@/lib/server/http/console-handle";
import { callApi } from "../../support/console/api";
import { startConsoleForTest } from "../../support/console/api-console";
import { type CommandLine, makeCommandLine } from "../../support/console/command-line";
import { readRecording } from "../../support/released";

let cli: CommandLine;
beforeAll(async () => {
  cli = await makeCommandLine();
});
afterAll(() => cli.remove());

const read = async (path: string) => (await (await callApi(path)).json()).data;

/** Starts and stops a console. @returns its rules and audit log */
async function visit(REDLOCK_DATA_DIR: string, settings: object, rule?: object) {
  const unset = { REDLOCK_NODES: "", REDLOCK_CLUSTERS: "" };
  await startConsoleForTest((env) => Object.assign(env, unset, { REDLOCK_DATA_DIR }, settings));
  if (rule) expect((await callApi("rules", { method: "POST", body: rule })).status).toBe(200);
  const records = { rules: (await read("rules")).rules, audit: (await read("audit")).entries };
  await getConsoleHandle()?.shutdown();
  return records;
}

/** @returns a data folder with the database and the admin's password of a release's sample */
function unpackSample(release: string): string {
  const folder = join(cli.folder, release);
  mkdirSync(folder);
  const { files } = readRecording<{ files: Record<string, string> }>(release, "sqlite-console");
  for (const [name, base64] of Object.entries(files))
    if (/^(console\.db|admin-password)/.test(name)) writeFileSync(join(folder, name), Buffer.from(base64, "base64"));
  return folder;
}

test("the data of 0.14 is refused to other nodes, and its admin logs in once the nodes have moved", async () => {
  const REDLOCK_DATA_DIR = unpackSample("31f1b99c");
  const password = readFileSync(join(REDLOCK_DATA_DIR, "admin-password"), "utf8").trim();
  // The sample's nodes have database 0, and one of them may have had this port.
  const REDLOCK_NODES = `${cli.servers[0]?.url}/1`;
  await expect(visit(REDLOCK_DATA_DIR, { REDLOCK_NODES })).rejects.toThrow("other nodes");
  expect(await cli.run(["nodes-moved", "--data-dir", REDLOCK_DATA_DIR])).toMatchObject({ code: 0 });
  expect(await visit(REDLOCK_DATA_DIR, { REDLOCK_NODES })).toMatchObject({ rules: [{ pattern: "cache:*" }] });
  await startConsoleForTest((env) => Object.assign(env, { HOST: "0.0.0.0", REDLOCK_DATA_DIR, REDLOCK_NODES }));
  expect((await callApi("session", { method: "POST", body: { name: "admin", password } })).status).toBe(200);
});

test("the data of 0.13 opens, is refused to other nodes, and follows nodes that have moved", async () => {
  const folder = unpackSample("1ebf50ff");
  const [staging, production] = cli.servers.map(({ port }) => `127.0.0.1:${port}`);
  const shop = { REDLOCK_CLUSTERS: JSON.stringify([{ id: "shop", nodes: [`redis://${production}`] }]) };

  const records = await visit(
    folder,
    { REDLOCK_NODES: `redis://${staging}` },
    { pattern: "lock:*", kind: "not_locks" },
  );
  const moved = { REDLOCK_NODES: `redis://${production}` };
  await expect(visit(folder, moved)).rejects.toThrow(
    new RegExp(`${staging}/0.*${production}/0.*another data folder.*nodes-moved --data-dir ${folder}`, "s"),
  );
  await expect(visit(folder, { REDLOCK_NODES: `redis://${staging}/1` })).rejects.toThrow("other nodes");
  expect(await cli.run(["nodes"], { ...moved, REDLOCK_DATA_DIR: folder })).toMatchObject({ code: 0 });

  expect(await cli.run(["nodes-moved", "--data-dir", folder])).toMatchObject({ code: 0 });
  expect(await visit(folder, moved)).toEqual(records);
  await expect(visit(folder, { REDLOCK_NODES: `redis://${staging}` })).rejects.toThrow("other nodes");
  expect((await visit(folder, shop)).audit).not.toEqual([]);
});

test("a mistyped first address can simply be corrected", async () => {
  const folder = join(cli.folder, "mistyped");
  await visit(folder, { REDLOCK_NODES: `${cli.servers[0]?.url}/15` });
  expect(await visit(folder, { REDLOCK_NODES: cli.servers[0]?.url })).toMatchObject({ rules: [] });
});

test("one node in common is enough, and a backup can be restored for other nodes", async () => {
  const [a, b, c] = cli.servers.map(({ url }) => url);
  const [folder, restored] = [join(cli.folder, "first"), join(cli.folder, "restored")];
  const { rules } = await visit(folder, { REDLOCK_NODES: a }, { pattern: "job:*", kind: "locks" });
  for (const REDLOCK_NODES of [`${a?.replace("127.0.0.1", "localhost")}#renamed,${b}`, b])
    expect(await visit(folder, { REDLOCK_NODES })).toMatchObject({ rules });
  expect(await cli.run(["backup", "copy.db", "--data-dir", folder])).toMatchObject({ code: 0 });
  expect(await cli.run(["restore", "copy.db", "--data-dir", restored])).toMatchObject({ code: 0 });
  expect(await visit(restored, { REDLOCK_NODES: c })).toMatchObject({ rules });
});
