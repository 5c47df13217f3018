import type { MasterStatus } from "@/lib/engine/redis";

/** A stall can begin this long before a timer is due. */
const UNMEASURED_MS = 250;
/** A node that responds was heard within this time before a stall. */
const PROBE_MS = 1500;

/**
 * Keeps a stall of the console out of the state of its nodes. A reply that waits for this process looks like a slow node, and a connection that a
 * server has closed meanwhile looks like an outage.
 */
export class OwnStalls {
  readonly #measureStallMs: () => number;
  /** By node: its last status without a stall. */
  readonly #undisturbed = new Map<string, MasterStatus>();
  /** By node: its last status before its connections were closed. */
  readonly #connected = new Map<string, MasterStatus>();

  constructor(measureStallMs: () => number) {
    this.#measureStallMs = measureStallMs;
  }

  /** The status without what the stall explains. A node is down only after an attempt to reach it has failed. */
  readonly correct = (node: string, status: MasterStatus): MasterStatus => {
    const connected = this.#connected.get(node);
    if (!status.isReconnecting) this.#connected.set(node, status);
    else if (connected !== undefined && connected.state !== "down") {
      const { state, condition, faults, shards } = connected;
      return { ...status, state: status.isVoting ? state : "slow", condition, faults, shards };
    }
    const stallMs = this.#measureStallMs();
    if (stallMs === 0) this.#undisturbed.set(node, status);
    const before = this.#undisturbed.get(node);
    if (stallMs === 0 || before?.state !== "up" || before.runId !== status.runId) return status;
    const { state, roundTripMs, lastAnswerMsAgo } = status;
    const isExplained = (roundTripMs ?? 0) <= stallMs + UNMEASURED_MS && (lastAnswerMsAgo ?? 0) <= stallMs + PROBE_MS;
    if (!isExplained || (state !== "up" && state !== "slow")) return status;
    const latency = { ...status, roundTripMs: before.roundTripMs };
    if (state === "up" || (status.condition !== "admitted" && status.condition !== "degraded")) return latency;
    // A reply that has waited past the time limit of a vote also stops the node from voting.
    return { ...latency, state: "up", isVoting: before.isVoting, condition: before.condition, faults: before.faults };
  };
}
