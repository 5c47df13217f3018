// A *script* is a small history: one preview, its confirmation and a Finish, with events placed at exact *points*. A point
// names a request to a node, such as "c confirmation expiry 1", or the pause before a step, such as "c before finish".

import { sleep } from "@/lib/engine/core";
import type { SimulatedMaster } from "../simulated-master";
import type { Worker } from "../worker";
import { checkChanges, checkWarning, listShownKeys, type Report } from "./check-changes";
import { checkMissedKeys, checkStatements } from "./check-statements";
import type { Failure, Network, RequestKind } from "./connection";
import { type Application, Dice, type LockSetup } from "./history";
import { type Body, type Exchange, type Mutant, type Origin, Requests, type Verb } from "./requests";
import type { Score } from "./score";
import { World } from "./world";

const LOCK = "lock:job";
/** More than the tolerance of an expiry, so that holds which begin at different points have different ends. */
const REQUEST_MS = 2;
const LATE_MS = 400;
const FREE_MS = 150;
/** In seconds. It is longer than the console takes to read a node again, or to learn of another process's action. */
const PAUSE = 1.2;
/** Before a confirmation, so that a renewal at the preview and a successor have similar ends. */
const SHORT_PAUSE = 0.3;

/** Who previews, and who confirms. A second confirmation comes from the first. */
export const ROUTES = {
  console: ["console", "console"],
  direct: ["direct", "direct"],
  "console, then direct": ["console", "direct"],
  "console, then emergency": ["console", "emergency"],
  "two consoles": ["console", "second console"],
} as const satisfies Record<string, readonly [Origin, Origin]>;

export interface Setup extends Omit<LockSetup, "name"> {
  readonly verb: Verb;
  readonly nodeCount: number;
  readonly route: keyof typeof ROUTES;
  readonly isPolled: boolean;
  /** The operator accepts an active holder even if the preview does not ask for that. */
  readonly acceptsActive?: boolean;
  /**
   * - held: every node has the key, and a waiter acquires as soon as it can
   * - missed: the same, but the console cannot reach the last node from before the preview until after the confirmation
   * - leftover: only the first node has a key, and nobody waits
   */
  readonly start: "held" | "missed" | "leftover";
}

/** These happen before a request or in a pause, and some also between a request and its reply. */
export type NodeEvent =
  | "handover"
  /** Tracking reports the release and the acquire as one write. */
  | "merged handover"
  /** The lock is free for long enough that a console which tracks it sees that. */
  | "slow handover"
  | "renewal"
  | "empty restart"
  | "restart and contender"
  /** The promoted replica lacks the key, and a waiter writes its own there as the holder renews on the other nodes. */
  | "failover"
  | "cut"
  | "short cut"
  /** New connections reach another server from now on. In the second event, the one for changes is among them. */
  | "moved name"
  | "moved name and reconnect"
  /** The server accepts no new connection from now on. */
  | "maxclients";
export type RequestEvent =
  /** The holder releases before the request, and the next one acquires after it. */
  | "vacancy"
  | "failed reading"
  | "lost request"
  /** The node runs the request. Then the connection closes, the reply never comes, or it comes late. */
  | "lost reply"
  | "reply timeout"
  | "late reply"
  /** Another confirmation of the same preview starts now. If it overtakes, this request arrives late. */
  | "second confirmation"
  | "overtaking confirmation";
export type ScriptEvent = NodeEvent | RequestEvent;

export interface Script extends Setup {
  /** Each reply of this node is late, also on the connection for tracking. */
  readonly slowNode?: string;
  /** How long a second confirmation starts after its point. */
  readonly secondAfterMs?: number;
  /** The start of a point's name, such as "c" or "c confirmation expiry", stands for all such points. */
  readonly events: readonly (readonly [point: string, event: ScriptEvent])[];
}

export interface Point {
  readonly name: string;
  readonly node: string;
  readonly step: StepName;
  /** `reply`: the node has run a request, and the action has not yet asked the watch. */
  readonly kind: RequestKind | "reply" | "pause";
}

type StepName = "preview" | "confirmation" | "finish-preview" | "finish";

