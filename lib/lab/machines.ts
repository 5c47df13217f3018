import { AppError, type LabFault, type LabFaultEvent } from "@/lib/contract";
import {
  closeLinks,
  type EmbeddedCluster,
  type EmbeddedNode,
  type Link,
  openLinks,
  type ProcessView,
} from "@/lib/embedded";
import { nodeId } from "@/lib/engine/core";
import { abortable } from "./abortable";
import type { NetworkFaults } from "./network-faults";
import { sendRaw } from "./raw-command";
import type { LabRecord } from "./record";

const ANSWER_WITHIN_MS = 2000;

/**
 * The effect of a step of a server's clock on its keys: each expires that much earlier or later. Uses KEYS, since a server of the lab has few keys.
 * ARGV[1]: milliseconds by which the clock is set forward.
 */
const MOVE_KEYS = `
local by, cursor, moved = tonumber(ARGV[1]), '0', 0
repeat
  local page = redis.call('SCAN', cursor, 'COUNT', 1000)
  cursor = page[1]
  for _, key in ipairs(page[2]) do
    local left = redis.call('PTTL', key)
    if left >= 0 then
      if left > by then redis.call('PEXPIRE', key, left - by) else redis.call('DEL', key) end
      moved = moved + 1
    end
  end
until cursor == '0'
return moved`;

/** The redis-servers of a run. Everything that is done to them is recorded. */
export class Machines {
  /** Names of the nodes, in order. */
  readonly names: readonly string[];
  readonly #cluster: EmbeddedCluster;
  readonly #record: LabRecord;
  readonly #signal: AbortSignal;
  readonly #links: Link[] = [];
  /** Where clocks are emulated: how far each is set forward, milliseconds, and the clients that must see it. */
  readonly #aheadMs = new Map<string, number>();
  readonly #networks: NetworkFaults[] = [];

  constructor(cluster: EmbeddedCluster, record: LabRecord, signal: AbortSignal) {
    this.names = cluster.nodes.map(({ id }) => id);
    this.#cluster = cluster;
    this.#record = record;
    this.#signal = signal;
  }

  /** The state of its process. @throws RangeError when there is no such node */
  stateOf(node: string): ProcessView["state"] {
    return this.#nodeOf(node).process().state;
  }

  /** SIGKILL. */
  kill(node: string): Promise<void> {
    return this.#fault(node, "killed (SIGKILL)", "kill", () => this.#cluster.apply(nodeId(node), "kill"));
  }

  /** SIGSTOP. */
  pause(node: string): Promise<void> {
    return this.#fault(node, "paused (SIGSTOP)", "pause", () => this.#cluster.apply(nodeId(node), "pause"));
  }

  /** SIGCONT. */
  resume(node: string): Promise<void> {
    return this.#fault(node, "resumed (SIGCONT)", "heal", () => this.#cluster.heal(nodeId(node)));
  }

  /** Starts a new process with the data on disk, of which most scenarios have none. @param data empty: deletes the data first */
  restart(node: string, text = "restarted empty", data: "keep" | "empty" = "keep"): Promise<void> {
    return this.#fault(node, text, "heal", () => this.#cluster.heal(nodeId(node), { data }));
  }

  /**
   * Sets the wall clock of a node's server to `aheadMs` ahead of the machine's; 0 = correct. For real, through the shim, or emulated where that cannot be
   * compiled.
   *
   * The emulation changes what clients can notice: the remaining time of the keys, and the replies to TIME, which are changed on the way to each
   * client. There are two differences. Scripts read the real time of the server, so votes are not refused as late. And a client only notices the step
   * when it reads the clocks.
   *
   * @throws RangeError when there is no such node; AppError lab_unavailable when the emulation needs a reply of the node and gets none
   */
  async setClock(node: string, aheadMs: number): Promise<void> {
    const text =
      aheadMs === 0 ? "clock restored" : `clock set ${Math.abs(aheadMs) / 1000}s ${aheadMs > 0 ? "ahead" : "back"}`;
    const act = aheadMs === 0 ? "heal" : "clock";
    const because = this.shimProblem;
    if (because === null) {
      this.#cluster.shimOf(nodeId(node)).stepClock(aheadMs);
      this.#note(node, text, act);
    } else if (aheadMs !== this.emulatedAheadMs(node)) {
      await this.#emulateClock(node, aheadMs);
      const how = `because ${because}: key TTLs and TIME responses are shifted`;
      this.#note(node, `${text} (${how})`, act, { isEmulated: true });
    }
  }

