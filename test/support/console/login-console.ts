import { createHash } from "node:crypto";
import { afterAll } from "vitest";
import { quickHash } from "../fakes/quick-hash";
import { startRedisServers, type TestServers } from "../servers/redis-server";
import { callApi } from "./api";
import { startConsoleForFile } from "./api-console";

export const PASSWORD = "correct horse";
export const TOKEN = "token-of-the-deployment";

/** One person for each role, named after it, and two with limits. */
const PEOPLE = [
  { name: "viewer", role: "viewer" },
  { name: "operator", role: "operator" },
  { name: "admin", role: "admin" },
  { name: "admin of orders", role: "admin", patterns: ["orders:*"] },
  { name: "admin elsewhere", role: "admin", clusters: ["elsewhere"] },
];

/**
 * A console with a login over three servers, for the tests of one file.
 *
 * @param settings further ones
 * @returns its data folder
 */
export function loginConsole(settings: Readonly<Record<string, string>> = {}): string {
  let started: TestServers;
  afterAll(() => started.stop());
  return startConsoleForFile(async (env) => {
    started = await startRedisServers(3);
    Object.assign(env, settings);
    env.REDLOCK_NODES = started.servers.map(({ url }, index) => `${url}#${"abc"[index]}`).join(",");
    const password = quickHash(PASSWORD);
    env.REDLOCK_USERS = JSON.stringify(PEOPLE.map((person) => ({ ...person, password })));
    env.REDLOCK_TOKENS = JSON.stringify([{ name: "deploy", role: "operator", sha256: sha256(TOKEN) }]);
  });
}

function sha256(text: string): string {
  return createHash("sha256").update(text).digest("hex");
}

/** Logs in. @returns the header of the session */
export const cookieOf = (name: string, password = PASSWORD) => cookieWith({ name, password });

/** Logs in with the token, as a wall screen does. @returns the header of the session */
export const cookieOfToken = () => cookieWith({ token: TOKEN });

async function cookieWith(body: object): Promise<{ readonly cookie: string }> {
  const response = await callApi("session", { method: "POST", body });
  if (response.status !== 200) throw new Error(await response.text());
  return { cookie: (response.headers.get("set-cookie") ?? "").split(";")[0] ?? "" };
}
