import { type ChildProcessWithoutNullStreams, fork, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startRedisServers, type TestServer } from "../servers/redis-server";
import { sharedBundle } from "../shared-bundle";

interface Finished {
  readonly code: number | null;
  readonly out: string;
  readonly err: string;
}

interface StartedCommand {
  readonly child: ChildProcessWithoutNullStreams;
  readonly finished: Promise<Finished>;
  /** What it has printed so far. */
  output(): string;
}

type Settings = Readonly<Record<string, string | undefined>>;

/** The commands as a user types them, with one data folder; and three redis-servers. */
export interface CommandLine {
  /** The commands run here. */
  readonly folder: string;
  readonly dataDir: string;
  readonly servers: readonly TestServer[];
  /** Their URLs, for the settings. */
  readonly nodes: readonly string[];
  /** The file that Node.js runs for a command. */
  readonly program: string;
  /** The environment of a direct command. */
  settings(env?: Settings): NodeJS.ProcessEnv;
  /** In a process of its own. @param env over `REDLOCK_NODES` with the three servers */
  start(words: readonly string[], env?: Settings): StartedCommand;
  /** In a process that runs one after another, since loading the program takes half a second of processor time. */
  run(words: readonly string[], env?: Settings): Promise<Finished>;
  remove(): Promise<void>;
}

export async function makeCommandLine(): Promise<CommandLine> {
  const folder = mkdtempSync(join(tmpdir(), "redlock-command-line-"));
  const dataDir = join(folder, "data");
  const { folder: program, build } = sharedBundle({
    cli: "test/support/console/command-main.ts",
    host: "test/support/console/command-host.ts",
  });
  await build();
  const { servers, stop } = await startRedisServers(3);
  const nodes = servers.map(({ url }, index) => `${url}#${"abc"[index]}`);
  const settings = (env: Settings = {}): NodeJS.ProcessEnv => ({
    ...{ NODE_ENV: "production", PATH: process.env.PATH, REDLOCK_DATA_DIR: dataDir },
    ...{ REDLOCK_NODES: nodes.join(","), REDLOCK_NODE_TIMEOUT_MS: "10000", ...env },
  });
  const host = fork(join(program, "host.mjs"), { cwd: folder, execArgv: [] });
  const hostEnded = once(host, "exit").then(() =>
    Promise.reject(new Error("the process that runs commands has ended")),
  );
  hostEnded.catch(() => {
    // It ends with the tests.
  });
  const start = (words: readonly string[], env?: Settings) => {
    const child = spawn(process.execPath, [join(program, "cli.mjs"), ...words], { cwd: folder, env: settings(env) });
    let [out, err] = ["", ""];
    child.stdout.on("data", (chunk) => {
      out += chunk;
    });
    child.stderr.on("data", (chunk) => {
      err += chunk;
    });
    const finished = once(child, "close").then(([code]) => ({ code, out, err }));
    return { child, finished, output: () => out };
  };
  return {
    ...{ folder, dataDir, servers, nodes, start, settings },
    program: join(program, "cli.mjs"),
    async run(words, env) {
      host.send({ words, env: settings(env) });
      const [finished] = await Promise.race([once(host, "message"), hostEnded]);
      return finished;
    },
    async remove() {
      host.kill();
      await stop();
      rmSync(folder, { recursive: true, force: true });
    },
  };
}