  /** How far the emulation has set a node's clock forward, milliseconds; 0 where clocks are real. */
  emulatedAheadMs(node: string): number {
    return this.#aheadMs.get(node) ?? 0;
  }

  /** Adds a client, to which emulated clocks are shown from now on. */
  showClocks(network: NetworkFaults): void {
    this.#networks.push(network);
    for (const [node, aheadMs] of this.#aheadMs) network.moveTime(node, aheadMs);
  }

  /** Sets the duration of each fsync of a node's server, from within the process. @throws Error without the shim, see `shimProblem` */
  slowDisk(node: string, ms: number): void {
    this.#cluster.shimOf(nodeId(node)).delayFsync(ms);
    const text = ms === 0 ? "disk speed restored" : `disk slowed to ${ms}ms per fsync`;
    this.#note(node, text, ms === 0 ? "heal" : "disk", { fsyncMs: ms });
  }

  /** Why disks cannot be changed here, and clocks are emulated; null = both are real. */
  get shimProblem(): string | null {
    return this.#cluster.shimProblem;
  }

  /** Sends a command directly to a node, like an administrator with redis-cli. @returns the first line of the reply */
  async administer(node: string, words: readonly string[]): Promise<string> {
    const answer = await this.ask(node, words);
    this.#record.note({ kind: "raw", client: "administrator", node, command: words.join(" "), answer });
    if (answer === null || answer.startsWith("-"))
      throw new Error(`Node ${node} refused ${words.join(" ")}: ${answer}.`);
    return answer;
  }

  /** The same without a record, for what only the lab needs. @returns null without a reply */
  ask(node: string, words: readonly string[]): Promise<string | null> {
    return abortable(this.#signal, sendRaw(this.portOf(node), words, ANSWER_WITHIN_MS));
  }

  /** A link for the connection between two nodes. Closed with the machines. */
  async linkTo(node: string): Promise<Link> {
    const [link] = await openLinks([this.portOf(node)]);
    if (link === undefined) throw new Error(`No link to node ${node} was opened.`);
    this.#links.push(link);
    return link;
  }

  /** Port of a node's server itself. @throws RangeError when there is no such node */
  portOf(node: string): number {
    const { address } = this.#nodeOf(node);
    return Number(address.slice(address.lastIndexOf(":") + 1));
  }

  /** Closes its links; the servers belong to the cluster. */
  close(): void {
    closeLinks(this.#links);
  }

  async #fault(node: string, text: string, act: LabFault, inflict: () => Promise<void>): Promise<void> {
    this.#note(node, text, act);
    await abortable(this.#signal, inflict());
  }

  async #emulateClock(node: string, aheadMs: number): Promise<void> {
    const byMs = aheadMs - this.emulatedAheadMs(node);
    const answer = await this.ask(node, ["EVAL", MOVE_KEYS, "0", String(byMs)]);
    if (answer === null || !answer.startsWith(":")) {
      const found = answer ?? "no response; resume or restart it first";
      throw new AppError("lab_unavailable", `Cannot emulate the clock of node ${node}: ${found}.`);
    }
    this.#aheadMs.set(node, aheadMs);
    for (const network of this.#networks) network.moveTime(node, aheadMs);
  }

  #nodeOf(name: string): EmbeddedNode {
    const node = this.#cluster.nodes.find(({ id }) => id === name);
    if (node === undefined) throw new RangeError(`node must be one of ${this.names.join(", ")}, got ${name}`);
    return node;
  }

  #note(node: string, text: string, act: LabFault, more: Pick<LabFaultEvent, "isEmulated" | "fsyncMs"> = {}): void {
    this.#record.note({ kind: "fault", target: `node ${node}`, text, act, links: [], ...more });
  }
}
