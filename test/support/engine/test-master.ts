import { type AcquireRequest, asToken } from "@/lib/engine/core";
import { Guard, type GuardOptions, type MasterStatus, membersOf } from "@/lib/engine/redis";
import { createMasters, type MasterNode } from "@/lib/masters";
import { Link } from "../servers/link";
import { startRedisServers, type TestServer, type TestServers } from "../servers/redis-server";
import { until } from "../until";

/** Two tokens for tests. */
export const TOKEN = asToken("1".repeat(40));
export const OTHER = asToken("2".repeat(40));

/** An acquire of `TOKEN` on `r`. */
export function request(overrides: Partial<AcquireRequest> = {}): AcquireRequest {
  return { resources: ["r"], token: TOKEN, ttlMs: 60_000, isCancelled: () => false, ...overrides };
}

/** The release of it. */
export const RELEASE = { resources: ["r"], token: TOKEN, keepTryingForMs: 60_000 };

/** Servers, nodes and proxies of one test, all ended by `clear`. */
export class MasterWorld {
  #started: TestServers[] = [];
  #open: Pick<MasterNode, "close">[] = [];
  #proxies: Link[] = [];

  async server(...args: string[]): Promise<TestServer> {
    const servers = await startRedisServers(1, args);
    this.#started.push(servers);
    const [server] = servers.servers;
    if (server === undefined) throw new Error("no server");
    return server;
  }

  async proxy(server: TestServer): Promise<Link> {
    const proxy = await Link.start(server.port);
    this.#proxies.push(proxy);
    return proxy;
  }

  /** One membership. The time limit is wide, so that a busy machine is not mistaken for a hung server. */
  masters(urls: readonly string[], nodeTimeoutMs = 5000): readonly MasterNode[] {
    const all = createMasters(urls, { nodeTimeoutMs, probeEveryMs: 50 });
    this.#open.push(...all);
    return all;
  }

  master(url: string, nodeTimeoutMs?: number): MasterNode {
    const [first] = this.masters([url], nodeTimeoutMs);
    if (first === undefined) throw new Error("no master");
    return first;
  }

  /** One node under the restart guard, for locks of up to a minute. It votes once it is bootstrapped. */
  guarded(url: string, options: Partial<GuardOptions> & { readonly probeEveryMs?: number } = {}): MasterNode {
    const { probeEveryMs = 50, ...own } = options;
    const guard = new Guard({ mode: "full", maxTtlMs: 60_000, members: membersOf([url]), ...own });
    const [node] = createMasters([url], { nodeTimeoutMs: 5000, probeEveryMs, guard });
    if (node === undefined) throw new Error("no master");
    this.adopt(node);
    return node;
  }

  async connected(url: string, nodeTimeoutMs?: number): Promise<MasterNode> {
    const node = this.master(url, nodeTimeoutMs);
    await until(() => node.status().state !== "down", "the node to be up");
    // The state is that of the lock connection; reading has one of its own.
    await until(async () => (await node.read(["_"])).kind !== "unreachable", "its reading connection to be open");
    await until(() => node.status().refusesGrants === null, "its clock to be known");
    return node;
  }

  /** Closes this one at the end, too. */
  adopt(master: Pick<MasterNode, "close">): void {
    this.#open.push(master);
  }

  async clear(): Promise<void> {
    await Promise.all(this.#open.splice(0).map((master) => master.close()));
    for (const proxy of this.#proxies.splice(0)) proxy.close();
    await Promise.all(this.#started.splice(0).map((servers) => servers.stop()));
  }
}

/** Waits until a node is in this state and has answered a probe. */
export async function untilState(node: MasterNode, state: string): Promise<void> {
  await until(() => node.status().state === state && node.status().persistence !== null, `the node to be ${state}`);
}

/** Waits until a node can vote. Probes it, since without regular probes a slow first reply would stay the only one. */
export async function untilVoting(node: MasterNode): Promise<void> {
  const isKnown = ({ state, persistence, refusesGrants }: MasterStatus) =>
    state === "up" && persistence !== null && refusesGrants === null;
  await until(async () => isKnown(node.status()) || isKnown(await node.probe()), "the node to be known");
}
