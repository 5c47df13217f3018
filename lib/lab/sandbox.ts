import { AppError, type LabCommandBody, labClientName, refusedField } from "@/lib/contract";
import type { ProcessView } from "@/lib/embedded";
import type { Actor } from "./actor";
import { DOOR, type Stage } from "./stage";

const TTL_MS = 3000;
const HOLD_MS = 1000;
const REST_MS = 1500;
const STEP_MS = 50;
const CLIENTS_MAX = 6;
const NAMES = "ABCDEFGHIJKLMNOPQRSTUVWXYZ";

type Work = Extract<LabCommandBody, { readonly on: "work" }>["act"];
type NodeAct = Extract<LabCommandBody, { readonly on: "node" }>["act"];

const THERE: readonly ProcessView["state"][] = ["running", "paused"];
const ANY: readonly ProcessView["state"][] = [...THERE, "stopped", "killed", "dead"];

/** The states of a node's process in which each action is possible. */
const NODE_ACTS: Readonly<Record<NodeAct, readonly ProcessView["state"][]>> = {
  ...{ kill: THERE, pause: ["running"], resume: ["paused"] },
  ...{ flush: ["running"], restart: ANY, "restart-with-data": ANY },
};

/** How each action is described in the record. */
const DONE: Readonly<Record<NodeAct, string>> = {
  ...{ kill: "killed", pause: "paused", resume: "resumed", flush: "flushed" },
  ...{ restart: "restarted empty", "restart-with-data": "restarted with its data" },
};

const LINK_STATES = { cut: "cut", deafen: "responses blocked", refuse: "connections refused", mend: "restored" };

const WORKLOADS: Readonly<Record<Work, string>> = {
  idle: "is idle",
  short: "acquires and releases",
  forget: "never releases",
  long: "acquires, extends and releases",
};

interface Player {
  readonly actor: Actor;
  work: Work;
  process: "up" | "paused" | "killed";
}

/** A run without a script: clients work by themselves, and viewers apply faults. */
export class Sandbox {
  readonly #stage: Stage;
  readonly #players: Player[] = [];
  /** Functions that end the faults of clocks and disks. */
  readonly #cures = new Map<string, () => Promise<void>>();
  #entered = 0;
  #isOver = false;

  constructor(stage: Stage) {
    this.#stage = stage;
  }

  /** Starts a new client. @returns its name @throws AppError invalid_request when there are enough */
  async enter(isGuarded: boolean): Promise<string> {
    const living = this.#living.length;
    if (living >= CLIENTS_MAX || this.#entered >= NAMES.length) {
      throw refusedField("command", "isGuarded", isGuarded, `client limit reached (${living} running)`);
    }
    const name = NAMES[this.#entered] ?? "";
    this.#entered += 1;
    const text = `${isGuarded ? "with" : "without"} the restart guard`;
    const actor = await this.#stage.enter(name, text, { guardTtlMs: isGuarded ? TTL_MS : null });
    const player: Player = { actor, work: "short", process: "up" };
    this.#players.push(player);
    void this.#live(player);
    return name;
  }

  /** True when a viewer has ended it, or the run is over. */
  get isOver(): boolean {
    return this.#isOver;
  }

  /** Stops all clients. */
  close(): void {
    this.#isOver = true;
  }

  /**
   * Carries out a command of a viewer.
   *
   * @returns what was done, in words
   * @throws AppError invalid_request for an unknown node or client, lab_unavailable for what this machine cannot do
   */
  async execute(command: LabCommandBody): Promise<string> {
    switch (command.on) {
      case "node":
        return this.#signalNode(this.#node(command.node), command.act);
      case "clock":
        await this.#setClock(this.#node(command.node), command.aheadMs);
        return `Node ${command.node}: clock offset ${command.aheadMs / 1000}s${this.#stage.machines.shimProblem === null ? "" : ", emulated"}.`;
      case "disk":
        await this.#setDisk(this.#node(command.node), command.fsyncMs);
        return `Node ${command.node}: fsync delay ${command.fsyncMs}ms.`;
      case "link":
        await this.#link(this.#player(command.client).actor, this.#node(command.node), command.act);
        return `Link from ${labClientName(command.client)} to node ${command.node}: ${LINK_STATES[command.act]}.`;
      case "distance":
        this.#player(command.client).actor.network.putAway(new Map([[this.#node(command.node), command.ms]]));
        return `Link from ${labClientName(command.client)} to node ${command.node}: latency ${command.ms}ms.`;
      case "client":
        return this.#signal(this.#player(command.client), command.act);
      case "work":
        this.#player(command.client).work = command.act;
        return `From the next round, ${labClientName(command.client)} ${WORKLOADS[command.act]}.`;
      case "entrance":
        return `${labClientName(await this.enter(command.isGuarded))} joined.`;
      case "lock":
        await this.#stage.operate(command.act, DOOR);
        return `${command.act === "revoke" ? "Revoke" : "Force-expire"} sent for ${DOOR}.`;
      case "run":
        if (command.act === "heal") await this.#heal();
        else this.close();
        return command.act === "heal" ? "All faults cleared." : "Ending the run.";
      default:
        return command satisfies never;
    }
  }

  async #signalNode(node: string, act: NodeAct): Promise<string> {
    const { machines } = this.#stage;
    const state = machines.stateOf(node);
    if (!NODE_ACTS[act].includes(state)) throw refusedField("command", "act", act, `node ${node} is ${state}`);
    switch (act) {
      case "flush":
        await machines.administer(node, ["FLUSHALL"]);
        break;
      case "restart":
      case "restart-with-data":
        if (THERE.includes(state)) await machines.kill(node);
        if (act === "restart") await machines.restart(node, "restarted empty", "empty");
        else await machines.restart(node, "restarted with its data");
        break;
      default:
        await machines[act](node);
    }
    return `Node ${node} was ${DONE[act]}.`;
  }

