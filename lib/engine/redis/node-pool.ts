// Lets `Redlock` instances with the same clients, databases and node settings share their nodes, so that a new instance needs no handshake.

import { linkTo } from "./client-link";
import { ClientNodes, type NodeObserver } from "./client-nodes";
import type { GivenClient } from "./given-clients";
import { hasUnreleasedLock, LINGER_MS } from "./identity/unreleased-locks";
import type { RedlockSettings } from "./settings";
import { clearTimeout, setTimeout } from "./timers";

/** By the first client object of the list, so that they are collected with it. */
const pools = new WeakMap<object, Map<string, PooledNodes>>();

/** Both references are weak, since a client may refer to its `Redlock`. */
const dropped = new FinalizationRegistry<{ pooled: WeakRef<PooledNodes>; user: WeakRef<NodeObserver> }>(
  ({ pooled, user }) => pooled.deref()?.forget(user),
);

/** A list of URLs alone is not shared. @throws as `ClientNodes` */
export function findNodes(
  given: readonly GivenClient[],
  databases: readonly (number | undefined)[],
  settings: RedlockSettings,
): PooledNodes {
  const members = given.map((client, index) => {
    if (typeof client === "string") return client;
    const { serial, target } = linkTo(client);
    return [serial, target.kind === "master" && (databases[index] ?? target.database)];
  });
  const { nodeTimeoutMs, clockErrorMs, coalesce, guard } = settings;
  const key = JSON.stringify([members, nodeTimeoutMs, clockErrorMs, coalesce, guard]);
  const owner = given.find((client) => typeof client !== "string") ?? given;
  const pool = pools.getOrInsertComputed(owner, () => new Map());
  const create = () => new PooledNodes(new ClientNodes(given, databases, settings), () => pool.delete(key));
  return pool.getOrInsertComputed(key, create);
}

/** Nodes and the instances that use them. An instance that is dropped without `quit()` can be collected. */
export class PooledNodes {
  readonly group: ClientNodes;
  readonly #users = new Set<WeakRef<NodeObserver>>();
  readonly #remove: () => void;
  /** Set while a collected instance may still have a valid lock. Its holder would look disconnected without the nodes. */
  #linger: NodeJS.Timeout | undefined;

  constructor(group: ClientNodes, remove: () => void) {
    this.group = group;
    this.#remove = remove;
    group.observe((status) => {
      for (const user of [...this.#users]) user.deref()?.(status);
    });
  }

  /** @param observer the caller keeps it for as long as it uses the nodes @returns leaves; the last user closes the nodes */
  join(observer: NodeObserver): () => Promise<void> {
    const user = new WeakRef(observer);
    this.#users.add(user);
    dropped.register(observer, { pooled: new WeakRef(this), user });
    this.group.replay(observer);
    return async () => {
      if (this.#users.delete(user)) await this.#closeIfUnused();
    };
  }

  forget(user: WeakRef<NodeObserver>): void {
    if (!this.#users.delete(user)) return;
    this.group.unref();
    this.#keepOpen();
  }

  #keepOpen(): void {
    clearTimeout(this.#linger);
    this.#linger = setTimeout(() => {
      this.#linger = undefined;
      if (hasUnreleasedLock(this.group.nodes)) this.#keepOpen();
      else void this.#closeIfUnused();
    }, LINGER_MS).unref();
  }

  async #closeIfUnused(): Promise<void> {
    if (this.#users.size > 0 || this.#linger !== undefined) return;
    this.#remove();
    await this.group.disconnect();
  }
}
