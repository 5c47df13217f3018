import { setTimeout as sleep } from "node:timers/promises";
import type { LabEvent } from "@/lib/contract";
import { RedlockEngine } from "@/lib/engine/core";
import { fingerprintOf, noGuard, systemClock, systemRandom } from "@/lib/engine/redis";
import { SeededRandom } from "@/lib/engine/testing";
import { createMasters, type Master } from "@/lib/masters";
import { inTurn, isReady, recorded, SentRequests } from "./client-nodes";
import type { ClientTask } from "./client-task";
import { endOf } from "./client-work";
import type { EventOf } from "./intervals";

const CONNECT_WITHIN_MS = 10_000;
const LOOK_EVERY_MS = 10;
/** Pause after a release, before the next acquire, milliseconds. */
const REST_MS = 5;

/** Several clients in one process that compete for one lock. */
export interface ContestTask {
  /** The name of the contest. */
  readonly contest: string;
  readonly resource: string;
  readonly ttlMs: number;
  readonly clients: number;
  /** When the contest begins, on the clock of the run. */
  readonly startMs: number;
  readonly forMs: number;
  /** How long a winner holds the lock, milliseconds. */
  readonly holdMs: number;
  readonly retryDelayMs: number;
  readonly retryJitterMs: number;
  /** Whether masters get their requests one after the other, in an order that is different for each client. */
  readonly isInTurn: boolean;
  /** For the pauses and orders. */
  readonly seed: number;
}

/** What came of a contest in one process. */
export interface ContestResult
  extends Pick<
    EventOf<"contest">,
    "wins" | "tries" | "cutWaits" | "splitTries" | "wastedVotes" | "commands" | "wastedCommands"
  > {
  /** First request and last reply of each attempt. */
  readonly spans: readonly (readonly [number, number])[];
  /** From the first attempt to the grant, or to the end of the contest, milliseconds. */
  readonly waitMs: readonly number[];
}

interface Contender {
  readonly engine: RedlockEngine;
  readonly requests: SentRequests;
  /** By token: the periods in which it held the lock. */
  readonly wins: Map<
    string,
    Pick<EventOf<"granted">, "askedMs" | "atMs" | "untilMs" | "holder" | "votes"> & { endedMs: number }
  >;
  tries: number;
  /** How long it had been waiting for the lock when the time was over; null = it was not waiting. */
  cutMs: number | null;
}

/** Clients in one process, each with connections of its own. */
export class Crowd {
  readonly #task: ClientTask;
  readonly #now: () => number;
  readonly #report: (event: LabEvent) => void;
  readonly #members: (readonly Master[])[] = [];
  #wins = 0;

  /** @param now the clock of the run */
  constructor(task: ClientTask, now: () => number, report: (event: LabEvent) => void) {
    this.#task = task;
    this.#now = now;
    this.#report = report;
  }

  /** Connects this many clients, one after the other: all at once they would exceed their time limits. */
  async gather(clients: number): Promise<void> {
    const { urls, nodeTimeoutMs } = this.#task;
    const deadline = performance.now() + CONNECT_WITHIN_MS;
    while (this.#members.length < clients) {
      const masters = createMasters(urls, { nodeTimeoutMs, probeEveryMs: 0, guard: noGuard(), coalesce: false });
      this.#members.push(masters);
      while (!masters.every(isReady)) {
        if (performance.now() > deadline) throw new Error(`not connected within ${CONNECT_WITHIN_MS} ms`);
        await sleep(LOOK_EVERY_MS);
        await Promise.all(masters.map((master) => master.probe()));
      }
    }
  }

