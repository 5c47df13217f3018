import { waitAtMost } from "@/lib/engine/core";
import type { KeyReading, Master } from "@/lib/masters";
import { RecentMap } from "../../common/recent-map";
import { contentOf } from "../../observe/mirror/key-state";
import type { Sources } from "../../observe/sources";

/** What lock libraries put before a name by default. `:1:` is that of Django's cache. */
const PREFIXES = ["redlock:", "lock:", "locks:", "lock.", "mutex:", "medusa_lock:", ":1:"];
/** What session handlers and hand-written locks put after the name of the data that they protect. */
const SUFFIXES = [".lock", ":lock", "_lock", "-lock", "_LOCK"];
/**
 * How long a lookup is cached. It is twice the idle time up to which `AccessWatch` suspects a waiter, so that no
 * console mistakes these reads for a waiter's retries.
 */
const CACHE_MS = 10_000;
/** How long to wait for the nodes. A page gets late replies with its next request, but a CLI command asks only once. */
const PAGE_WAIT_MS = 250;
const COMMAND_WAIT_MS = 1500;
/** How long to skip a node's other databases after a refusal, since each refusal adds an entry to its ACL log. */
const REFUSED_MS = 10 * 60_000;
const DATABASES_MAX = 16;
const LOOKUPS_MAX = 500;
const RUNNING_PER_NODE_MAX = 4;

/** A key with a lock's name in another database, or with another prefix or a suffix. */
export interface Namesake {
  readonly node: string;
  /** Null for the database that the console reads. */
  readonly database: number | null;
  readonly resource: string;
  readonly content: ReturnType<typeof contentOf>;
  readonly hasExpiry: boolean;
}

interface Lookup {
  readonly at: number;
  /** The results by node ID. Replies that arrive after `ready` are still added. */
  readonly byNode: Map<string, readonly Namesake[]>;
  /** Resolves when all nodes have replied, or the wait is over. */
  readonly ready: Promise<unknown>;
}

type Options = Pick<Sources, "masters" | "layouts" | "clock" | "isCliCommand">;

/**
 * Finds the *namesakes* of a lock: keys that have its name with another common prefix, such as `lock:report` for
 * `report`, or the same names in another database. In the lock's own database, it also tries common suffixes. It reads
 * guessed names, without a scan. Keys that cannot be read in time are left out.
 */
export class NamesakeReader {
  readonly #options: Options;
  readonly #lookups = new RecentMap<Lookup>(LOOKUPS_MAX);
  readonly #running = new Map<string, number>();
  readonly #refusedUntil = new Map<string, number>();

  constructor(options: Options) {
    this.#options = options;
  }

  /** @param nodes the nodes that are responding; no others are asked */
  async read(resource: string, nodes: readonly string[]): Promise<readonly Namesake[]> {
    const { masters, clock, isCliCommand } = this.#options;
    let lookup = this.#lookups.get(resource);
    const ageMs = clock.now() - (lookup?.at ?? 0);
    if (lookup === undefined || ageMs >= CACHE_MS) {
      // A new lookup starts with the results of a recently expired one. An open page then keeps showing them until a
      // slow node has replied.
      const byNode: Lookup["byNode"] = new Map(ageMs < 2 * CACHE_MS ? lookup?.byNode : []);
      const reads = masters.map(async (master) =>
        byNode.set(master.id, nodes.includes(master.id) ? await this.#readNode(master, resource) : []),
      );
      const ready = waitAtMost(clock, isCliCommand ? COMMAND_WAIT_MS : PAGE_WAIT_MS, Promise.allSettled(reads));
      lookup = { at: clock.now(), byNode, ready };
      this.#lookups.set(resource, lookup);
    }
    const { ready, byNode } = lookup;
    await ready;
    return nodes.flatMap((node) => byNode.get(node) ?? []);
  }

  async #readNode(master: Master, resource: string): Promise<Namesake[]> {
    const running = this.#running.get(master.id) ?? 0;
    if (running >= RUNNING_PER_NODE_MAX) return [];
    this.#running.set(master.id, running + 1);
    try {
      const variants = listVariants(resource);
      const [own, others] = await Promise.all([
        master.readGuessed?.([...variants, ...SUFFIXES.map((suffix) => resource + suffix)]),
        this.#readOtherDatabases(master, [resource, ...variants]),
      ]);
      return [...this.#toNamesakes(master, null, own?.kind === "readings" ? own.readings : []), ...others];
    } finally {
      this.#running.set(master.id, (this.#running.get(master.id) ?? 1) - 1);
    }
  }

  /**
   * Reads the names in the node's other databases that have keys, and stops at the first database that cannot be read.
   * It skips a Redis Cluster, which is the only kind of node whose `listGaps` returns a list, and a node that has
   * recently refused.
   */
  async #readOtherDatabases(master: Master, names: readonly string[]): Promise<Namesake[]> {
    const now = this.#options.clock.now();
    if (master.listGaps?.() || now < (this.#refusedUntil.get(master.id) ?? now)) return [];
    const databases = [...((await master.keyspace())?.keys() ?? [])].filter((each) => each !== master.database);
    const [scanner] = databases.length === 0 ? [] : ((await master.createKeyScanners?.()) ?? []);
    if (scanner === undefined) return [];
    try {
      if ((await scanner.open()).kind === "failed") return [];
      const found: Namesake[] = [];
      for (const database of databases.slice(0, DATABASES_MAX)) {
        const answer = await scanner.read(database, names);
        // A node that has returned a namesake is asked again despite a refusal, so that the next lookup finds it too.
        if (answer.kind === "refused" && found.length === 0) this.#refusedUntil.set(master.id, now + REFUSED_MS);
        if (answer.kind !== "readings") break;
        found.push(...this.#toNamesakes(master, database, answer.readings));
      }
      return found;
    } finally {
      await scanner.close();
    }
  }

  #toNamesakes({ id }: Master, database: number | null, readings: readonly KeyReading[]): Namesake[] {
    return readings
      .filter(({ type }) => type !== "none" && type !== "unknown")
      .map((reading) => ({
        node: id,
        database,
        resource: reading.resource,
        content: contentOf(reading, this.#options.layouts, null),
        hasExpiry: reading.remainingMs !== null,
      }));
  }
}

/** Whether a namesake has the name with a suffix added. */
export function hasSuffix(namesake: string, resource: string): boolean {
  return SUFFIXES.some((suffix) => namesake === resource + suffix);
}

/** The name without its prefix, with another one, and with one more. */
function listVariants(resource: string): string[] {
  const bare = resource.slice(PREFIXES.find((prefix) => resource.startsWith(prefix))?.length ?? 0);
  const names = new Set([bare, ...PREFIXES.flatMap((prefix) => [prefix + bare, prefix + resource])]);
  return [...names].filter((name) => name !== resource && name !== "");
}
