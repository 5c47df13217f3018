import type { BootstrapResult, LockNode, NodeGroup, NodeStatus, RedlockWarning } from "@/lib/engine/core";
import { inBackground } from "./background";
import { linkTo } from "./client-link";
import type { ClientNodes, NodeObserver } from "./client-nodes";
import type { GivenClient } from "./given-clients";
import { findNodes } from "./node-pool";
import { type SelectedDatabase, watchDatabase } from "./selected-database";
import type { RedlockSettings } from "./settings";

interface Membership {
  readonly group: ClientNodes;
  /** The pool refers to it only weakly. */
  readonly observer: NodeObserver;
  leave(): Promise<void>;
}

/** One `Redlock`'s nodes, in the databases that the given clients are using. It keeps those of earlier databases, for the locks held there. */
export class DatabaseNodes implements NodeGroup {
  isClosed = false;
  readonly #given: readonly GivenClient[];
  readonly #selected: readonly SelectedDatabase[];
  readonly #settings: RedlockSettings;
  readonly #memberships = new Map<ClientNodes, Membership>();
  #databases: readonly (number | undefined)[] = [];
  #current: Membership;
  #onFault: (error: Error) => void = () => {};
  #onWarning: (warning: RedlockWarning) => void = () => {};

  /** @throws as `ClientNodes` */
  constructor(given: readonly GivenClient[], settings: RedlockSettings) {
    this.#given = given;
    this.#settings = settings;
    // Rejects what is not a client, before it is watched.
    for (const client of given) if (typeof client !== "string") inBackground(() => linkTo(client));
    this.#selected = given.map(watchDatabase);
    this.#current = this.#join();
  }

  get current(): ClientNodes {
    const hasMoved = this.#selected.some(({ database }, index) => database !== this.#databases[index]);
    if (hasMoved && !this.isClosed) this.#current = this.#join();
    return this.#current.group;
  }

  get nodes(): readonly LockNode[] {
    return this.#current.group.nodes;
  }

  get firstContact(): Promise<void> {
    return this.#whenSelected().then(() => this.current.firstContact);
  }

  currentNodes(): readonly LockNode[] | Promise<readonly LockNode[]> {
    if (this.#selected.every(({ pending }) => pending === null)) return this.#use();
    return this.#whenSelected().then(() => this.#use());
  }

  onFault(listener: (error: Error) => void): void {
    this.#onFault = listener;
  }

  onWarning(listener: (warning: RedlockWarning) => void): void {
    this.#onWarning = listener;
  }

  status(): readonly NodeStatus[] {
    const statuses = this.current.status();
    if (!this.isClosed) return statuses;
    return statuses.map((status) => ({ ...status, isVoting: false, condition: "unreachable", faults: ["Closed."] }));
  }

  async bootstrap(): Promise<readonly BootstrapResult[]> {
    if (this.isClosed) return this.nodes.map(({ id }) => ({ node: id, kind: "unreachable", reason: "closed" }));
    return this.current.bootstrap();
  }

  async close(closesClients: boolean): Promise<void> {
    await this.disconnect();
    if (closesClients) await this.#current.group.quitClients();
  }

  async disconnect(): Promise<void> {
    this.isClosed = true;
    await Promise.all([...this.#memberships.values()].map(({ leave }) => leave()));
  }

  #whenSelected(): Promise<unknown> {
    return Promise.all(this.#selected.map(({ pending }) => pending));
  }

  #use(): readonly LockNode[] | Promise<readonly LockNode[]> {
    const contact = this.isClosed ? null : this.current.use();
    const { nodes } = this.#current.group;
    return contact === null ? nodes : contact.then(() => nodes);
  }

  #join(): Membership {
    this.#databases = this.#selected.map(({ database }) => database);
    const pooled = inBackground(() => findNodes(this.#given, this.#databases, this.#settings));
    const { group } = pooled;
    return this.#memberships.getOrInsertComputed(group, () => {
      const observer: NodeObserver = (status) => !this.isClosed && group === this.current && this.#report(status);
      return { group, observer, leave: pooled.join(observer) };
    });
  }

  #report({ node, isVoting, condition, faults, quarantinedForMs, warnings = [] }: NodeStatus): void {
    for (const warning of warnings) this.#onWarning({ node, ...warning });
    if (isVoting || condition === "admitted" || condition === "degraded") return;
    // The marker is still being read. The next change shows the result.
    if (condition === "quarantined" && quarantinedForMs === 0) return;
    this.#onFault(new Error(`Node ${node}: ${faults.join(" ")}`));
  }
}
