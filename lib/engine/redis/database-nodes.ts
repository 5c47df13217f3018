import type { BootstrapResult, LockNode, NodeGroup, NodeStatus } from "@/lib/engine/core";
import { ClientNodes } from "./client-nodes";
import { type GivenClient, type Target, targetOf, withDatabase } from "./given-clients";
import type { RedlockSettings } from "./redlock";
import { type SelectedDatabase, warnSelectedDatabase, watchDatabase } from "./selected-database";

/** The nodes in the databases that the given clients are using. Those of earlier databases stay connected, for the locks held there. */
export class DatabaseNodes implements NodeGroup {
  readonly #given: readonly GivenClient[];
  readonly #targets: readonly Target[];
  readonly #selected: readonly SelectedDatabase[];
  readonly #settings: RedlockSettings;
  readonly #groups = new Map<string, ClientNodes>();
  #databases: readonly (number | undefined)[] = [];
  #current: ClientNodes;
  #onFault: (error: Error) => void = () => {};
  #isClosed = false;

  /** @throws as `ClientNodes` */
  constructor(given: readonly GivenClient[], settings: RedlockSettings) {
    this.#given = given;
    this.#settings = settings;
    this.#targets = given.map(targetOf);
    this.#selected = given.map(watchDatabase);
    this.#current = this.#connect();
  }

  get current(): ClientNodes {
    const hasMoved = this.#selected.some(({ database }, index) => database !== this.#databases[index]);
    if (hasMoved && !this.#isClosed) this.#current = this.#connect();
    return this.#current;
  }

  get nodes(): readonly LockNode[] {
    return this.#current.nodes;
  }

  get firstContact(): Promise<void> {
    return Promise.resolve(this.currentNodes()).then(() => {});
  }

  currentNodes(): readonly LockNode[] | Promise<readonly LockNode[]> {
    if (this.#selected.every(({ pending }) => pending === null)) return this.current.whenContacted();
    return Promise.all(this.#selected.map(({ pending }) => pending)).then(() => this.current.whenContacted());
  }

  onFault(listener: (error: Error) => void): void {
    this.#onFault = listener;
  }

  status(): readonly NodeStatus[] {
    return this.current.status();
  }

  bootstrap(): Promise<readonly BootstrapResult[]> {
    return this.current.bootstrap();
  }

  async close(): Promise<void> {
    await this.disconnect();
    await this.#current.quitClients();
  }

  async disconnect(): Promise<void> {
    this.#isClosed = true;
    await Promise.all([...this.#groups.values()].map((group) => group.disconnect()));
  }

  #connect(): ClientNodes {
    this.#databases = this.#selected.map(({ database }) => database);
    const targets = this.#targets.map((target, index) => {
      const database = this.#databases[index];
      if (target.kind === "cluster" || database === undefined || database === target.database) return target;
      warnSelectedDatabase(target.address, target.database, database);
      return withDatabase(target, database);
    });
    const key = targets.map(({ id }) => id).join();
    const known = this.#groups.get(key);
    if (known !== undefined) return known;
    const group = new ClientNodes(this.#given, targets, this.#settings);
    group.onFault((error) => group === this.current && this.#onFault(error));
    this.#groups.set(key, group);
    return group;
  }
}
