import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { readEnvironment } from "@/lib/config";
import { type Cluster, type LockList, locksQuerySchema } from "@/lib/contract";
import type { Runtime } from "@/lib/server/console";
import { openAsAdmin } from "../console/admin-context";
import { startRedisServers, type TestServer, type TestServers } from "../servers/redis-server";
import { until } from "../until";

/** One console over real servers, whose own connections have all rights, while the console's may have fewer. */
export class ReadingWorld {
  readonly servers: readonly TestServer[];
  readonly #started: TestServers;
  readonly #folder = mkdtempSync(join(tmpdir(), "redlock-reading-"));
  #console: Runtime | null = null;

  private constructor(started: TestServers) {
    this.#started = started;
    this.servers = started.servers;
  }

  /** @param args of every redis-server */
  static async start(...args: readonly string[]): Promise<ReadingWorld> {
    return new ReadingWorld(await startRedisServers(3, args));
  }

  /** Does the same on every server. */
  async everywhere(write: (client: TestServer["client"]) => Promise<unknown>): Promise<void> {
    await Promise.all(this.servers.map(({ client }) => write(client)));
  }

  /** Writes a lock as a Redlock client does. */
  lock(resource: string): Promise<void> {
    return this.everywhere((client) => client.set(resource, "0123456789abcdef0123456789abcdef01234567", "PX", 60_000));
  }

  /**
   * Starts a console, instead of the one before.
   *
   * @param rights of its user, as ACL SETUSER takes them; all when there are none
   * @param database its number
   */
  async open(
    environment: Readonly<Record<string, string>> = {},
    {
      rights = ["~*", "&*", "+@all"],
      database = 0,
    }: { readonly rights?: readonly string[]; readonly database?: number } = {},
  ): Promise<void> {
    await this.#console?.console.shutdown();
    await this.everywhere((client) => client.call("ACL", "SETUSER", "console", "reset", "on", ">secret", ...rights));
    const urls = this.servers.map(
      ({ port }, index) => `redis://console:secret@127.0.0.1:${port}/${database}#n${index + 1}`,
    );
    const { config, errors } = readEnvironment({
      REDLOCK_NODES: urls.join(" "),
      REDLOCK_NODE_TIMEOUT_MS: "500",
      REDLOCK_DATA_DIR: this.#folder,
      ...environment,
    });
    if (errors.length > 0) throw new Error(errors.join("\n"));
    this.#console = await openAsAdmin(config);
  }

  get console(): Runtime["cluster"] {
    if (this.#console === null) throw new Error("no console was opened");
    return this.#console.cluster;
  }

  get reading(): Cluster["reading"] {
    return this.console.status().reading;
  }

  list(): Promise<LockList> {
    return this.console.inventory.list(locksQuerySchema.parse({}));
  }

  /** The names of the locks in the list, once these are there. */
  async untilListed(...resources: readonly string[]): Promise<void> {
    const names = async () => (await this.list()).locks.map(({ resource }) => resource).sort();
    await until(
      async () => JSON.stringify(await names()) === JSON.stringify([...resources].sort()),
      `${resources} to be listed`,
    );
  }

  async stop(): Promise<void> {
    await this.#console?.console.shutdown();
    await this.#started.stop();
    rmSync(this.#folder, { recursive: true, force: true });
  }
}