  async #setDisk(node: string, fsyncMs: number): Promise<void> {
    const { machines } = this.#stage;
    const { shimProblem } = machines;
    if (shimProblem !== null) throw new AppError("lab_unavailable", `Slow disks are unavailable: ${shimProblem}.`);
    machines.slowDisk(node, fsyncMs);
    this.#cure(`disk ${node}`, fsyncMs, () => this.#setDisk(node, 0));
  }

  async #setClock(node: string, aheadMs: number): Promise<void> {
    const { machines } = this.#stage;
    await machines.setClock(node, aheadMs);
    this.#cure(`clock ${node}`, aheadMs, () => this.#setClock(node, 0));
    if (machines.shimProblem === null) return;
    // With an emulated clock no vote is refused as late, so the clients must read the clocks. One that is paused or has ended does not, and is not
    // waited for.
    for (const { actor } of this.#living) actor.readClocks().catch(() => {});
  }

  #cure(what: string, wrongByMs: number, cure: () => Promise<void>): void {
    if (wrongByMs === 0) this.#cures.delete(what);
    else this.#cures.set(what, cure);
  }

  async #signal(player: Player, act: "pause" | "resume" | "kill"): Promise<string> {
    const { actor, process } = player;
    if (act !== "kill" && (act === "pause") !== (process === "up")) {
      throw refusedField("command", "act", act, `${labClientName(actor.name)} is ${process}`);
    }
    player.process = act === "kill" ? "killed" : act === "pause" ? "paused" : "up";
    await actor[act]();
    return `${labClientName(actor.name)} was ${DONE[act]}.`;
  }

  async #link(actor: Actor, node: string, act: "cut" | "deafen" | "refuse" | "mend"): Promise<void> {
    // A connection is either cut or refused, so the other fault ends first.
    if (act === "cut" || act === "refuse") await actor.network.mend([node]);
    await actor.network[act]([node]);
  }

  async #heal(): Promise<void> {
    const { machines, nodes } = this.#stage;
    for (const node of nodes) {
      if (machines.stateOf(node) !== "running") await machines.restart(node, "resumed or restarted");
    }
    for (const cure of [...this.#cures.values()]) await cure();
    for (const player of this.#living) {
      const { network } = player.actor;
      await network.mend(nodes);
      network.putAway(new Map(nodes.map((node) => [node, 0])));
      if (player.process === "paused") await this.#signal(player, "resume");
    }
  }

  /** Repeats its work until the client or the run has ended. */
  async #live(player: Player): Promise<void> {
    while (player.process !== "killed" && !this.#isOver) {
      try {
        await this.#round(player);
      } catch {
        // Its process was paused for too long, or killed. That is recorded, and the next round tries again.
      }
      await this.#stage.pauseMs(REST_MS).catch(() => this.close());
    }
  }

  async #round({ actor, work }: Player): Promise<void> {
    if (work === "idle") return;
    const taken = await actor.acquire(DOOR, TTL_MS);
    if (taken.kind === "refused" || work === "forget") return;
    if (work === "long") await actor.work(taken.id, TTL_MS, STEP_MS);
    await this.#stage.pauseMs(work === "long" ? 2 * TTL_MS : HOLD_MS);
    await actor.release(taken.id);
  }

  #node(node: string): string {
    if (this.#stage.nodes.includes(node)) return node;
    throw refusedField("command", "node", node, `must be one of ${this.#stage.nodes.join(", ")}`);
  }

  #player(client: string): Player {
    const player = this.#living.find(({ actor }) => actor.name === client);
    if (player !== undefined) return player;
    throw refusedField(
      "command",
      "client",
      client,
      `must be one of ${this.#living.map(({ actor }) => actor.name).join(", ")}`,
    );
  }

  get #living(): readonly Player[] {
    return this.#players.filter(({ process }) => process !== "killed");
  }
}
