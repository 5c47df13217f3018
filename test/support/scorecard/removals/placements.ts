// Places each event at each point of a script, alone and in pairs.

import { Dice, type LockSetup } from "./history";
import { Score } from "./score";
import { type Point, playScript, type Script, type ScriptEvent, type Setup } from "./script";

const VALUES = ["engine", "unique", "worker", "token-like", "constant"] as const;
const TTLS = ["long", "none", "fixed", "short", "mixed"] as const satisfies readonly LockSetup["ttl"][];
const WATCHES: readonly Pick<Setup, "route" | "isPolled" | "verb" | "acceptsActive">[] = [
  { route: "console", isPolled: false, verb: "force-expire" },
  { route: "console", isPolled: true, verb: "force-expire" },
  { route: "direct", isPolled: false, verb: "force-expire" },
  { route: "console, then direct", isPolled: false, verb: "force-expire" },
  { route: "console, then emergency", isPolled: false, verb: "force-expire" },
  { route: "two consoles", isPolled: false, verb: "force-expire" },
  { route: "console", isPolled: false, verb: "revoke" },
  { route: "console", isPolled: false, verb: "force-expire", acceptsActive: true },
  { route: "direct", isPolled: false, verb: "force-expire", acceptsActive: true },
];
const STARTS: readonly Pick<Setup, "nodeCount" | "start">[] = [
  { nodeCount: 1, start: "held" },
  { nodeCount: 3, start: "held" },
  { nodeCount: 3, start: "missed" },
  { nodeCount: 3, start: "leftover" },
];

export const ALL_SETUPS: readonly Setup[] = STARTS.flatMap((start) =>
  WATCHES.flatMap((watch) => VALUES.flatMap((value) => TTLS.map((ttl) => ({ ...start, ...watch, value, ttl })))),
);

function selectSetups(wanted: Partial<Setup>): Setup[] {
  const entries = Object.entries({
    verb: "force-expire",
    isPolled: false,
    acceptsActive: undefined,
    value: "constant",
    ...wanted,
  });
  return ALL_SETUPS.filter((setup) => entries.every(([name, value]) => setup[name as keyof Setup] === value));
}

/** Each route, start, value and TTL at least once. A script of three nodes has more points, and each costs more. */
export const CI_SETUPS: readonly Setup[] = (
  [
    { nodeCount: 1, ttl: "none" },
    { nodeCount: 1, ttl: "none", route: "console", verb: "revoke" },
    { nodeCount: 1, ttl: "long", isPolled: true },
    { nodeCount: 1, ttl: "long", route: "console", value: "worker" },
    { nodeCount: 1, ttl: "long", route: "console", value: "token-like", acceptsActive: true },
    { nodeCount: 1, ttl: "long", route: "console", value: "engine" },
    { nodeCount: 1, ttl: "short", route: "direct", value: "unique" },
    { nodeCount: 1, ttl: "fixed", route: "console" },
    { nodeCount: 1, ttl: "mixed", isPolled: true },
    { nodeCount: 3, start: "held", ttl: "none", route: "console" },
    { nodeCount: 3, start: "missed", ttl: "long", route: "console" },
    { nodeCount: 3, start: "leftover", ttl: "long", isPolled: true },
  ] as const
).flatMap(selectSetups);

function listEvents({ nodeCount, ttl, start }: Setup, { kind, step, node }: Point): ScriptEvent[] {
  const ofLock: ScriptEvent[] = ["handover", "merged handover"];
  if ((ttl === "long" || ttl === "short") && start !== "leftover") ofLock.push("renewal");
  if (kind === "reply") return ofLock;
  // On one node, the waiter takes the place of a contender.
  const ofNode: ScriptEvent[] = ["cut", "short cut", "empty restart", "failover"];
  if (nodeCount > 1) ofNode.push("restart and contender");
  // These last, so placing them at a later request would only repeat a script.
  if (kind === "pause") ofNode.push("moved name", "moved name and reconnect", "maxclients");
  if (kind === "pause") return node === "a" ? [...ofLock, "slow handover", ...ofNode] : ofNode;
  const isReading = kind === "read" || kind === "expiry";
  const ofRequest: ScriptEvent[] = isReading ? ["vacancy", "failed reading"] : ["lost reply"];
  if (kind === "change") ofRequest.push("reply timeout");
  if (step === "confirmation" || step === "finish") ofRequest.push("second confirmation", "overtaking confirmation");
  return [...ofLock, ...ofNode, ...ofRequest, "lost request", "late reply"];
}

/** The scripts that have one more event, at or after the point of the last one. */
function addEvent(script: Script, points: readonly Point[]): Script[] {
  const [lastPoint, lastEvent] = script.events.at(-1) ?? [];
  const first = points.findIndex(({ name }) => name === lastPoint);
  return points.slice(Math.max(0, first)).flatMap((point) =>
    listEvents(script, point)
      .filter((event) => point.name !== lastPoint || event !== lastEvent)
      .map((event) => ({ ...script, events: [...script.events, [point.name, event] as const] })),
  );
}

/** Plays each setup without an event, and with every single one. */
export async function checkSingleEvents(setups: readonly Setup[]): Promise<Score> {
  const score = new Score();
  for (const setup of setups) {
    const plain = { ...setup, events: [] };
    const scripts = addEvent(plain, (await playScript(plain, score)).points);
    for (const script of scripts) await playScript(script, score);
    score.counts.scripts = (score.counts.scripts ?? 0) + 1 + scripts.length;
  }
  return score;
}

/** The points of a second event depend on the first, so each first event is played once to find them. */
const PAIRS_PER_FIRST_EVENT = 10;

/** Plays a seeded sample of the pairs of events, in all setups. */
export async function checkPairs(seed: number, count: number): Promise<Score> {
  const score = new Score();
  const dice = new Dice(seed);
  const listNext = async (script: Script) => addEvent(script, (await playScript(script, new Score())).points);
  const singles = new Map<Setup, Script[]>();
  for (let played = 0; played < count; played += PAIRS_PER_FIRST_EVENT) {
    const setup = dice.pick(ALL_SETUPS);
    const firsts = singles.get(setup) ?? (await listNext({ ...setup, events: [] }));
    singles.set(setup, firsts);
    const pairs = await listNext(dice.pick(firsts));
    for (let index = 0; index < PAIRS_PER_FIRST_EVENT && pairs.length > 0; index += 1) {
      const [pair] = pairs.splice(pairs.indexOf(dice.pick(pairs)), 1);
      await playScript(pair as Script, score);
      score.count("scripts");
    }
  }
  return score;
}
