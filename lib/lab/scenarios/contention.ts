import { LAB_CROWD, LAB_NODES_MAX, type LabCrowd, type LabEvent } from "@/lib/contract";
import { medianOf } from "@/lib/engine/core";
import type { Actor } from "../actor";
import type { ContestResult } from "../client-contest";
import type { EventOf } from "../intervals";
import { hadTwoHolders, of } from "../reading";
import type { Scenario } from "../scenario";
import { DOOR, type Stage } from "../stage";

const TTL_MS = 3000;
const HOLD_MS = 25;
const RETRY_MS = 200;
/** Longest delay of a master, milliseconds. Without delays the requests of all clients arrive in the same order everywhere. */
const FAR_MS_MAX = 12;
/** The contests alternate in this many rounds, since the load of the machine varies. */
const ROUNDS = 3;
const ROUND_MS = 800;
const PROCESSES = 5;
const GATHER_AT_ONCE = 2;
/** Long, since no node fails here, and many clients make a busy machine slow. */
const NODE_TIMEOUT_MS = 1500;
/** Time for every process to receive the next contest, milliseconds. */
const READY_MS = 100;
/** The locks are held so briefly that more readings would not show more of them. */
const LOOK_EVERY_MS = 250;

type Contest = EventOf<"contest">;

const USUAL: LabCrowd = { clients: 10, isJittered: true, isInTurn: false };
const FEW: LabCrowd = { ...USUAL, clients: LAB_CROWD.least };
const MANY: LabCrowd = { ...USUAL, clients: LAB_CROWD.most };
const IN_TURN: LabCrowd = { ...USUAL, isInTurn: true };
const STIFF: LabCrowd = { ...USUAL, isJittered: false };
const COMPARED: readonly LabCrowd[] = [USUAL, FEW, MANY, IN_TURN, STIFF];

/** Many clients, one name. */
export const contention: Scenario = {
  id: "contention",
  title: "Lock contention",
  question: "Many clients compete for one lock. How long do they wait, and how many votes are wasted?",
  steps: [
    `Clients repeatedly acquire and release one lock with your settings. They share ${PROCESSES} processes, each with its own seeded latency to every node.`,
    "Comparison runs: 10, 2 and 50 clients with retry jitter and parallel requests.",
    "Variants: 10 clients with sequential requests, each in its own node order, and 10 clients without jitter.",
    `The configurations alternate over ${ROUNDS} short rounds, so that machine load affects all of them.`,
  ],
  expected:
    "There is never more than one holder. 50 clients waste more votes per acquisition than 2. Sequential requests take longer. Split votes and the effect of jitter are shown but not checked, because they vary with machine load.",
  n: { least: 3, most: LAB_NODES_MAX, usual: 5 },
  crowd: USUAL,
  lookEveryMs: LOOK_EVERY_MS,
  questions: [
    {
      id: "waste",
      cue: { kind: "fault", act: "delay" },
      before: "latency added",
      ask: "Clients with different latencies to each node compete for one lock. Do 50 clients waste more votes per acquisition than 2?",
      options: ["No: one client is always first", "Yes: the vote splits more often"],
      answer(events) {
        const [few, many] = [FEW, MANY].map((crowd) => contestOf(events, crowd));
        return few === undefined || many === undefined ? null : Number(wastePerWin(many) > wastePerWin(few));
      },
    },
  ],

  async play(stage) {
    const crowd = await Promise.all(
      Array.from({ length: PROCESSES }, (_, index) =>
        stage.enter(`P${index + 1}`, "process with several clients", {
          nodeTimeoutMs: NODE_TIMEOUT_MS,
        }),
      ),
    );
    const each = LAB_CROWD.most / PROCESSES;
    // A few at a time, so that a busy machine can connect each of them in time.
    for (let gathered = 0; gathered < each; gathered += GATHER_AT_ONCE) {
      const clients = Math.min(each, gathered + GATHER_AT_ONCE);
      await Promise.all(crowd.map((actor) => actor.gather(clients)));
    }
    for (const actor of crowd) {
      actor.network.putAway(new Map(stage.nodes.map((node) => [node, stage.upTo(FAR_MS_MAX)])));
    }
    await runContests(stage, crowd, contestsOf(stage.crowd));
  },

  check(events, _, crowd) {
    const contests = of(events, "contest");
    const [usual, few, many, inTurn] = COMPARED.map((each) => contestOf(events, each));
    return {
      "There was never more than one holder": of(events, "granted").length > 0 && !hadTwoHolders(events),
      "Every configuration ran, yours first; the comparison runs of 2 and 10 clients acquired the lock":
        contests.map(({ name }) => name).join() === contestsOf(crowd).map(nameOf).join() &&
        wonIn(few) > 0 &&
        wonIn(usual) > 0,
      "50 clients wasted more votes per acquisition than 2": wastePerWin(many) > wastePerWin(few),
      "Sequential requests took longer than parallel ones":
        (inTurn?.tryMs ?? 0) > (usual?.tryMs ?? Number.POSITIVE_INFINITY),
    };
  },
};

