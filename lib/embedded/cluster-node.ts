import { join } from "node:path";
import { type NodeId, nodeId } from "@/lib/engine/core";
import { Link } from "./link";
import { givePortBack, takePort } from "./ports";
import { PortTakenError, type ProcessView, type ServerOptions, ServerProcess } from "./server-process";

/** Where the search for free ports starts. Easy to remember and to type. */
const SERVER_PORT_FROM = 7001;
const LINK_PORT_FROM = 17_001;
const START_ATTEMPTS = 10;

/** The folder is that of the run. The node creates its own below it. */
interface ClusterNodeOptions extends Omit<ServerOptions, "port"> {
  readonly name: string;
  /** Where the search for free ports starts; null = at `SERVER_PORT_FROM`. */
  readonly portsFrom: number | null;
}

/** Faults of an embedded node. All are real: signals to the process, or its connection to the console held or slowed. */
export type FaultKind = "stop" | "kill" | "pause" | "slow" | "partition";

/** A node as users of the cluster see it. Faults go through the cluster, which reports each change. */
export type EmbeddedNode = Pick<ClusterNode, "id" | "address" | "url" | "process">;

/** One embedded node: a server process, the link to it, and the faults applied to both, one after the other. */
export class ClusterNode {
  readonly id: NodeId;
  readonly #server: ServerProcess;
  readonly #link: Link;
  /** Settles after the last operation, so that operations on one node never overlap. */
  #last: Promise<unknown> = Promise.resolve();

  private constructor(id: NodeId, server: ServerProcess, link: Link) {
    this.id = id;
    this.#server = server;
    this.#link = link;
  }

  /**
   * Starts a node on a free port.
   *
   * @throws Error with the last words of the server
   */
  static async start(options: ClusterNodeOptions): Promise<ClusterNode> {
    const server = await startServer(options);
    const link = new Link(await takePort(options.portsFrom ?? LINK_PORT_FROM), server.port);
    try {
      await link.listen();
    } catch (error) {
      await server.end("SIGKILL", "dead");
      throw error;
    }
    return new ClusterNode(nodeId(options.name), server, link);
  }

  /** host:port of the redis-server itself, for redis-cli. */
  get address(): string {
    return `127.0.0.1:${this.#server.port}`;
  }

  /** `redis://` URL through the link that faults act on. */
  get url(): string {
    return `redis://127.0.0.1:${this.#link.port}#${encodeURIComponent(this.id)}`;
  }

  process(): ProcessView {
    return { state: this.#server.state, pid: this.#server.pid, link: this.#link.mode };
  }

  /** Has no effect on a node that is not running, for `pause`. */
  apply(fault: FaultKind): Promise<void> {
    return this.#inTurn(async () => {
      switch (fault) {
        case "stop":
          return this.#server.end("SIGTERM", "stopped");
        case "kill":
          return this.#server.end("SIGKILL", "killed");
        case "pause":
          return this.#server.pause();
        case "slow":
          return this.#link.setMode("slow");
        case "partition":
          return this.#link.setMode("partitioned");
        default:
          return fault satisfies never;
      }
    });
  }

  heal(data: "keep" | "empty"): Promise<void> {
    return this.#inTurn(async () => {
      this.#server.resume();
      await this.#server.start(data);
      this.#link.setMode("open");
      await this.reviewLink();
    });
  }

  stop(): Promise<void> {
    return this.#inTurn(async () => {
      await this.#server.end("SIGTERM", "stopped");
      this.#link.close();
      givePortBack(this.#server.port);
      givePortBack(this.#link.port);
    });
  }

  /** Refuses connections when there is no process, unless the link is partitioned, which hides that. To be called after every change. */
  async reviewLink(): Promise<void> {
    const { state } = this.#server;
    const isThere = state === "running" || state === "paused" || this.#link.mode === "partitioned";
    if (isThere) await this.#link.listen();
    else this.#link.refuse();
  }

  #inTurn(work: () => Promise<void>): Promise<void> {
    const done = this.#last.then(work);
    // The caller gets the error. The next operation must not fail because of it.
    this.#last = done.catch(() => {});
    return done;
  }
}

/** Another process may take the port before the server does. Then the next port is used. */
async function startServer(options: ClusterNodeOptions): Promise<ServerProcess> {
  for (let attempt = 1; ; attempt += 1) {
    const port = await takePort(options.portsFrom ?? SERVER_PORT_FROM);
    const server = new ServerProcess({ ...options, port, folder: join(options.folder, options.name) });
    try {
      await server.start("empty");
      return server;
    } catch (error) {
      if (!(error instanceof PortTakenError) || attempt === START_ATTEMPTS) {
        givePortBack(port);
        throw error;
      }
    }
  }
}