  /** Lets them compete for one lock from the same moment on. @throws RangeError when too few are connected */
  async contend(task: ContestTask): Promise<ContestResult> {
    if (task.clients > this.#members.length)
      throw new RangeError(`clients must be gathered first, got ${task.clients}`);
    const contenders = this.#members
      .slice(0, task.clients)
      .map((masters, index) => this.#contender(index, masters, task));
    await sleep(Math.max(0, task.startMs - this.#now()));
    const untilMs = this.#now() + task.forMs;
    await Promise.all(contenders.map((each) => compete(each, task, untilMs)));
    // Reported afterwards, so that the reports do not take time from the contest.
    for (const [index, { wins }] of contenders.entries()) {
      for (const { endedMs, ...win } of wins.values()) {
        this.#wins += 1;
        const { name } = this.#task;
        const own = { client: name, id: `${name}.${index + 1}:${this.#wins}`, contest: task.contest };
        this.#report({ kind: "granted", ...own, resource: task.resource, ...win });
        this.#report({ kind: "ending", ...own, atMs: endedMs });
      }
    }
    return resultOf(contenders);
  }

  #contender(index: number, masters: readonly Master[], task: ContestTask): Contender {
    const { nodeTimeoutMs } = this.#task;
    const chance = new SeededRandom(task.seed + index);
    const requests = new SentRequests(this.#now);
    const nodes = task.isInTurn
      ? inTurn(masters, shuffled(masters.length, chance), requests)
      : recorded(masters, requests);
    const random = { token: systemRandom.token, fraction: () => chance.fraction() };
    const engine = new RedlockEngine(nodes, { clock: systemClock, random, settings: { nodeTimeoutMs } });
    return { engine, requests, wins: new Map(), tries: 0, cutMs: null };
  }
}

async function compete(contender: Contender, task: ContestTask, untilMs: number): Promise<void> {
  const { engine, requests, wins } = contender;
  const { now } = requests;
  const { resource, ttlMs, holdMs, retryDelayMs: retryDelay, retryJitterMs: retryJitter } = task;
  let askedMs: number | null = null;
  for (let left = untilMs - now(); left > 0; left = untilMs - now()) {
    askedMs ??= now();
    // A signal instead of `waitMs`, which starts no attempt that could end too late. With a wide time limit that would be nearly all.
    const call = { retryCount: -1, retryDelay, retryJitter, signal: AbortSignal.timeout(Math.ceil(left)) };
    const outcome = await engine.tryAcquire([resource], ttlMs, call);
    contender.tries += outcome.attempts;
    if (outcome.kind === "not_acquired") continue;
    const { lock } = outcome;
    const { token } = lock;
    const atMs = now();
    const times = { askedMs, atMs, untilMs: endOf(lock, atMs) };
    await sleep(holdMs);
    const endedMs = now();
    const votes = requests.votes.get(token)?.toSorted((a, b) => a.node.localeCompare(b.node)) ?? [];
    wins.set(token, { ...times, endedMs, holder: fingerprintOf(token), votes });
    askedMs = null;
    await lock.release();
    await sleep(REST_MS);
  }
  if (askedMs !== null) contender.cutMs = now() - askedMs;
}

function resultOf(contenders: readonly Contender[]): ContestResult {
  let [tries, splitTries, wastedVotes, commands, wastedCommands] = [0, 0, 0, 0, 0];
  const spans: (readonly [number, number])[] = [];
  for (const { requests, wins, tries: own } of contenders) {
    tries += own;
    commands += requests.commands;
    for (const { fromMs, untilMs } of requests.tries.values()) spans.push([fromMs, untilMs]);
    for (const [token, count] of requests.commandsOf) if (!wins.has(token)) wastedCommands += count;
    for (const [token, votes] of requests.votes) {
      const granted = votes.filter(({ kind }) => kind === "granted").length;
      if (wins.has(token) || granted === 0) continue;
      splitTries += 1;
      wastedVotes += granted;
    }
  }
  const cutMs = contenders.flatMap((each) => each.cutMs ?? []);
  const waitMs = contenders.flatMap(({ wins }) => [...wins.values()].map(({ askedMs, atMs }) => atMs - askedMs));
  return {
    ...{ tries, spans, splitTries, wastedVotes, commands, wastedCommands },
    wins: contenders.map(({ wins }) => wins.size),
    waitMs: [...waitMs, ...cutMs],
    cutWaits: cutMs.length,
  };
}

function shuffled(length: number, chance: SeededRandom): readonly number[] {
  const left = Array.from({ length }, (_, index) => index);
  return Array.from({ length }, () => left.splice(Math.floor(chance.fraction() * left.length), 1)[0] ?? 0);
}
