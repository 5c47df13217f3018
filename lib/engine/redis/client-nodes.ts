import { type BootstrapResult, GUARDED_TTL_MS, type NodeId, type NodeStatus, quorumOf } from "@/lib/engine/core";
import { ApplicationNode } from "./application-node";
import { type ClientLink, linkTo } from "./client-link";
import { ClusterNode } from "./cluster-node";
import { withinLimit } from "./connection/time-limit";
import { type GivenClient, type IoredisClient, isIoredis, type Target, withDatabase } from "./given-clients";
import { Clocks } from "./guard/clocks";
import { Guard, isFullMode, memberOf } from "./guard/guard";
import { ServerIds } from "./guard/server-ids";
import { quitClient } from "./quit-client";
import type { RedlockSettings } from "./settings";

/** How long the first call waits for connections, milliseconds. */
const FIRST_CONTACT_WITHIN_MS = 1000;

/** How much longer it waits for connections to a majority, milliseconds. */
const MAJORITY_WITHIN_MS = 2000;

/** How long the first call after a pause waits for the other nodes once a majority is back, milliseconds. */
const STRAGGLERS_WITHIN_MS = 50;

type GivenNode = ApplicationNode | ClusterNode;

export type NodeObserver = (status: NodeStatus) => void;

/** The nodes behind the clients and URLs that a program has given. */
export class ClientNodes {
  readonly nodes: readonly GivenNode[];
  /** Null once it has resolved. */
  #contact: Promise<void> | null = null;
  readonly #masters: readonly ApplicationNode[];
  /** The given ioredis clients. */
  readonly clients: ReadonlySet<IoredisClient>;
  readonly #links: readonly ClientLink[];
  readonly #given: readonly GivenClient[];

  /** @throws RangeError or TypeError for a bad URL or client, and for two clients with one address, even with different databases */
  constructor(given: readonly GivenClient[], databases: readonly (number | undefined)[], options: RedlockSettings) {
    // node-redlock's message, which programs compare.
    if (given.length === 0) throw new RangeError("Redlock must be instantiated with at least one redis client.");
    const members = given.map(linkTo).map((link, index) => ({ link, target: selectTarget(link, databases[index]) }));
    const targets = members.map(({ target }) => target);
    checkAddresses(targets);
    const { nodeTimeoutMs, clockErrorMs, coalesce } = options;
    const guard = guardFor(targets, options);
    const shared = { nodeTimeoutMs, serverIds: new ServerIds(), clocks: new Clocks(clockErrorMs), guard, coalesce };
    this.nodes = members.map(({ link, target }) =>
      target.kind === "cluster"
        ? new ClusterNode(target.id, target.cluster, nodeTimeoutMs, guard.mode === "auto")
        : new ApplicationNode(
            { ...target, ...shared, selectedDatabase: target === link.target ? undefined : target.database },
            link,
          ),
    );
    this.#links = members.map(({ link }) => link);
    this.#given = given;
    this.clients = new Set(given.filter((client) => typeof client !== "string").filter(isIoredis));
    this.#masters = this.nodes.filter((node) => node instanceof ApplicationNode);
    this.#holdCalls(this.#waitForContact());
  }

  /** Resolves when the nodes have connected or failed to. */
  get firstContact(): Promise<void> {
    return this.#contact ?? Promise.resolve();
  }