export interface Playback {
  /** In the order in which they were passed. */
  readonly points: readonly Point[];
  /** The events and answers, as text. */
  readonly format: () => string;
}

export async function playScript(script: Script, score: Score, mutant: Mutant = {}): Promise<Playback> {
  const player = new Player(script, score, mutant);
  await player.world.simulation.clock.until(player.play());
  return { points: player.points, format: () => player.lines.map((line) => line()).join("\n") };
}

class Player {
  readonly world: World;
  readonly points: Point[] = [];
  readonly lines: (() => string)[] = [];
  readonly #script: Script;
  readonly #score: Score;
  readonly #mutant: Mutant;
  readonly #dice = new Dice(1);
  readonly #counts = new Map<string, number>();
  /** Each ends a cut. */
  #reconnections: (() => void)[] = [];
  #holder: Worker | null = null;
  #holds = 0;
  #confirmAgain: () => void = () => undefined;

  constructor(script: Script, score: Score, mutant: Mutant) {
    const { nodeCount, isPolled, value, ttl, start } = script;
    this.#script = script;
    this.#score = score;
    this.#mutant = mutant;
    const locks = [{ name: LOCK, value, ttl }];
    // To find that nodes agree on a key, each inventory fills 8 MiB, which would take a third of a script's time.
    const hasPattern = nodeCount > 1 && start !== "leftover";
    this.world = new World({ seed: 1, nodeCount, isPolled, isDedicated: false, hasPattern, locks, steps: [] });
  }

