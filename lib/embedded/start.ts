import { mkdir, mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import * as z from "zod";
import type { NodeId } from "@/lib/engine/core";
import { requireProgram } from "@/lib/setup/programs/find.mjs";
import { type ClientListeners, type ClientProcess, startClientProcess } from "./client-process";
import { ClusterNode, type EmbeddedNode, type FaultKind } from "./cluster-node";
import { Keeper } from "./keeper-process";
import { randomPort } from "./ports";
import { buildServerShim, type ServerShim, type ShimBuild } from "./server-shim";

const NAMES = "abcdefghijklmnopqrstuvwxyz";
const SIZE = 5;
/** In the folder of a run: the URLs of its servers, for the command line. */
const ADDRESSES = "nodes.json";

interface EmbeddedClusterOptions {
  /** Number of nodes. Their names are a, b, c, … */
  readonly size?: number;
  /** Contains one folder per run. Created if missing. */
  readonly folder: string;
  /** In addition to the default arguments of the servers. */
  readonly serverArgs?: readonly string[];
  /** Random ports instead of those that are easy to remember. */
  readonly hasRandomPorts?: boolean;
  /** For faults of clocks and disks: the servers load the shim, if it can be compiled. */
  readonly hasShim?: boolean;
  /** Called with one line for each event of a process. */
  readonly log?: (line: string) => void;
}

/**
 * Starts an embedded cluster; resolves when every node replies. Servers left by an earlier console that crashed are ended first, if they are under
 * the same folder. Those of another running console are not touched.
 *
 * @throws RangeError when the size is not 1 to 26
 * @throws Error with a message for the operator: no server program, no free port, a folder that cannot be written
 */
export async function startEmbeddedCluster(options: EmbeddedClusterOptions): Promise<EmbeddedCluster> {
  const { size = SIZE, log = () => {} } = options;
  if (!Number.isInteger(size) || size < 1 || size > NAMES.length) {
    throw new RangeError(`size must be an integer from 1 to ${NAMES.length}, got ${size}`);
  }
  const program = requireProgram("redis");
  const folder = await makeRunFolder(options.folder);
  const keeper = await Keeper.start(resolve(options.folder), folder);
  const cluster = new EmbeddedCluster(keeper, folder, log);
  try {
    await cluster.start(program, size, options);
    const urls = cluster.nodes.map(({ id, address }) => `redis://${address}#${id}`);
    await writeFile(join(folder, ADDRESSES), JSON.stringify(urls));
  } catch (error) {
    await cluster.stop();
    throw error;
  }
  log(`${size} embedded nodes: ${cluster.nodes.map(({ id, address }) => `${id} ${address}`).join(", ")}`);
  return cluster;
}

/**
 * The URLs of the servers of each running console.
 *
 * @param root the `folder` that the consoles were given
 */
export async function embeddedNodesIn(root: string): Promise<readonly (readonly string[])[]> {
  const runs = await readdir(root).catch(() => []);
  const found = await Promise.all(runs.map((run) => readFile(join(root, run, ADDRESSES), "utf8").catch(() => null)));
  return found.flatMap((text) => (text === null ? [] : [z.array(z.string()).parse(JSON.parse(text))]));
}

/** Real redis-server processes that belong to this console and end with it. */
export class EmbeddedCluster {
  readonly #keeper: Keeper;
  readonly #folder: string;
  readonly #log: (line: string) => void;
  readonly #listeners = new Set<() => void>();
  readonly #shims = new Map<string, ServerShim>();
  #shim: ShimBuild = { kind: "unavailable", reason: "it was not requested" };
  #nodes: readonly ClusterNode[] = [];
  #stopping: Promise<void> | null = null;

  constructor(keeper: Keeper, folder: string, log: (line: string) => void) {
    this.#keeper = keeper;
    this.#folder = folder;
    this.#log = log;
  }

  get nodes(): readonly EmbeddedNode[] {
    return this.#nodes;
  }

  async start(
    program: string,
    size: number,
    { serverArgs = [], hasRandomPorts = false, hasShim = false }: EmbeddedClusterOptions,
  ): Promise<void> {
    if (hasShim) this.#shim = await buildServerShim(join(this.#folder, "shim"));
    const common = {
      program,
      folder: this.#folder,
      keeper: this.#keeper,
      args: serverArgs,
      portsFrom: hasRandomPorts ? randomPort() : null,
    };
    const starts = [...NAMES.slice(0, size)].map((name) =>
      ClusterNode.start({ ...common, name, env: this.#shimmed(name), onChange: () => this.#changed(name) }),
    );
    const results = await Promise.allSettled(starts);
    this.#nodes = results.flatMap((result) => (result.status === "fulfilled" ? [result.value] : []));
    for (const result of results) if (result.status === "rejected") throw result.reason;
  }

  /** @throws RangeError when there is no such node */
  async apply(node: NodeId, fault: FaultKind): Promise<void> {
    await this.#nodeOf(node).apply(fault);
    this.#log(`node ${node}: ${fault}`);
    this.#notify();
  }

  /** Ends every fault: starts a stopped server, resumes a paused one, opens the link. `empty` starts it without its data. */
  async heal(node: NodeId, options: { readonly data?: "keep" | "empty" } = {}): Promise<void> {
    await this.#nodeOf(node).heal(options.data ?? "keep");
    this.#log(`node ${node}: restored`);
    this.#notify();
  }

  /** Starts a bundled client, see `startClientProcess`. It also ends with the console. */
  startClient(program: string, task: object, listeners: ClientListeners): ClientProcess {
    return startClientProcess(program, task, listeners, this.#keeper);
  }

  /** Why the servers run without the shim; null = they use it. */
  get shimProblem(): string | null {
    return this.#shim.kind === "built" ? null : this.#shim.reason;
  }

  /**
   * Faults within the server process of a node: its clock and disk.
   *
   * @throws RangeError when there is no such node; Error with the reason when there is no shim, see `shimProblem`
   */
  shimOf(id: NodeId): ServerShim {
    const shim = this.#shims.get(this.#nodeOf(id).id);
    if (shim === undefined) throw new Error(`The fault injection library is not loaded: ${this.shimProblem}.`);
    return shim;
  }

  /** Calls back after each change of a process or link. @returns unsubscribes */
  onChange(listener: () => void): () => void {
    const entry = () => listener();
    this.#listeners.add(entry);
    return () => this.#listeners.delete(entry);
  }

  /** Ends every process and removes the data folder. */
  stop(): Promise<void> {
    this.#stopping ??= this.#stop();
    return this.#stopping;
  }

  async #stop(): Promise<void> {
    this.#listeners.clear();
    await Promise.all(this.#nodes.map((node) => node.stop()));
    // Ends the processes of a failed start, and removes the folder.
    await this.#keeper.finish();
    await rm(this.#folder, { recursive: true, force: true });
  }

  /** Environment of a node's server. */
  #shimmed(name: string): Readonly<Record<string, string>> {
    if (this.#shim.kind !== "built") return {};
    const shim = this.#shim.forServer(name);
    this.#shims.set(name, shim);
    return shim.env;
  }

  #nodeOf(id: NodeId): ClusterNode {
    const node = this.#nodes.find((each) => each.id === id);
    if (node === undefined) {
      throw new RangeError(`no embedded node ${id}; available: ${this.#nodes.map((each) => each.id).join(", ")}`);
    }
    return node;
  }

  #changed(name: string): void {
    const node = this.#nodes.find((each) => each.id === name);
    if (node === undefined || this.#stopping !== null) return;
    if (node.process().state === "dead") this.#log(`node ${name}: server exited unexpectedly`);
    node.reviewLink().catch((error: unknown) => this.#log(String(error)));
    this.#notify();
  }

  #notify(): void {
    for (const listener of [...this.#listeners]) listener();
  }
}

async function makeRunFolder(root: string): Promise<string> {
  try {
    await mkdir(root, { recursive: true });
    return await mkdtemp(join(resolve(root), "run-"));
  } catch (cause) {
    throw new Error(`The embedded cluster cannot write to its data directory ${root}.`, { cause });
  }
}