  /** Resumes idle nodes. @returns what a new call must wait for, if anything */
  use(): Promise<void> | null {
    if (this.#resumeNodes() && this.#contact === null) this.#holdCalls(this.#waitForResume());
    return this.#contact;
  }

  /** @returns whether a majority needs the nodes that are resuming */
  #resumeNodes(): boolean {
    let resuming = 0;
    for (const node of this.#masters) if (node.use() !== null) resuming += 1;
    return this.nodes.length - resuming < quorumOf(this.nodes.length);
  }

  /** What represents a node in `ExecutionError.attempts`. */
  clientOf(node: NodeId): unknown {
    const client = this.#given[this.nodes.findIndex(({ id }) => id === node)];
    return typeof client === "string" ? node : client;
  }

  /** Reports every change of a node. */
  observe(observer: NodeObserver): void {
    for (const node of this.nodes) node.onChange(() => observer(readStatus(node)));
  }

  /** Reports each node once it is known: a node that was never reached, or is already shared, has no change to notify of. */
  replay(observer: NodeObserver): void {
    for (const node of this.nodes) {
      void node.firstContact.then(async () => {
        if (node instanceof ApplicationNode) await node.whenResumed();
        observer(readStatus(node));
      });
    }
  }

  status(): readonly NodeStatus[] {
    for (const node of this.#masters) node.refreshFault();
    return this.nodes.map(readStatus);
  }

  bootstrap(): Promise<readonly BootstrapResult[]> {
    return Promise.all(this.nodes.map(async (node) => ({ node: node.id, ...(await node.bootstrap()) })));
  }

  /** Closes the given clients, as node-redlock does. */
  async quitClients(): Promise<void> {
    await Promise.all(this.#given.map((client) => (typeof client === "string" ? undefined : quitClient(client))));
  }

  /** Lets the process exit although nodes that were given as URLs stay connected. */
  unref(): void {
    for (const { sockets } of this.#links) sockets?.votes.unref();
  }

  async disconnect(): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.close()));
  }

  /** Waits longer for a majority than for the rest: without one the first call would fail in any case. */
  async #waitForContact(): Promise<void> {
    await withinLimit(Promise.all(this.nodes.map((node) => node.firstContact)), FIRST_CONTACT_WITHIN_MS);
    const outcomes = this.nodes.map((node) =>
      node instanceof ApplicationNode ? node.firstOutcome : node.firstContact,
    );
    await withinLimit(waitForMajority(outcomes), MAJORITY_WITHIN_MS);
    if (this.#resumeNodes()) await this.#waitForResume();
  }

  async #waitForResume(): Promise<void> {
    const resumed = this.#masters.map(async (node) => node.use());
    await waitForMajority(resumed);
    await withinLimit(Promise.all(resumed), STRAGGLERS_WITHIN_MS);
  }

  #holdCalls(until: Promise<void>): void {
    this.#contact = until.then(() => {
      this.#contact = null;
    });
  }
}

function waitForMajority(events: readonly Promise<unknown>[]): Promise<void> {
  let missing = quorumOf(events.length);
  return new Promise((resolve) => {
    for (const event of events) void event.then(() => --missing === 0 && resolve());
  });
}

function readStatus(node: GivenNode): NodeStatus {
  const { isVoting, condition, quarantinedForMs, faults, warnings = [] }: Omit<NodeStatus, "node"> = node.status();
  return { node: node.id, isVoting, condition, quarantinedForMs, faults, warnings };
}

function selectTarget({ target }: ClientLink, database: number | undefined): Target {
  if (target.kind === "cluster" || database === undefined || database === target.database) return target;
  return withDatabase(target, database);
}

function guardFor(targets: readonly Target[], { guard = { mode: "auto" } }: RedlockSettings): Guard {
  const members = targets.map((target) => {
    if (target.kind === "cluster" && isFullMode(guard.mode)) {
      throw new TypeError(
        "guard requires standalone masters, not a Cluster: a promoted replica may lack the newest locks",
      );
    }
    return target.kind === "cluster" ? target.place : memberOf(target);
  });
  return new Guard({ mode: guard.mode, maxTtlMs: guard.maxTtlMs ?? GUARDED_TTL_MS, members });
}

/** Finds one server given with two labels or databases. One with two addresses is found by its run_id after connecting. */
function checkAddresses(targets: readonly Target[]): void {
  const addresses = targets.map(({ place }) => place);
  const twice = addresses.find((address, index) => addresses.indexOf(address) !== index);
  if (twice === undefined) return;
  throw new RangeError(`clients must be different servers, got ${twice} twice: its crash would cost two votes`);
}
