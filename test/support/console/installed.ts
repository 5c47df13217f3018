import { spawn } from "node:child_process";
import { mkdtempSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import type { Cluster } from "@/lib/contract";
import { runProgram } from "@/lib/setup/children.mjs";
import { npmEnvironment } from "@/lib/setup/dependencies.mjs";
import { until } from "../until";

export const ROOT = process.cwd();
export const INSTALL_MS_MAX = 300_000;
export const START_MS_MAX = 120_000;
/** No server listens there. */
export const NOWHERE = "http://127.0.0.1:9";
const OFFLINE = { npm_config_registry: NOWHERE, HTTP_PROXY: NOWHERE, HTTPS_PROXY: NOWHERE };
export const environment = {
  ...Object.fromEntries(
    Object.entries(npmEnvironment(process.env)).filter(([name]) => !/^(REDLOCK_|HOST$|PORT$)/.test(name)),
  ),
  NODE_ENV: "test" as const,
};

/** @returns what it printed */
export async function run(cwd: string, command: string, ...args: string[]): Promise<string> {
  const { code, output } = await runProgram(command, args, { cwd, env: environment, limitMs: INSTALL_MS_MAX });
  expect(code, `${command} ${args.join(" ")}\n${output}`).toBe(0);
  return output;
}

export async function installed(base: string, source: string): Promise<string> {
  const folder = mkdtempSync(join(base, "user-"));
  writeFileSync(join(folder, "package.json"), "{}");
  await run(folder, "npm", "install", "--prefer-offline", "--no-audit", source);
  return folder;
}

/** `npx --no-install redlock-console` without a network, until five nodes vote. */
export async function startConsole(folder: string) {
  const words = ["redlock-console", "--port", "0", "--data-dir", "./data"];
  const child = spawn("npx", words, { cwd: folder, env: { ...environment, ...OFFLINE } });
  let printed = "";
  for (const stream of [child.stdout, child.stderr]) stream.setEncoding("utf8").on("data", (text) => (printed += text));
  const url = () => /http:\/\/127\.0\.0\.1:\d+/.exec(/^Redlock Console: .*/m.exec(printed)?.[0] ?? "")?.[0];
  const request = async <Data>(path: string, body?: unknown): Promise<Data> => {
    const response = await fetch(
      `${url()}/api/v1${path}`,
      body === undefined ? {} : { method: "POST", body: JSON.stringify(body) },
    );
    const answer = await response.json();
    expect(response.status, JSON.stringify(answer)).toBe(200);
    return answer.data;
  };
  const areAllVoting = async () => url() !== undefined && (await request<Cluster>("/cluster")).voting === 5;
  const stop = async () => {
    child.kill("SIGTERM");
    await until(
      () =>
        fetch(`${url()}/healthz`).then(
          () => false,
          () => true,
        ),
      "the console to end",
    );
  };
  try {
    await until(areAllVoting, "five nodes that vote", START_MS_MAX);
  } catch (error) {
    child.kill("SIGTERM");
    throw new Error(`The console did not start:\n${printed}`, { cause: error });
  }
  return { url: url() ?? "", request, stop };
}
