import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { readEnvironment } from "@/lib/config";
import { runProgram } from "@/lib/setup/children.mjs";
import { requireProgram } from "@/lib/setup/programs/find.mjs";
import { environmentIn, instructionsIn } from "../../support/console/containerfile";
import { readSnippet } from "../../support/manual-snippet";

test("Docker Compose accepts the file with five nodes without a warning", async () => {
  const args = ["-f", "lib/server/deploy/compose.yaml", "config", "--quiet"];
  expect(await runProgram(requireProgram("compose"), args)).toMatchObject({ code: 0, output: "" });
});

describe("the checkout's compose.yaml", () => {
  const image = environmentIn(instructionsIn(readFileSync("lib/server/deploy/Containerfile", "utf8")));

  /** The settings and ports of the container that Compose would create. A warning from Compose fails to parse. */
  async function resolveService(shell: Record<string, string>, envFile?: string) {
    const cwd = mkdtempSync(join(tmpdir(), "redlock-compose-"));
    onTestFinished(() => rmSync(cwd, { recursive: true }));
    copyFileSync("compose.yaml", join(cwd, "compose.yaml"));
    if (envFile !== undefined) writeFileSync(join(cwd, ".env"), envFile);
    const env = { NODE_ENV: "test" as const, PATH: process.env.PATH, HOME: cwd, ...shell };
    const { output } = await runProgram(requireProgram("compose"), ["config", "--format", "json"], { cwd, env });
    const { environment, ports } = JSON.parse(output).services.console;
    // Compose leaves a variable unset if its value is null.
    const given = Object.entries<string | null>(environment).filter(([, value]) => value !== null);
    const { config, warnings, errors } = readEnvironment({ ...image, ...Object.fromEntries(given) } as typeof image);
    return { config, ports, problems: [...warnings, ...errors] };
  }

  test("serves only this machine with the manual's command", async () => {
    const variables = readSnippet("deployment", "docker compose up").matchAll(/(\w+)=(\S+)/g);
    const shell = Object.fromEntries(Array.from(variables, (pair) => pair.slice(1)));
    const { config, ports, problems } = await resolveService(shell);
    expect(problems).toEqual([]);
    expect(config).toMatchObject({ nodes: ["redis://127.0.0.1:6379"], allowedHosts: ["localhost"] });
    expect(ports).toMatchObject([{ host_ip: "127.0.0.1", published: "3000", target: config.port }]);
  });

  test("requires the generated admin if the login is missing from the settings", async () => {
    const { config, problems } = await resolveService({}, "REDLOCK_NODES=redis://a.example.com:6379");
    expect([problems, config.hasGeneratedAdmin]).toEqual([[], true]);
  });

  test("takes settings from a .env file, even one that was written for npm start", async () => {
    const tokens = JSON.stringify([{ name: "deploy", role: "operator", sha256: "a".repeat(64) }]);
    const lines = [
      "REDLOCK_NODES=redis://a.example.com:6379#a",
      `REDLOCK_TOKENS='${tokens}'`,
      "REDLOCK_ALLOWED_HOSTS=locks.example.com",
      "HOST=127.0.0.1",
      "PORT=3100",
      "REDLOCK_DATA_DIR=./data",
    ];
    const { config, ports, problems } = await resolveService({}, lines.join("\n"));
    expect(problems).toEqual([]);
    expect(config).toMatchObject({
      nodes: ["redis://a.example.com:6379#a"],
      hasLogin: true,
      allowedHosts: ["locks.example.com"],
      host: "0.0.0.0",
      port: 3100,
      dataDir: "/data",
    });
    expect(ports).toMatchObject([{ host_ip: "127.0.0.1", published: "3100", target: 3100 }]);
  });
});
