import type { LabCommandBody } from "@/lib/contract";
import type { SceneClient } from "../scene/scene-clients";
import type { SceneNode } from "../scene/scene-nodes";

/** A button of the sandbox. */
export interface Act {
  readonly label: string;
  readonly body: LabCommandBody;
}

const WORKS = {
  idle: "Idle",
  short: "Acquire and release",
  forget: "Never release",
  long: "Auto-extend",
} as const;
const LINK_ACTS = { cut: "Cut", refuse: "Refuse connections", deafen: "Block responses", mend: "Restore" } as const;
/** Noticeable, but below the timeout of a node. */
const FAR_MS = 200;
const CLOCK_STEP_MS = 10_000;
const SLOW_FSYNC_MS = 500;

export const RUN_ACTS: readonly Act[] = [
  { label: "Add client without guard", body: { on: "entrance", isGuarded: false } },
  { label: "Add client with guard", body: { on: "entrance", isGuarded: true } },
  { label: "Force-expire", body: { on: "lock", act: "force-expire" } },
  { label: "Revoke", body: { on: "lock", act: "revoke" } },
  { label: "Clear all faults", body: { on: "run", act: "heal" } },
  { label: "End and check", body: { on: "run", act: "end" } },
];

/** Commands for a node in its state. @param hasShim real clock faults and slow disks are possible */
export function nodeActs({ name: node, state, troubles }: SceneNode, hasShim: boolean): readonly Act[] {
  const isWrong = (what: "clock" | "disk") => troubles.some(({ kind }) => kind === what);
  const isDown = state === "down";
  const again = isDown ? "Start" : "Restart";
  const living: readonly Act[] = [
    state === "paused"
      ? { label: "Resume", body: { on: "node", node, act: "resume" } }
      : { label: "Pause", body: { on: "node", node, act: "pause" } },
    { label: "Kill", body: { on: "node", node, act: "kill" } },
  ];
  const running: readonly Act[] = [
    { label: "Flush", body: { on: "node", node, act: "flush" } },
    isWrong("clock")
      ? { label: "Restore clock", body: { on: "clock", node, aheadMs: 0 } }
      : { label: `Clock +10s${hasShim ? "" : " (emulated)"}`, body: { on: "clock", node, aheadMs: CLOCK_STEP_MS } },
    ...(hasShim ? [diskAct(node, isWrong("disk"))] : []),
  ];
  return [
    ...(isDown ? [] : living),
    { label: `${again} empty`, body: { on: "node", node, act: "restart" } },
    { label: `${again} with data`, body: { on: "node", node, act: "restart-with-data" } },
    ...(state === "up" ? running : []),
  ];
}

function diskAct(node: string, isSlow: boolean): Act {
  return {
    label: isSlow ? "Restore disk" : "Slow disk",
    body: { on: "disk", node, fsyncMs: isSlow ? 0 : SLOW_FSYNC_MS },
  };
}

/** Commands for a client in its state. */
export function clientActs({ name: client, process }: SceneClient): readonly Act[] {
  if (process === "killed") return [];
  const act = process === "paused" ? "resume" : "pause";
  return [
    { label: act === "resume" ? "Resume" : "Pause", body: { on: "client", client, act } },
    { label: "Kill", body: { on: "client", client, act: "kill" } },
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
    { label: `+${FAR_MS}ms`, body: { on: "distance", client, node, ms: FAR_MS } },
    { label: "No delay", body: { on: "distance", client, node, ms: 0 } },
  ];
}
