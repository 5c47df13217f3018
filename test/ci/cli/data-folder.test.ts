// What commands leave in the data folder, and what they say about it.

import { execSync } from "node:child_process";
import {
  chownSync,
  lchownSync,
  linkSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, beforeEach, describe, expect, test } from "vitest";
import { readEnvironment } from "@/lib/config";
import { inheritOwner, Store } from "@/lib/database";
import { configureConnection } from "@/lib/server/env";
import { type CommandLine, makeCommandLine } from "../../support/console/command-line";
import { skipOnThisMachine } from "../../support/skip";

const SERVICE = 10001;

let commands: CommandLine;
beforeAll(async () => {
  commands = await makeCommandLine();
});
afterAll(() => commands.remove());

const run = (dataDir: string, ...words: string[]) => commands.run(words, { REDLOCK_DATA_DIR: dataDir });

function createFolder(owner?: number): string {
  const folder = mkdtempSync(join(commands.folder, "data-"));
  if (owner !== undefined) chownSync(folder, owner, owner);
  return folder;
}

function readOwners(folder: string): number[] {
  return readdirSync(folder, { recursive: true, encoding: "utf8" }).map((name) => lstatSync(join(folder, name)).uid);
}

test("a command says when it creates a database, and backup creates none", async () => {
  const [source, target] = [createFolder(), createFolder()];
  const backup = `${source}.db`;
  expect(await run(source, "backup", backup)).toMatchObject({
    code: 1,
    err: expect.stringContaining("does not exist"),
  });
  expect(readdirSync(source)).toEqual([]);
  expect((await run(source, "nodes")).err).toContain(`Created a new SQLite database ${source}/console.db`);
  expect((await run(source, "nodes")).err).not.toContain("Created");
  await run(source, "backup", backup);
  expect((await run(target, "restore", backup)).err).toContain(`Created a new SQLite database ${target}/console.db`);
  expect((await run(target, "restore", backup)).err).not.toContain("Created");
});

describe("as root, in a service's data folder", () => {
  beforeEach((context) => {
    if (process.getuid?.() !== 0) skipOnThisMachine(context, "changing a file's owner needs root");
  });

  test("a new or restored database belongs to the service, and a backup does not", async () => {
    const [source, target] = [createFolder(SERVICE), createFolder(SERVICE)];
    const store = await Store.open({ kind: "file", path: join(source, "console.db") }, { cluster: "", console: "" });
    const whileOpen = readOwners(source);
    await store.close();
    expect(whileOpen).toEqual([SERVICE, SERVICE, SERVICE]);
    const backup = join(createFolder(SERVICE), "backup.db");
    await run(source, "backup", backup);
    expect((await run(target, "restore", backup)).err).not.toContain("chown");
    expect([readOwners(target), lstatSync(backup).uid]).toEqual([[SERVICE], 0]);
  });

  test.for(["restore", "nodes"])("%s says how to give the service a folder that it had to create", async (name) => {
    const source = createFolder();
    await run(source, "nodes");
    await run(source, "backup", `${source}.db`);
    const target = join(createFolder(), "it's missing");
    const { err } = await run(target, name, ...(name === "restore" ? [`${source}.db`] : []));
    const [command = "false"] = /chown .*/.exec(err) ?? [];
    execSync(command.replace("USER", String(SERVICE)));
    expect(new Set([lstatSync(target).uid, ...readOwners(target)])).toEqual(new Set([SERVICE]));
  });

  test("so do pending audit entries and certificates", async () => {
    const folder = createFolder(SERVICE);
    const env = {
      REDLOCK_DATA_DIR: folder,
      REDLOCK_DATABASE_URL: `postgres://console@localhost/console?host=${folder}`,
    };
    await run(createFolder(), "acquire", "orders:42", "--ttl", "60s");
    const preview = await commands.run(["force-expire", "orders:42", "--emergency", "--dry-run"], env);
    const [, holder = ""] = /--holder (\w+)/.exec(preview.err) ?? [];
    const { code, err } = await commands.run(
      ["force-expire", "orders:42", "--emergency", "--reason", "crashed", "--holder", holder, "--yes"],
      env,
    );
    expect(code, err).toBe(0);
    const tls = { cacert: "certificate", cert: "", key: "" };
    configureConnection(
      readEnvironment(env).config,
      { id: "a", nodes: [], keyPatterns: null, readOnly: false, tls },
      1,
    );
    expect(readdirSync(folder)).toEqual(expect.arrayContaining(["connections-tls", "pending-audit"]));
    expect(new Set(readOwners(folder))).toEqual(new Set([SERVICE]));
  });

  test.for(["console.db", "console.db-wal", "pending-audit", "pending-history/a.json"])(
    "the service's link %s is not followed to root's files",
    async (name) => {
      const [folder, outside] = [createFolder(SERVICE), createFolder()];
      mkdirSync(join(folder, "pending-history"));
      symlinkSync(name.includes(".") ? join(outside, "missing") : outside, join(folder, name));
      lchownSync(join(folder, name), SERVICE, SERVICE);
      expect(await run(folder, "nodes")).toMatchObject({ code: 2, err: expect.stringContaining("does not follow") });
      expect(readdirSync(outside)).toEqual([]);
    },
  );

  test("a link or an older file in place of a new one gives nothing away", () => {
    const [folder, outside] = [createFolder(SERVICE), createFolder()];
    for (const name of ["a", "b"]) writeFileSync(join(outside, name), "");
    symlinkSync(outside, join(folder, "folder"));
    symlinkSync(join(outside, "a"), join(folder, "soft"));
    linkSync(join(outside, "b"), join(folder, "hard"));
    writeFileSync(join(folder, "older"), "secret");
    for (const name of ["folder", "folder/a", "soft", "hard", "older"]) inheritOwner(join(folder, name));
    expect(new Set([lstatSync(outside).uid, ...readOwners(outside), ...readOwners(folder)])).toEqual(new Set([0]));
  });
});
