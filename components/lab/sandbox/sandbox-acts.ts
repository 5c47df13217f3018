import type { LabCommandBody } from "@/lib/api/contract";
import type { SceneClient } from "../scene/scene-clients";
import type { SceneNode } from "../scene/scene-nodes";

/** A button of the sandbox. */
export interface Act {
  readonly label: string;
  readonly body: LabCommandBody;
}

const WORKS = {
  idle: "do nothing",
  short: "take and give back",
  forget: "take and forget",
  long: "keep alive",
} as const;
const LINK_ACTS = { cut: "black hole", refuse: "refuse", deafen: "lose replies", mend: "mend" } as const;
/** Noticeable, but below the timeout of a node. */
const FAR_MS = 200;
const CLOCK_STEP_MS = 10_000;
const SLOW_FSYNC_MS = 500;

export const RUN_ACTS: readonly Act[] = [
  { label: "Heal everything", body: { on: "run", act: "heal" } },
  { label: "End and judge", body: { on: "run", act: "end" } },
];

/** Commands for the lock, and for new clients. */
export const LOCK_ACTS: readonly Act[] = [
  { label: "New client without guard", body: { on: "entrance", isGuarded: false } },
  { label: "New client with guard", body: { on: "entrance", isGuarded: true } },
  { label: "Force-expire the lock", body: { on: "lock", act: "force-expire" } },
  { label: "Revoke the lock", body: { on: "lock", act: "revoke" } },
];

/** Commands for a node in its state. @param hasShim real clock faults and slow disks are possible */
export function nodeActs({ name: node, state, troubles }: SceneNode, hasShim: boolean): readonly Act[] {
  const isWrong = (what: string) => troubles.some((trouble) => trouble.startsWith(what));
  const isDown = state === "down";
  const again = isDown ? "start" : "restart";
  const living: readonly Act[] = [
    state === "paused"
      ? { label: "resume", body: { on: "node", node, act: "resume" } }
      : { label: "pause", body: { on: "node", node, act: "pause" } },
    { label: "kill", body: { on: "node", node, act: "kill" } },
  ];
  const running: readonly Act[] = [
    { label: "flush", body: { on: "node", node, act: "flush" } },
    isWrong("clock")
      ? { label: "clock right", body: { on: "clock", node, aheadMs: 0 } }
      : { label: `clock +10 s${hasShim ? "" : " (emulated)"}`, body: { on: "clock", node, aheadMs: CLOCK_STEP_MS } },
    ...(hasShim ? [diskAct(node, isWrong("disk"))] : []),
  ];
  return [
    ...(isDown ? [] : living),
    { label: `${again} empty`, body: { on: "node", node, act: "restart" } },
    { label: `${again} with its data`, body: { on: "node", node, act: "restart-with-data" } },
    ...(state === "up" ? running : []),
  ];
}

function diskAct(node: string, isSlow: boolean): Act {
  return {
    label: isSlow ? "quick disk" : "slow disk",
    body: { on: "disk", node, fsyncMs: isSlow ? 0 : SLOW_FSYNC_MS },
  };
}

/** Commands for a client that is not killed. */
export function clientActs({ name: client, process }: SceneClient): readonly Act[] {
  const act = process === "paused" ? "resume" : "pause";
  return [
    { label: act, body: { on: "client", client, act } },
    { label: "kill", body: { on: "client", client, act: "kill" } },
    ...(Object.keys(WORKS) as (keyof typeof WORKS)[]).map(
      (work): Act => ({ label: WORKS[work], body: { on: "work", client, act: work } }),
    ),
  ];
}

/** Commands for the link between a client and a node. */
export function linkActs(client: string, node: string): readonly Act[] {
  return [
    ...(Object.keys(LINK_ACTS) as (keyof typeof LINK_ACTS)[]).map(
      (act): Act => ({ label: LINK_ACTS[act], body: { on: "link", client, node, act } }),
    ),
    { label: `+${FAR_MS} ms`, body: { on: "distance", client, node, ms: FAR_MS } },
    { label: "no delay", body: { on: "distance", client, node, ms: 0 } },
  ];
}
