import type { LabFault, LabLink } from "@/lib/contract";
import { closeLinks, type Link } from "@/lib/embedded";
import type { LabRecord } from "./record";

type Way = Omit<LabLink, "client" | "node">;

const OPEN: Way = { way: "open", isDeaf: false, lateMs: 0 };

/** The connections from one client to its nodes, and the faults applied to them. Every fault is recorded. */
export class NetworkFaults {
  /** In the order of the links. */
  readonly nodes: readonly string[];
  readonly #client: string;
  readonly #links: readonly Link[];
  readonly #record: LabRecord;
  readonly #states = new Map<string, Way>();

  /** @param client its name @param nodes in the order of the links */
  constructor(client: string, nodes: readonly string[], links: readonly Link[], record: LabRecord) {
    this.#client = client;
    this.nodes = nodes;
    this.#links = links;
    this.#record = record;
  }

  /** Holds all bytes in both directions, until `mend`. */
  cut(nodes: readonly string[]): void {
    for (const node of nodes) this.#linkTo(node).setMode("partitioned");
    this.#note("cut", nodes, { way: "cut" }, "cut: traffic blocked in both directions");
  }

  /** Closes the connections and refuses new ones, like a host without a server. */
  refuse(nodes: readonly string[]): void {
    for (const node of nodes) this.#linkTo(node).close();
    this.#note("refuse", nodes, { way: "refused" }, "refused: connections closed, new ones rejected");
  }

  /** Lets requests pass and holds the replies, until `mend`. */
  deafen(nodes: readonly string[]): void {
    for (const node of nodes) this.#linkTo(node).holdReplies(true);
    this.#note("deafen", nodes, { isDeaf: true }, "blocks responses: requests still arrive");
  }

  /** Ends these faults. Delays stay. @throws Error when a port was taken in the meantime */
  async mend(nodes: readonly string[]): Promise<void> {
    const broken = nodes.filter((node) => this.#stateOf(node).way !== "open" || this.#stateOf(node).isDeaf);
    if (broken.length === 0) return;
    const states = broken.map((node) => this.#stateOf(node));
    const words = [
      ...(states.some(({ way }) => way === "cut") ? ["delayed traffic arrives"] : []),
      ...(states.some(({ isDeaf }) => isDeaf) ? ["delayed responses arrive"] : []),
      ...(states.some(({ way }) => way === "refused") ? ["connections are accepted"] : []),
    ];
    const refused = broken.filter((node) => this.#stateOf(node).way === "refused");
    for (const node of broken) {
      this.#linkTo(node).setMode("open");
      this.#linkTo(node).holdReplies(false);
    }
    this.#note("heal", broken, { way: "open", isDeaf: false }, `restored: ${words.join(", ")}`);
    await Promise.all(refused.map((node) => this.#linkTo(node).listen()));
  }

  /** Adds a delay to every request to a node, milliseconds: its distance. */
  putAway(distances: ReadonlyMap<string, number>): void {
    const changed = [...distances].filter(([node, ms]) => this.#stateOf(node).lateMs !== ms);
    if (changed.length === 0) return;
    for (const [node, lateMs] of changed) {
      this.#linkTo(node).delayRequests(lateMs);
      this.#states.set(node, { ...this.#stateOf(node), lateMs });
    }
    const text = changed.map(([node, ms]) => `${round(ms)}ms to ${node}`).join(", ");
    const isOver = changed.every(([, ms]) => ms === 0);
    const nodes = changed.map(([node]) => node);
    this.#note(isOver ? "heal" : "delay", nodes, {}, isOver ? "latency removed" : `latency added: ${text}`);
  }

  /** Makes a node's clock seem wrong to the client. Not recorded, since the step of the clock is. */
  moveTime(node: string, aheadMs: number): void {
    if (this.nodes.includes(node)) this.#linkTo(node).moveTime(aheadMs);
  }

  close(): void {
    closeLinks(this.#links);
  }

  #note(act: LabFault, nodes: readonly string[], change: Partial<Way>, text: string): void {
    const links = nodes.map((node): LabLink => {
      const state = { ...this.#stateOf(node), ...change };
      this.#states.set(node, state);
      return { client: this.#client, node, ...state };
    });
    const target = `link of ${this.#client} to ${nodes.join(", ")}`;
    this.#record.note({ kind: "fault", target, text, act, links });
  }

  #stateOf(node: string): Way {
    return this.#states.get(node) ?? OPEN;
  }

  #linkTo(node: string): Link {
    const link = this.#links[this.nodes.indexOf(node)];
    if (link === undefined) throw new RangeError(`node must be one of ${this.nodes.join(", ")}, got ${node}`);
    return link;
  }
}

/** To a tenth. */
function round(ms: number): number {
  return Math.round(10 * ms) / 10;
}
