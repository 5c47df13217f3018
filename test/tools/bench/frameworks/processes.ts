import { startHaproxy } from "../../../support/servers/haproxy";
import { sleep } from "../support/bench";
import type { Network } from "./addresses";
import type { Defer } from "./rig";
import { findSocketOwners, type SocketOwner } from "./sockets";
import type { Command } from "./subjects";
import { type Environment, Supervised } from "./supervised";

/** The timeout in Debian's configuration. */
const PROXY_IDLE_MS = 50_000;
const OVERLAP_MS = 5000;

/** The processes of one application, each on a host of its own. Hosts are numbered from 1, and the proxy's is 0. */
export class Processes {
  /** That of the subject with the commands. */
  readonly id: string;
  readonly #commands: readonly Command[];
  readonly #environment: Environment;
  readonly #direct: readonly Supervised[];
  /** By process group, also of those that have been replaced. */
  readonly #hosts = new Map<number, number>();
  #proxy: { readonly pid: number | undefined; readonly client: Supervised } | null = null;

  constructor(id: string, commands: readonly Command[], environment: Environment, network: Network) {
    this.id = id;
    this.#commands = commands;
    this.#environment = environment;
    this.#direct = commands.map((command) => new Supervised(command, { ...environment, host: network.addHost() }));
  }

  start(): void {
    for (const each of this.#direct) if (each.pid === undefined) each.start();
  }

  stop(): void {
    for (const each of this.#direct) each.stop();
    this.#proxy?.client.stop();
  }

  /** @returns the process for which a socket was opened, if that is one of these */
  identify({ pid, group }: SocketOwner): { readonly pid: number | null; readonly host: number } | undefined {
    if (pid === this.#proxy?.pid) return { pid: this.#proxy.client.pid ?? null, host: 0 };
    for (const [index, each] of this.#direct.entries()) if (each.pid) this.#hosts.set(each.pid, index + 1);
    const host = this.#hosts.get(group);
    return host === undefined ? undefined : { pid, host };
  }

  /** A rolling deployment, after which the last process connects through HAProxy. With several servers, none does. */
  async deploy(defer: Defer): Promise<void> {
    const [port, ...others] = this.#environment.ports;
    const [command, last] = [this.#commands.at(-1), this.#direct.at(-1)];
    if (port === undefined || command === undefined || last === undefined) return;
    for (const each of others.length > 0 ? this.#direct : this.#direct.slice(0, -1)) await each.replace();
    if (others.length > 0) return;
    const proxyPort = await startHaproxy(port, PROXY_IDLE_MS, defer);
    const client = new Supervised(command, { ...this.#environment, ports: [proxyPort] });
    this.#proxy = { pid: findSocketOwners().get(`127.0.0.1:${proxyPort}`)?.pid, client };
    await handOver(last, client);
  }

  async leaveProxy(): Promise<void> {
    const last = this.#direct.at(-1);
    if (this.#proxy !== null && last !== undefined) await handOver(this.#proxy.client, last);
  }
}

async function handOver(old: Supervised, next: Supervised): Promise<void> {
  next.start();
  await sleep(OVERLAP_MS);
  if (old.pid !== undefined) process.kill(old.pid, "SIGTERM");
  while (old.pid !== undefined) await sleep(100);
  old.stop();
}
