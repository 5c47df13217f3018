import type { ClusterNode } from "@/lib/contract";
import type { Tone } from "../ui/badge";

export interface NodeLook {
  readonly word: string;
  readonly tone: Tone;
  readonly isVoting: boolean;
}

const DOWN: NodeLook = { word: "down", tone: "bad", isVoting: false };
const PAUSED: NodeLook = { ...DOWN, word: "paused" };
const LOGIN_REFUSED: NodeLook = { ...DOWN, word: "login refused" };

/** Whether a node does not answer, for whatever reason. */
export function isNodeDown(node: ClusterNode): boolean {
  return [DOWN, PAUSED, LOGIN_REFUSED].includes(nodeLook(node));
}

/** State of a node in one word. The process comes first, then the connection, then why it may not vote. */
export function nodeLook(node: ClusterNode): NodeLook {
  const { process, state, condition } = node;
  if (process?.state === "starting") return { word: "starting", tone: "unk", isVoting: false };
  if (process?.state === "paused") return PAUSED;
  if (node.isLoginRefused) return LOGIN_REFUSED;
  const hasFault = process !== null && (process.state !== "running" || process.link === "partitioned");
  if (hasFault || state === "down") return DOWN;
  if (state === "loading") return { word: "loading", tone: "unk", isVoting: false };
  if (node.isCopy && node.replicaOf !== undefined) return { word: "replica", tone: "ok", isVoting: false };
  if (node.quarantinedForMs > 0 || condition === "quarantined") {
    return { word: "quarantined", tone: "risk", isVoting: false };
  }
  if (condition === "drained") return { word: "drained", tone: "risk", isVoting: false };
  if (node.openToOthers && node.faults.length === 0) return { word: "up", tone: "ok", isVoting: false };
  if (condition === "unreachable") return DOWN;
  if (condition !== "admitted" && condition !== "degraded") {
    return { word: condition.replaceAll("_", " "), tone: node.openToOthers ? "risk" : "bad", isVoting: false };
  }
  if (!node.voting)
    return {
      word: node.openToOthers ? "restricted" : "unavailable",
      tone: node.openToOthers ? "risk" : "bad",
      isVoting: false,
    };
  if (state === "slow" || process?.link === "slow") return { word: "slow", tone: "risk", isVoting: true };
  if (condition === "degraded") return { word: "degraded", tone: "risk", isVoting: true };
  return { word: "up", tone: "ok", isVoting: true };
}
