// Removes a key from one node, lets one thing happen, and asks for an undo.

import { fingerprintOf } from "@/lib/engine/redis";
import type { SimulatedMaster } from "../simulated-master";
import type { Network } from "./connection";
import { Dice } from "./history";
import { type Mutant, Requests, type Verb } from "./requests";
import { World } from "./world";

const KEY = "lock:job";
const TTL_MS = 60_000;
const REQUEST_SECONDS = 0.002;

interface Stage {
  readonly world: World;
  readonly master: SimulatedMaster;
  readonly value: string;
  /** Runs just before the node gets the undo's write. */
  beforeWrite?: () => void;
}

/** What can happen between a removal and its undo. */
const EVENTS = {
  nothing: () => undefined,
  "another value": ({ master }) => master.set(KEY, "another", TTL_MS),
  "the same value": ({ master, value }) => master.set(KEY, value, 2 * TTL_MS),
  "a write and a deletion": async ({ master, world }) => {
    master.set(KEY, "another", TTL_MS);
    await world.pause(0.2);
    master.delete(KEY);
  },
  "a write and a deletion in one report": ({ master }) =>
    master.runInOneCycle(() => {
      master.set(KEY, "another", TTL_MS);
      master.delete(KEY);
    }),
  "a write just before the undo's": (stage) => {
    stage.beforeWrite = () => stage.master.set(KEY, "another", TTL_MS);
  },
  "the end of the TTL": ({ world }) => world.pause(TTL_MS / 1000),
  "a restart of the console": ({ world }) => {
    world.stopConsoles();
    return world.startConsole();
  },
} satisfies Record<string, (stage: Stage) => unknown>;

export interface UndoScript {
  readonly verbs: readonly Verb[];
  readonly value: string;
  readonly ttlMs: number;
  readonly isPolled: boolean;
  readonly event: keyof typeof EVENTS;
}

export const UNDO_SCRIPTS: readonly UndoScript[] = (
  [["force-expire"], ["revoke"], ["revoke", "force-expire"]] as const
).flatMap((verbs) =>
  [
    { value: "9f2c4e1ab07d43c8a5e6f1302b9d8c74", ttlMs: TTL_MS, isPolled: false },
    { value: "locked", ttlMs: Number.POSITIVE_INFINITY, isPolled: false },
    { value: "9f2c4e1ab07d43c8a5e6f1302b9d8c74", ttlMs: TTL_MS, isPolled: true },
  ].flatMap((setup) => Object.keys(EVENTS).map((event) => ({ ...setup, verbs, event }) as UndoScript)),
);

/** @returns what went wrong */
export async function checkUndo(script: UndoScript, mutant: Mutant = {}): Promise<string[]> {
  const world = new World({
    seed: 1,
    nodeCount: 1,
    isPolled: script.isPolled,
    isDedicated: false,
    locks: [],
    steps: [],
  });
  const problems = await world.simulation.clock.until(play(world, script, mutant));
  world.stopConsoles();
  return problems.map((problem) => `${problem}: ${JSON.stringify(script)}`);
}

async function play(
  world: World,
  { verbs, value, ttlMs, isPolled, event }: UndoScript,
  mutant: Mutant,
): Promise<string[]> {
  const master = world.simulation.masters[0] as SimulatedMaster;
  const stage: Stage = { world, master, value };
  const network: Network = async (_, kind, run) => {
    await world.pause(REQUEST_SECONDS);
    if (kind === "change") stage.beforeWrite?.();
    run();
    return null;
  };
  const requests = new Requests(world, new Dice(1), "console", mutant, network);
  master.set(KEY, value, ttlMs);
  const expiresAt = world.now + ttlMs;
  await world.startConsole();
  for (const verb of verbs) {
    await world.pause(1.2);
    const body = { fingerprint: fingerprintOf(master.getString(KEY) ?? ""), reason: "a mistake" };
    const holdId = (await requests.send(verb, KEY, { ...body, dryRun: true })).answer?.holdId;
    const { answer } = await requests.send(verb, KEY, { ...body, holdId, isLock: true });
    if (answer?.undo !== "available") return [`the ${verb} offers no undo`];
  }
  await world.pause(1.2);
  await EVENTS[event](stage);
  await world.pause(0.3);

  const before = master.getKey(KEY);
  const refusal = await requests.undo(KEY);
  const after = master.getKey(KEY);
  const hasLasted = event === "nothing" || (event === "the end of the TTL" && !Number.isFinite(ttlMs));
  if (refusal !== null) {
    const isIntact = stage.beforeWrite ? after?.value === "another" : after === before;
    return [hasLasted && `refused with ${refusal}`, !isIntact && "refused, but changed the key"].filter(
      (each) => each !== false,
    );
  }
  // Only a token with a new expiry can count as returned.
  await world.pause(2);
  master.set(KEY, value, 2 * ttlMs);
  await world.pause(6);
  const { evidence } = await requests.readLock(KEY);
  const mayBeUnseen = isPolled && event.startsWith("a write and a deletion");
  const isSameEnd = after?.expiresAt === expiresAt || Math.abs((after?.expiresAt ?? 0) - expiresAt) <= 10;
  return [
    !hasLasted && !mayBeUnseen && "restored",
    after?.value !== value && "restored another value",
    !isSameEnd && "restored another expiry",
    evidence.some(({ kind }) => kind === "token_returned") && "reported as a returned token",
    (await requests.undo(KEY)) === null && "restored twice",
  ].filter((each) => each !== false);
}
