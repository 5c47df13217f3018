import { labClientName } from "@/lib/contract";
import { summarizeRefusal } from "../actor";
import type { Stage } from "../stage";

/** How long two holders are kept at once, so that it is visible, milliseconds. */
const SEEN_MS = 600;
/** Time between a vote on its master and its count by the client, milliseconds: the client must hold the lock before its voters crash. */
const COUNTED_MS = 50;
/** Time limit for a restarted master to show a vote that was on disk, milliseconds. */
const READ_WITHIN_MS = 5000;

/** One client holds a lock, masters that voted for it are killed and restarted, and another client tries to acquire it. */
interface RestartAct {
  /** Names of the holder and of the other client. */
  readonly names: readonly [string, string];
  readonly text: string;
  readonly resource: string;
  readonly ttlMs: number;
  /** Whether the clients have the default restart guard. */
  readonly isGuarded?: boolean;
  /** For masters with slow votes. */
  readonly nodeTimeoutMs?: number;
  /** Called for these masters before the lock is acquired. */
  readonly prepare?: (nodes: readonly string[]) => Promise<void>;
  /** Called for each of them while it is down. */
  readonly repair?: (node: string) => void;
  /** Whether a restarted master should have its vote, according to the scenario. The record shows whether it does. */
  readonly isKept?: boolean;
  /** Shown when a restarted master has its vote, or has lost it, as expected. */
  readonly back: string;
  /** Description of the restart in the record. */
  readonly restart?: string;
  /** Whether the holder releases its lock after the other client was refused, instead of keeping it until it expires. */
  readonly isGivenBack?: boolean;
}

/** The record shows whether both clients held the lock. */
export async function restartVoters(stage: Stage, act: RestartAct): Promise<void> {
  const { names, text, isGuarded = false, nodeTimeoutMs, resource, ttlMs, isGivenBack = false } = act;
  const { nodes, quorum } = stage;
  const options = { guardTtlMs: isGuarded ? ttlMs : null, guardMode: "auto", nodeTimeoutMs } as const;
  const [holder, rival] = await Promise.all([
    stage.enter(names[0], text, options),
    stage.enter(names[1], text, options),
  ]);
  if (isGuarded) stage.show("Repeating with the restart guard, which the engine has by default.", "guard_enabled");
  const voters = stage.pick(quorum);
  const others = nodes.filter((node) => !voters.includes(node));
  // The number of masters that two majorities share at least: one, or two when the number of masters is even.
  const victims = voters.slice(0, 2 * quorum - nodes.length);
  await act.prepare?.(victims);
  holder.network.cut(others);
  const taking = holder.acquireFree(resource, ttlMs);
  // Awaited later. If the run ends before that, the rejection must not be unhandled.
  taking.catch(() => {});
  await stage.untilTaken(resource, voters);
  await stage.pauseMs(COUNTED_MS);
  // Killed at once, since it can be a matter of moments which votes are on disk.
  await Promise.all(victims.map((node) => stage.machines.kill(node)));
  const held = await taking;
  stage.show(
    `${labClientName(holder.name)} acquired the lock on exactly a quorum (${voters.join(", ")}). Then ${victims.join(" and ")} crashed.`,
  );
  for (const node of victims) await restartVoter(stage, node, act);
  await rival.reach(nodes);
  const releaseHeld = async (): Promise<void> => {
    await holder.network.mend(others);
    await holder.release(held.id);
  };
  const first = await rival.tryAcquire(resource, ttlMs);
  if (first.kind === "granted" && first.atMs > held.untilMs)
    throw new Error(
      `${labClientName(holder.name)}'s lock expired before ${labClientName(rival.name)} could request it: this machine is too slow right now.`,
    );
  if (first.kind === "refused") {
    stage.show(`${labClientName(rival.name)} is refused: ${summarizeRefusal(first)}.`);
    if (isGivenBack) await releaseHeld();
  }
  const taken = first.kind === "granted" ? first : await rival.acquireWhenFree(resource, ttlMs);
  stage.show(
    `${labClientName(rival.name)} acquires the lock${whenOf(labClientName(holder.name), taken.atMs < held.untilMs, isGivenBack && first !== taken)}.`,
  );
  await stage.pauseMs(SEEN_MS);
  if (!isGivenBack || first === taken) await releaseHeld();
  await rival.release(taken.id);
  await stage.untilFree(resource);
}

function whenOf(holder: string, isBefore: boolean, isGivenBack: boolean): string {
  if (isGivenBack) return ` after ${holder} has released it`;
  return isBefore ? ` while ${holder}'s is still valid: two holders` : ` after ${holder}'s has expired`;
}

async function restartVoter(
  stage: Stage,
  node: string,
  { resource, repair, isKept = false, back, restart }: RestartAct,
): Promise<void> {
  await stage.untilNodes("down", [node]);
  repair?.(node);
  await stage.machines.restart(node, restart);
  await stage.untilNodes("up", [node]);
  const lookUntilMs = stage.record.tookMs + (isKept ? READ_WITHIN_MS : 0);
  await stage.until(
    (snapshots) => snapshots.get(node)?.holders[resource] !== undefined || stage.record.tookMs > lookUntilMs,
    `the vote of ${node}`,
  );
  // Read separately: without a reply the observer would not show a vote either.
  const votes = await stage.machines.ask(node, ["EXISTS", resource]);
  stage.show(`Node ${node} crashed and restarted.${votes === (isKept ? ":1" : ":0") ? ` ${back}` : ""}`);
}
