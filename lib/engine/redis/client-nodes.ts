import { type BootstrapResult, type NodeId, type NodeStatus, nearestName, quorumOf } from "@/lib/engine/core";
import { ClusterNode } from "./cluster-node";
import { withinLimit } from "./connection/time-limit";
import { type GivenClient, type IoredisClient, isIoredis, type Target } from "./given-clients";
import { Clocks } from "./guard/clocks";
import { checkGuard, Guard, type GuardMode, memberOf, noGuard } from "./guard/guard";
import { ServerIds } from "./guard/server-ids";
import type { RedlockSettings } from "./redlock";
import { VotingNode } from "./voting-node";

/** Default of `guard.maxTtlMs`. */
const GUARDED_TTL_MS = 60_000;

const GUARD_MODES: readonly GuardMode[] = ["full", "connection", "off"];

/** How long the first call waits for connections, milliseconds. */
const FIRST_CONTACT_WITHIN_MS = 1000;

/** How much longer it waits for connections to a majority, milliseconds. */
const MAJORITY_WITHIN_MS = 2000;

/** How long `quit` waits for the reply to QUIT, milliseconds. */
const QUIT_WITHIN_MS = 1000;

type GivenNode = VotingNode | ClusterNode;

/** The nodes behind the clients and URLs that a program has given. */
export class ClientNodes {
  readonly nodes: readonly GivenNode[];
  /** Null once it has resolved. */
  #firstContact: Promise<readonly GivenNode[]> | null;
  /** The given ioredis clients. */
  readonly clients: ReadonlySet<IoredisClient>;
  readonly #given: readonly GivenClient[];

  /** @throws RangeError or TypeError for a bad URL or client, and for two clients with one address, even with different databases */
  constructor(given: readonly GivenClient[], targets: readonly Target[], options: RedlockSettings) {
    // node-redlock's message, which programs compare.
    if (given.length === 0) throw new RangeError("Redlock must be instantiated with at least one redis client.");
    checkAddresses(targets);
    const { nodeTimeoutMs, clockErrorMs, coalesce } = options;
    const guard = guardFor(targets, options);
    checkGuard(guard, targets);
    const shared = { nodeTimeoutMs, serverIds: new ServerIds(), clocks: new Clocks(clockErrorMs), guard, coalesce };
    this.nodes = targets.map((target) =>
      target.kind === "cluster"
        ? new ClusterNode(target.id, target.cluster, nodeTimeoutMs)
        : new VotingNode({ ...target, ...shared }),
    );
    this.#given = given;
    this.clients = new Set(given.filter((client) => typeof client !== "string").filter(isIoredis));
    this.#firstContact = this.#waitForContact().then(() => {
      this.#firstContact = null;
      return this.nodes;
    });
  }

  /** The nodes, once they have connected or failed to. */
  whenContacted(): readonly GivenNode[] | Promise<readonly GivenNode[]> {
    return this.#firstContact ?? this.nodes;
  }

  /** What represents a node in `ExecutionError.attempts`. */
  clientOf(node: NodeId): unknown {
    const client = this.#given[this.nodes.findIndex(({ id }) => id === node)];
    return typeof client === "string" ? node : client;
  }

  onFault(listener: (error: Error) => void): void {
    for (const node of this.nodes) {
      const report = () => {
        const { isVoting, condition, faults, quarantinedForMs } = node.status();
        if (isVoting || condition === "admitted" || condition === "degraded") return;
        // The marker is still being read. The next change shows the result.
        if (condition === "quarantined" && quarantinedForMs === 0) return;
        listener(new Error(`Node ${node.id}: ${faults.join(" ")}`));
      };
      // A node that was never reached has no change to notify of.
      void node.firstContact.then(report);
      node.onChange(report);
    }
  }

  status(): readonly NodeStatus[] {
    return this.nodes.map((node) => {
      const { isVoting, condition, quarantinedForMs, faults } = node.status();
      return { node: node.id, isVoting, condition, quarantinedForMs, faults };
    });
  }

  bootstrap(): Promise<readonly BootstrapResult[]> {
    return Promise.all(this.nodes.map(async (node) => ({ node: node.id, ...(await node.bootstrap()) })));
  }

  /** Closes the given clients, as node-redlock does. */
  async quitClients(): Promise<void> {
    await Promise.all(this.#given.map((client) => (typeof client === "string" ? undefined : quitClient(client))));
  }

  async disconnect(): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.close()));
  }

  /** Waits longer for a majority than for the rest: without one the first call would fail in any case. */
  async #waitForContact(): Promise<void> {
    const contacts = this.nodes.map((node) => node.firstContact);
    let missing = quorumOf(contacts.length);
    const majority = new Promise<void>((resolve) => {
      for (const contact of contacts) {
        void contact.then(() => {
          missing -= 1;
          if (missing === 0) resolve();
        });
      }
    });
    await withinLimit(Promise.all(contacts), FIRST_CONTACT_WITHIN_MS);
    await withinLimit(majority, MAJORITY_WITHIN_MS);
  }
}

function guardFor(targets: readonly Target[], { guard }: RedlockSettings): Guard {
  if (guard === undefined) return noGuard();
  if (!GUARD_MODES.includes(guard.mode)) {
    throw new TypeError(`guard.mode must be ${GUARD_MODES.join(", ")}, got ${guard.mode}`);
  }
  for (const name of Object.keys(guard)) {
    const nearest = nearestName(name, ["maxTtlMs"]);
    if (nearest !== null) throw new TypeError(`there is no setting guard.${name}: did you mean guard.${nearest}?`);
  }
  const members = targets.map((target) => {
    if (target.kind === "cluster" && guard.mode !== "off") {
      throw new TypeError("guard needs single masters, not a Cluster: a promoted replica may lack the newest locks");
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

async function quitClient(client: Exclude<GivenClient, string>): Promise<void> {
  // Rejects without a connection, and never settles with a hung server.
  const hasQuit = client.quit().then(
    () => true,
    () => false,
  );
  if ((await withinLimit(hasQuit, QUIT_WITHIN_MS)) !== true && isIoredis(client)) client.disconnect();
}
