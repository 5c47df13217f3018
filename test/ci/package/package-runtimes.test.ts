// The packed engine in programs of other people: unbundled and bundled.

import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import ioredis from "ioredis/package.json";
import { afterAll, beforeAll, expect, test } from "vitest";
import { runProgram } from "@/lib/setup/children.mjs";
import { npmEnvironment } from "@/lib/setup/dependencies.mjs";
import project from "@/package.json";
import { makePackages } from "../../support/console/packages";
import { startRedisServers, type TestServers } from "../../support/servers/redis-server";
import { IS_SOAK } from "../../support/soak";

/** The oldest that the package allows, and the newest. */
const IOREDIS = ["5.4.0", ioredis.version];
const BUNDLERS = ["esbuild@0.28.2", ...(IS_SOAK ? ["webpack@5.114.6", "webpack-cli@8.1.2"] : [])];
const INSTALL = ["install", "--prefer-offline", "--no-audit"];
const INSTALL_MS_MAX = 300_000;
const RUN_MS_MAX = 30_000;

/** Takes a lock, and shows that a second client is refused until it is released. */
const USE = `
  const redlock = new Redlock(process.argv.slice(2), { retryCount: 0 });
  const lock = await redlock.acquire(["job"], 10_000);
  const refused = await redlock.acquire(["job"], 10_000).catch((error) => error instanceof ResourceLockedError || error instanceof ExecutionError);
  await lock.release();
  await (await redlock.acquire(["job"], 10_000)).release();
  await redlock.quit();
  console.log(refused);`;
const NAMES = "{ ExecutionError, Redlock, ResourceLockedError }";

const folder = mkdtempSync(join(tmpdir(), "redlock-console-runtimes-"));
let servers: TestServers;

async function run(cwd: string, limitMs: number, command: string, ...args: string[]): Promise<string> {
  const env = { ...npmEnvironment(process.env), NODE_ENV: "test" as const };
  const { code, output } = await runProgram(command, args, { cwd, env, limitMs });
  expect(code, `${command} ${args.join(" ")}\n${output}`).toBe(0);
  return output;
}

beforeAll(async () => {
  servers = await startRedisServers(3);
  writeFileSync(join(folder, "package.json"), "{}");
  const { engine: tarball } = await makePackages();
  await run(folder, INSTALL_MS_MAX, "npm", ...INSTALL, tarball, ...BUNDLERS);
  for (const version of IOREDIS) {
    const own = join(folder, version);
    mkdirSync(own);
    writeFileSync(join(own, "package.json"), "{}");
    await run(own, INSTALL_MS_MAX, "npm", ...INSTALL, tarball, `ioredis@${version}`);
    copyFileSync("test/support/applications/traced.cjs", join(own, "traced.cjs"));
  }
  writeFileSync(join(folder, "module.mjs"), `import ${NAMES} from "${project.name}-engine";${USE}`);
  writeFileSync(
    join(folder, "common.cjs"),
    `const ${NAMES} = require("${project.name}-engine");(async () => {${USE}})();`,
  );
  const bin = (name: string) => join(folder, "node_modules/.bin", name);
  await run(folder, RUN_MS_MAX, bin("esbuild"), "common.cjs", "--bundle", "--platform=node", "--outfile=esbuild.cjs");
  const manual = readFileSync("docs/engine.md", "utf8");
  const [, flags = "", banner = ""] = /^esbuild app\.ts (.+) --banner:js='(.+)'$/m.exec(manual) ?? [];
  const esm = ["module.mjs", ...flags.split(" "), `--banner:js=${banner}`, "--outfile=esbuild.mjs"];
  await run(folder, RUN_MS_MAX, bin("esbuild"), ...esm);
  const options = [
    "--mode=production",
    "--target=node",
    "--entry=./module.mjs",
    "--output-path=.",
    "--output-filename=webpack.cjs",
  ];
  if (IS_SOAK) await run(folder, INSTALL_MS_MAX, bin("webpack"), ...options);
}, 4 * INSTALL_MS_MAX);

afterAll(async () => {
  await servers.stop();
  rmSync(folder, { recursive: true, force: true });
});

const PROGRAMS = ["module.mjs", "common.cjs", "esbuild.cjs", "esbuild.mjs", ...(IS_SOAK ? ["webpack.cjs"] : [])];
const TRACING = IOREDIS.flatMap((client) => ["traced", "untraced"].map((mode) => ({ client, mode })));

test.for(PROGRAMS)("%s takes and releases a lock on three masters", async (program) => {
  const urls = servers.servers.map(({ url }) => url);
  expect(await run(folder, RUN_MS_MAX, process.execPath, program, ...urls)).toBe("true\n");
});

test.for(TRACING)("with ioredis %o, every kind of lock is in the client's keyspace", async ({ client, mode }) => {
  const words = ["traced.cjs", mode, ...servers.servers.map(({ url }) => url)];
  const output = await run(join(folder, client), RUN_MS_MAX, process.execPath, ...words);
  const names = ["app:fair", "app:fenced", "app:größe", "app:plain"];
  // ioredis 5.4 has no tracing channel.
  const spans = mode === "traced" && client !== "5.4.0" ? names : [];
  expect(JSON.parse(output)).toEqual({ held: names, left: [], spans, openSpans: 0 });
});