  async play(): Promise<void> {
    const { world } = this;
    const { route, start, verb } = this.#script;
    const [previewer, confirmer] = ROUTES[route];
    if (start === "leftover") world.leaveKeys({ ...this.#createApplication(), nodes: "a" });
    else this.#acquire();
    const fingerprint = world.listKeys(LOCK)[0]?.fingerprint ?? "";
    for (const master of world.simulation.masters) if (master.id === this.#script.slowNode) this.#delayFences(master);
    if (previewer === "console") await world.startConsole();
    if (confirmer === "second console") await world.startSecondConsole();
    await world.pause(PAUSE);
    const endMiss = start === "missed" ? world.cut(world.simulation.masters.at(-1) as SimulatedMaster) : undefined;

    const target = { fingerprint, reason: "stuck job" };
    const actions = await this.#remove(target, ["preview", "confirmation"], confirmer);
    endMiss?.();
    if (verb === "force-expire" && actions.some(({ answer }) => answer !== null && answer.outcome !== "expired")) {
      await this.#pauseBefore("finish-preview");
      const page = await new Requests(world, this.#dice, previewer).readLock(LOCK);
      checkMissedKeys(world, this.#score, this.#report, page, previewer === "direct");
      const finisher = confirmer === "emergency" ? previewer : confirmer;
      await this.#remove({ ...target, oldKeysOnly: true }, ["finish-preview", "finish"], finisher);
      if (actions.some(({ unanswered }) => unanswered.length > 0)) await this.#previewSuccessor();
    }
    world.stopConsoles();
  }

  /** @returns the confirmations */
  async #remove(target: Body, [first, second]: readonly [StepName, StepName], confirmer: Origin): Promise<Exchange[]> {
    const { world } = this;
    const [previewer] = ROUTES[this.#script.route];
    const preview = await this.#send(previewer, { ...target, dryRun: true }, first);
    this.#check(preview);
    this.#reconnect();
    if (preview.answer === null || preview.answer.outcome === "none") return [];
    await this.#pauseBefore(second);

    const { holdId, expiry, mayBeData } = preview.answer;
    const isFinishing = target.oldKeysOnly === true;
    const acceptsActive = !isFinishing && this.#script.acceptsActive === true;
    const body = {
      ...target,
      holdId,
      expiry: acceptsActive ? "any" : expiry,
      isLock: mayBeData && true,
      dryRun: false,
    };
    const others: Promise<Exchange>[] = [];
    this.#confirmAgain = () => {
      const { secondAfterMs } = this.#script;
      const send = () => this.#send(previewer, body);
      others.push(secondAfterMs ? sleep(world.simulation.clock, secondAfterMs).then(send) : send());
    };
    const actions = [await this.#send(confirmer, body, second), ...(await Promise.all(others))];
    const [score, report] = [this.#score, this.#report];
    for (const action of actions) this.#check(action);
    for (const action of actions) checkChanges({ world, score, report, preview, action, isFinishing, acceptsActive });
    this.#reconnect();
    return actions;
  }

  /** After a lost reply, the next preview must still warn of a new holder. */
  async #previewSuccessor(): Promise<void> {
    const newest = this.world.listKeys(LOCK).toSorted((a, b) => b.createdAt - a.createdAt)[0];
    if (newest === undefined) return;
    const [previewer] = ROUTES[this.#script.route];
    const preview = await this.#send(previewer, { fingerprint: newest.fingerprint, reason: "again", dryRun: true });
    this.#check(preview);
    checkWarning(this.world, this.#score, this.#report, preview, listShownKeys(preview));
  }

  #check(exchange: Exchange): void {
    checkStatements(this.world, this.#score, this.#report, exchange);
  }

  readonly #report: Report = (check, kind, detail) => {
    const finding = { check, kind, history: this.world.history, lock: LOCK, detail: JSON.stringify(detail) };
    this.#score.findings.push({ ...finding, script: this.#script });
    this.#note(() => `FINDING ${check}: ${kind} ${finding.detail}`);
  };

  #note(format: () => string): void {
    const { now } = this.world;
    this.lines.push(() => `${now} ms: ${format()}`);
  }

  /** @param step left out for a request that has no points */
  async #send(origin: Origin, body: Body, step?: StepName): Promise<Exchange> {
    const network: Network = (master, kind, run) => this.#transmit(master, kind, run, step);
    const exchange = await new Requests(this.world, this.#dice, origin, this.#mutant, network).send(
      this.#script.verb,
      LOCK,
      body,
    );
    this.#note(() => `${step ?? "further request"} by ${origin}: ${describeExchange(exchange)}`);
    return exchange;
  }

  async #pauseBefore(step: StepName): Promise<void> {
    await sleep(this.world.simulation.clock, REQUEST_MS);
    for (const master of this.world.simulation.masters) this.#pass(master, step, "pause", `before ${step}`);
    const isRecovering = this.world.truth.gaps.some(({ until }) => Number.isFinite(until) && until > this.world.now);
    await this.world.pause(step === "finish-preview" || isRecovering ? PAUSE : SHORT_PAUSE);
  }

  async #transmit(master: SimulatedMaster, kind: RequestKind, run: () => void, step?: StepName) {
    const { clock } = this.world.simulation;
    await sleep(clock, REQUEST_MS);
    const counted = `${master.id} ${step} ${kind}`;
    const nth = (this.#counts.get(counted) ?? 0) + 1;
    this.#counts.set(counted, nth);
    const events = step && master.isReachable ? this.#pass(master, step, kind, `${step} ${kind} ${nth}`) : [];
    const timeOut = async (): Promise<Failure> => {
      await sleep(clock, kind === "read" ? master.limits.readMs : master.limits.actionMs);
      return "timeout";
    };
    if (events.includes("overtaking confirmation")) await sleep(clock, LATE_MS);
    if (!master.isReachable || events.includes("failed reading")) return "refused";
    if (events.includes("lost request")) return timeOut();
    if (events.includes("vacancy")) this.#release();
    run();
    if (events.includes("vacancy")) this.#acquire();
    if (kind === "change") this.#wakeWaiter();
    // After any other request, the action sends its next one to a node before it asks the watch.
    if (step && (kind === "expiry" || kind === "watch" || (kind === "read" && step === "preview")))
      this.#pass(master, step, "reply", `${step} after ${kind} ${nth}`);
    if (events.includes("reply timeout")) return timeOut();
    if (events.includes("late reply") || master.id === this.#script.slowNode) await sleep(clock, LATE_MS);
    if (!events.includes("lost reply")) return null;
    this.#play("short cut", master);
    return "closed";
  }

  #delayFences(master: SimulatedMaster): void {
    const follow = master.follow.bind(master);
    master.follow = (...args) => {
      const feed = follow(...args);
      return { ...feed, fence: () => feed.fence().finally(() => sleep(this.world.simulation.clock, LATE_MS)) };
    };
  }

  /** Plays the events of a point, and returns them for those that affect its request. */
  #pass(master: SimulatedMaster, step: StepName, kind: Point["kind"], place: string): ScriptEvent[] {
    const name = `${master.id} ${place}`;
    this.points.push({ name, node: master.id, step, kind });
    const events = this.#script.events.flatMap(([point, event]) => (`${name} `.startsWith(`${point} `) ? event : []));
    this.#note(() => `  ${name}${events.map((event) => ` <- ${event}`).join("")}`);
    for (const event of events) this.#play(event, master);
    return events;
  }

  #play(event: ScriptEvent, master: SimulatedMaster): void {
    const { world } = this;
    if (event === "handover") this.#handOver();
    else if (event === "merged handover") world.mergeReports(() => this.#handOver());
    else if (event === "slow handover") {
      this.#release();
      world.simulation.clock.schedule(FREE_MS, () => this.#acquire());
    } else if (event === "failover") this.#failOver(master);
    else if (event === "renewal") this.#renew();
    else if (event === "cut") this.#reconnections.push(world.cut(master));
    else if (event === "moved name" || event === "moved name and reconnect")
      world.moveName(master, event !== "moved name");
    else if (event === "maxclients") world.fill(master);
    else if (event === "short cut") world.cut(master)();
    else if (event === "second confirmation" || event === "overtaking confirmation") this.#confirmAgain();
    else if (event === "empty restart" || event === "restart and contender") {
      world.restartEmpty(master);
      if (event === "restart and contender") world.leaveKeys({ ...this.#createApplication(), nodes: master.id });
      this.#wakeWaiter();
    }
  }

  #handOver(): void {
    this.#release();
    this.#acquire();
  }

  #failOver(master: SimulatedMaster): void {
    const { nodeCount, ttl, start } = this.#script;
    this.world.restartEmpty(master, true);
    if (nodeCount > 1) {
      if ((ttl === "long" || ttl === "short") && start !== "leftover") this.#renew();
      this.world.leaveKeys({ ...this.#createApplication(), nodes: master.id });
    }
    this.#wakeWaiter();
  }

  #reconnect(): void {
    for (const reconnect of this.#reconnections) reconnect();
    this.#reconnections = [];
  }

  /** With `mixed`, only the first hold has no TTL. */
  #createApplication(): Application {
    const mixed = this.#holds === 0 ? ("none" as const) : 600;
    const ttls = { short: 10, long: 600, none: "none", fixed: "fixed", mixed } as const;
    this.#holds += 1;
    return { lock: LOCK, identity: 0, ttl: ttls[this.#script.ttl] };
  }

  #acquire(): void {
    this.#holder = this.world.tryHold(this.#createApplication()) ?? this.#holder;
  }

  #release(): void {
    this.#holder?.release(LOCK);
  }

  #wakeWaiter(): void {
    const { start, nodeCount } = this.#script;
    if (start !== "leftover" && 2 * this.world.listKeys(LOCK).length < nodeCount) this.#acquire();
  }

  /** The latest holder extends every key that has its value. */
  #renew(): void {
    const { truth, masters } = this.world.simulation;
    const token = truth.at(-1)?.token;
    const ttlMs = this.#script.ttl === "short" ? 10_000 : 600_000;
    for (const master of masters) if (master.getString(LOCK) === token) master.set(LOCK, token, ttlMs);
  }
}

function describeExchange({ answer, error, changed, after }: Exchange): string {
  const nodes = answer?.nodes.map(({ node, result, isKept }) => `${node} ${result}${isKept ? " (kept)" : ""}`);
  const listKeys = (keys: Exchange["after"]) => keys.map((key) => `${key.node}@${key.createdAt}..${key.expiresAt}`);
  const said = answer === null ? `${error?.code}: ${error?.message}` : `${answer.outcome} [${nodes}]`;
  return `${said}; changed [${listKeys(changed)}], left [${listKeys(after)}]`;
}
