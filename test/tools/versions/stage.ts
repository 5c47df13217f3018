import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { readEnvironment } from "@/lib/config";
import type { Runtime } from "@/lib/server";
import { openAsAdmin } from "../../support/console/admin-context";
import { startRedisServers, type TestServer } from "../../support/servers/redis-server";
import { until } from "../../support/until";

/** Wide, for a busy machine: none of the steps is about being late. */
export const NODE_TIMEOUT_MS = 2000;

const NODES = ["a", "b", "c"];

/** A console in this process over three servers of one program. */
export interface Stage {
  readonly servers: readonly TestServer[];
  readonly console: Runtime;
  /** The servers as the console logs in to them. */
  readonly urls: readonly string[];
}

interface StageSetup {
  readonly program: string;
  /** Names of the servers, if not those three. */
  readonly nodes?: readonly string[];
  readonly serverArgs?: readonly string[];
  /** Of the console: `name:password@` and `/database`, or nothing. */
  readonly login?: string;
  readonly database?: string;
  readonly env?: Readonly<Record<string, string>>;
  /** Called before the console starts. */
  readonly prepare?: (servers: readonly TestServer[]) => Promise<void>;
}

/** Starts servers and a console, lets `play` use them, and ends them whatever comes of it. */
export async function onStage(setup: StageSetup, play: (stage: Stage) => Promise<void>): Promise<void> {
  const { program, nodes = NODES, serverArgs = [], login = "", database = "", env = {}, prepare } = setup;
  const { servers, stop } = await startRedisServers(nodes.length, serverArgs, {}, program);
  const folder = mkdtempSync(join(tmpdir(), "redlock-versions-"));
  try {
    await prepare?.(servers);
    const urls = servers.map(({ port }) => `redis://${login}127.0.0.1:${port}${database}`);
    const { config, errors } = readEnvironment({
      REDLOCK_NODES: urls.map((url, index) => `${url}#${nodes[index]}`).join(","),
      REDLOCK_KEY_PATTERNS: "orders:* lock:*",
      REDLOCK_GUARD: "full",
      REDLOCK_NODE_TIMEOUT_MS: String(NODE_TIMEOUT_MS),
      REDLOCK_DATA_DIR: folder,
      ...env,
    });
    if (errors.length > 0) throw new Error(errors.join("\n"));
    const console = await openAsAdmin(config);
    try {
      await until(() => console.cluster.status().up === nodes.length, "every node to be up");
      await play({ servers, console, urls });
    } finally {
      await console.console.shutdown();
    }
  } finally {
    await stop();
    rmSync(folder, { recursive: true, force: true });
  }
}
