import { mkdtempSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { getConsoleHandle } from "@/lib/server/http/console-handle";
import { callApi } from "../../support/console/api";
import { startConsoleForTest } from "../../support/console/api-console";
import { type CommandLine, makeCommandLine } from "../../support/console/command-line";

let cli: CommandLine;
beforeAll(async () => {
  cli = await makeCommandLine();
});
afterAll(() => cli.remove());

const start = (settings: object = {}) =>
  startConsoleForTest((env) => Object.assign(env, { HOST: "0.0.0.0", REDLOCK_NODES: cli.nodes.join() }, settings));
const logIn = (password: string) => callApi("session", { method: "POST", body: { name: "admin", password } });

test("only the owner of the data folder gets in, also after a restart, until a login is configured", async () => {
  const REDLOCK_DATA_DIR = await start();
  const file = join(REDLOCK_DATA_DIR, "admin-password");
  const password = readFileSync(file, "utf8").trim();
  expect(statSync(file).mode & 0o777).toBe(0o600);
  expect((await callApi("locks")).status).toBe(401);
  expect((await logIn("a guess")).status).toBe(401);
  const headers = { cookie: String((await logIn(password)).headers.get("set-cookie")?.split(";")[0]) };
  expect((await (await callApi("me", { headers })).json()).data).toMatchObject({ name: "admin", role: "admin" });
  expect(await cli.run(["acquire", "job"], { HOST: "0.0.0.0", REDLOCK_DATA_DIR })).toMatchObject({ code: 0 });

  await getConsoleHandle()?.shutdown();
  await start({ REDLOCK_DATA_DIR });
  expect((await callApi("locks", { headers })).status).toBe(200);

  process.env.REDLOCK_TOKENS = "[]";
  await expect.poll(async () => (await callApi("locks", { headers })).status, { timeout: 10_000 }).toBe(401);
  await getConsoleHandle()?.shutdown();
  await start({ REDLOCK_DATA_DIR });
  expect((await logIn(password)).status).toBe(401);
});

test.each([
  [{ REDLOCK_PUBLIC_URL: "https://locks.example.com" }, 401],
  [{ REDLOCK_ALLOWED_HOSTS: "localhost locks.example.com" }, 401],
  [{ REDLOCK_PUBLIC_URL: "http://localhost:8080", REDLOCK_ALLOWED_HOSTS: "localhost" }, 200],
  [{ REDLOCK_PUBLIC_URL: "https://locks.example.com", REDLOCK_ALLOW_INSECURE: "1" }, 200],
])("on loopback with %j, a stranger gets %i", async (settings, status) => {
  const file = join(await start({ HOST: "127.0.0.1", ...settings }), "admin-password");
  expect((await callApi("locks")).status).toBe(status);
  if (status === 401) expect((await logIn(readFileSync(file, "utf8").trim())).status).toBe(200);
});

test("the console does not start with an empty password, or without a place for one", async () => {
  const file = join(cli.folder, "admin-password");
  writeFileSync(file, "");
  await expect(start({ REDLOCK_DATA_DIR: cli.folder })).rejects.toThrow("no complete password");
  await expect(start({ REDLOCK_DATA_DIR: join(file, "data") })).rejects.toThrow("no login is configured");
});

// Stored format: later versions must read this sample unchanged.
test("the password file of 0.14 still logs in", async () => {
  const REDLOCK_DATA_DIR = mkdtempSync(join(cli.folder, "data-"));
  writeFileSync(join(REDLOCK_DATA_DIR, "admin-password"), "sample-Password_01234567\n");
  await start({ REDLOCK_DATA_DIR });
  expect((await logIn("sample-Password_01234567")).status).toBe(200);
});