/** The viewer's choice, then what it is compared with. */
function contestsOf(chosen: LabCrowd | null): readonly LabCrowd[] {
  return chosen === null ? COMPARED : [chosen, ...COMPARED.filter((crowd) => nameOf(crowd) !== nameOf(chosen))];
}

function nameOf({ clients, isJittered, isInTurn }: LabCrowd): string {
  return [`${clients} clients`, isJittered ? "jitter" : "no jitter", isInTurn ? "sequential" : "parallel"].join(", ");
}

function contestOf(events: readonly LabEvent[], crowd: LabCrowd): Contest | undefined {
  return of(events, "contest").find(({ name }) => name === nameOf(crowd));
}

function wonIn(contest: Contest | undefined): number {
  return contest?.wins.reduce((sum, wins) => sum + wins, 0) ?? 0;
}

function wastePerWin(contest: Contest | undefined): number {
  return contest === undefined ? Number.NaN : contest.wastedVotes / Math.max(1, wonIn(contest));
}

type Results = readonly ContestResult[];

/** Runs the contests in turn, and records their results. */
async function runContests(stage: Stage, actors: readonly Actor[], contests: readonly LabCrowd[]): Promise<void> {
  const rounds = contests.map((): Results[] => []);
  for (let turn = 0; turn < ROUNDS; turn += 1) {
    for (const [index, crowd] of contests.entries()) rounds[index]?.push(await round(stage, actors, crowd));
    stage.show(`Round ${turn + 1} of ${ROUNDS} complete (${contests.length} configurations).`);
  }
  const [chosen] = contests.map((crowd, index) => conclude(stage, crowd, rounds[index] ?? []));
  if (chosen !== undefined) stage.show(chosen);
}

/** @returns one reply for each process with clients in the contest, in their order */
function round(stage: Stage, actors: readonly Actor[], crowd: LabCrowd): Promise<Results> {
  const { clients, isJittered, isInTurn } = crowd;
  const startMs = stage.record.tookMs + READY_MS;
  const seed = Math.floor(stage.upTo(2 ** 20));
  const common = { contest: nameOf(crowd), startMs, resource: DOOR, ttlMs: TTL_MS, forMs: ROUND_MS };
  const way = { holdMs: HOLD_MS, isInTurn, retryDelayMs: RETRY_MS, retryJitterMs: isJittered ? RETRY_MS : 0 };
  return Promise.all(
    sharesOf(clients, actors.length).flatMap((share, index) => {
      const actor = actors[index];
      if (actor === undefined || share === 0) return [];
      return [actor.contend({ ...common, ...way, clients: share, seed: seed + 100 * index })];
    }),
  );
}

/** Records the result of a contest. @returns it as a sentence */
function conclude(stage: Stage, crowd: LabCrowd, rounds: readonly Results[]): string {
  const name = nameOf(crowd);
  const winsOf = (results: Results) => results.flatMap(({ wins }) => wins);
  const wins = winsOf(rounds[0] ?? []).map((_, client) =>
    rounds.reduce((sum, results) => sum + (winsOf(results)[client] ?? 0), 0),
  );
  stage.record.note({ kind: "contest", name, crowd, wins, tookMs: ROUNDS * ROUND_MS, ...sumsOf(rounds.flat()) });
  const winners = wins.filter((each) => each > 0).length;
  const won = wins.reduce((sum, each) => sum + each, 0);
  return `${name}: ${won} ${won === 1 ? "acquisition" : "acquisitions"} by ${winners} of the clients.`;
}

/** How many clients each process has. */
function sharesOf(clients: number, processes: number): readonly number[] {
  return Array.from({ length: processes }, (_, index) => Math.floor((clients + processes - 1 - index) / processes));
}

function sumsOf(results: Results): Omit<Contest, "kind" | "atMs" | "name" | "crowd" | "wins" | "tookMs"> {
  const sum = (of: (result: ContestResult) => number) => results.reduce((all, each) => all + of(each), 0);
  const spans = results.flatMap((result) => result.spans);
  const waits = results.flatMap(({ waitMs }) => waitMs);
  return {
    tries: sum(({ tries }) => tries),
    tryMs: medianOf(spans.map(([fromMs, untilMs]) => untilMs - fromMs)),
    besides: besidesOf(spans),
    splitTries: sum(({ splitTries }) => splitTries),
    wastedVotes: sum(({ wastedVotes }) => wastedVotes),
    commands: sum(({ commands }) => commands),
    wastedCommands: sum(({ wastedCommands }) => wastedCommands),
    waitMs: { median: medianOf(waits), most: Math.max(0, ...waits) },
    cutWaits: sum(({ cutWaits }) => cutWaits),
  };
}

/** How many other attempts were in progress when one began, on average. */
function besidesOf(spans: ContestResult["spans"]): number {
  const pairs = spans.flatMap((own) =>
    spans.filter((other) => other !== own && other[0] <= own[0] && own[0] < other[1]),
  );
  return pairs.length / Math.max(1, spans.length);
}
