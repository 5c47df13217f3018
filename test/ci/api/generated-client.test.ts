// What a team does with /api/openapi.json and docs/api.md, behind nginx with a base path and a login.

import { execFile } from "node:child_process";
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { delimiter, dirname, join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { runNpm } from "@/lib/setup/dependencies.mjs";
import { requireProgram } from "@/lib/setup/programs/find.mjs";
import { apiTokenOf, makeRoutedCommandLine, type RoutedCommandLine } from "../../support/console/command-routes";

const TOKEN = apiTokenOf("oncall");
const NAME = "App\\Jobs/py:1 %";
let cli: RoutedCommandLine;
let folder: string;
let server: string;

function run(command: string, words: string[], more = {}): Promise<{ code: unknown; out: string }> {
  const env = { ...process.env, REDOCLY_TELEMETRY: "off", REDOCLY_SUPPRESS_UPDATE_NOTICE: "true", ...more };
  return new Promise((resolve) => {
    const child = execFile(command, words, { cwd: folder, env }, (error, out, err) =>
      resolve({ code: error === null ? 0 : error.code, out: out + err }),
    );
    child.stdin?.on("error", () => {}).end("yes\n");
  });
}

async function runTool(name: string, ...words: string[]): Promise<void> {
  const { code, out } = await run(join(folder, "node_modules/.bin", name), words);
  expect(code, out).toBe(0);
}

const countKeys = async (name: string) =>
  (await Promise.all(cli.servers.map(({ client }) => client.exists(name)))).filter(Boolean).length;

beforeAll(async () => {
  cli = await makeRoutedCommandLine("through nginx with a base path");
  folder = join(cli.folder, "client");
  cpSync("test/tools/openapi", folder, { recursive: true });
  const { code, output } = await runNpm(folder, ["ci", "--ignore-scripts", "--no-audit", "--prefer-offline"]);
  expect(code, output).toBe(0);
  const url = `${cli.url}/api/openapi.json`;
  const document = await (await fetch(url, { headers: { authorization: `Bearer ${TOKEN}` } })).json();
  server = new URL(document.servers[0].url, url).href;
  writeFileSync(join(folder, "openapi.json"), JSON.stringify(document, null, 1));
}, 600_000);
afterAll(() => cli.remove());

test("Redocly's default rules find no error", () => runTool("redocly", "lint", "--format=stylish", "openapi.json"));

test("a generated TypeScript client acquires, lists, previews and force-expires", async () => {
  const program = `
    import createClient from "openapi-fetch";
    import type { paths } from "./api.js";
    const client = createClient<paths>({ baseUrl: "${server}", headers: { authorization: "Bearer ${TOKEN}" } });
    const resources = [${JSON.stringify(NAME)}];
    const acquired = await client.POST("/api/v1/locks", { body: { resources, ttlMs: 60000 } });
    const lock = (await client.GET("/api/v1/locks")).data!.data.locks[0];
    const byId = await client.GET("/api/v1/locks/{id}", { params: { path: { id: lock.id } } });
    const params = { path: { id: lock.pathId } };
    const body = { fingerprint: lock.holder!.fingerprint, reason: "Its job has ended." };
    const preview = await client.POST("/api/v1/locks/{id}/force-expire", { params, body: { ...body, dryRun: true } });
    const held = await client.GET("/api/v1/locks/{id}", { params });
    const { holdId } = preview.data!.data;
    const done = await client.POST("/api/v1/locks/{id}/force-expire", { params, body: { ...body, holdId } });
    console.log(JSON.stringify(
      [acquired.data!.data.outcome, byId.data!.data.hints, held.data!.data.verdict, done.data!.data.outcome],
    ));`;
  writeFileSync(join(folder, "main.ts"), program);
  await runTool("openapi-typescript", "openapi.json", "--output", "api.d.ts", "--default-non-nullable=false");
  await runTool("tsc", "--strict", "--module", "nodenext", "--target", "es2022", "main.ts");
  const { code, out } = await run(process.execPath, ["main.js"]);
  expect(code, out).toBe(0);
  expect(JSON.parse(out)).toEqual(["acquired", [expect.stringContaining("pathId")], "held", "expired"]);
  expect(await countKeys(NAME)).toBe(0);
});

test("the manual's script runs no work without the lock, and removes only after a preview", async () => {
  const [, script = ""] = /```sh\n(#!.*?)```/s.exec(readFileSync("docs/api.md", "utf8")) ?? [];
  writeFileSync(join(folder, "lock.sh"), script);
  const PATH = [dirname(requireProgram("curl")), dirname(requireProgram("jq")), process.env.PATH].join(delimiter);
  const env = { PATH, REDLOCK_CONSOLE_URL: cli.url, REDLOCK_TOKEN: TOKEN };
  const lock = (...words: string[]) => run("sh", ["lock.sh", ...words], env);
  expect(await lock("run", NAME, "echo", "worked")).toEqual({ code: 0, out: "worked\n" });
  expect([(await lock("run", NAME, "false")).code, await countKeys(NAME)]).toEqual([1, 0]);

  await Promise.all(cli.servers.map(({ client }) => client.set(NAME, "9f3c1a7be2d04c58a6b1f0e4d7c2a985")));
  expect(await lock("run", NAME, "echo", "worked")).toEqual({ code: 1, out: expect.not.stringContaining("worked") });
  expect(await lock("remove", NAME, "Its worker crashed.")).toMatchObject({ code: 0 });
  expect(await countKeys(NAME)).toBe(0);
  expect((await lock("remove", NAME, "Once more.")).code).not.toBe(0);
});
