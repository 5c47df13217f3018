import type { ClockWatch } from "../guard/clock-watch";
import type { NodeGuard } from "../guard/node-guard";
import type { Facts } from "./facts";

/** Why a running server may have lost keys, as written to the marker. */
type Cause = "clock" | "evicted" | "replica";

const REASONS: Readonly<Record<Cause, string>> = {
  clock: "its clock jumped during quarantine, so the quarantine restarts",
  evicted: "it evicted keys; quarantine pending",
  replica: "it was temporarily a replica; quarantine pending",
};

/**
 * Finds periods in which one node was unsafe although its marker does not show that, because the server is the same and has kept the marker or
 * received it again: it evicted keys, was a replica for a while, or its clock was set during a quarantine.
 *
 * The client that finds this starts a quarantine. Checking it in every vote would cost more than the rest of the vote, so such a node may vote until
 * the next probe.
 */
export class UnsafePeriods {
  readonly #clock: ClockWatch;
  readonly #guard: NodeGuard;
  #last: Facts | null = null;
  #found: "evicted" | "replica" | null = null;
  /** Its replication ID when it was last a master. */
  #ownId: string | null = null;

  constructor(clock: ClockWatch, guard: NodeGuard) {
    this.#clock = clock;
    this.#guard = guard;
  }

  /** @param facts from a probe */
  learn(facts: Facts): void {
    const last = this.#last;
    if (facts.runId === null) return;
    this.#last = facts;
    // After a restart the marker shows whether votes may be lost.
    if (last?.runId !== facts.runId) this.#found = null;
    else if ((facts.evictedKeys ?? 0) > (last.evictedKeys ?? 0)) this.#found = "evicted";
    else if (wasReplica(facts, this.#ownId)) this.#found = "replica";
    if (facts.role === "master") this.#ownId = facts.replicationId;
  }

  /** Why a quarantine has to begin; null when none has to. */
  get cause(): Cause | null {
    if (!this.#guard.isFull) return null;
    // The end of a quarantine is a time on the node's clock, which was set since.
    const hasStepped = this.#guard.isQuarantinedSince(this.#clock.time.steppedAt);
    return this.#clock.wasWrong || hasStepped ? "clock" : this.#found;
  }

  /** Why no vote may be requested until the quarantine has begun. */
  get reason(): string | null {
    const { cause } = this;
    return this.#clock.reason ?? (cause === null ? null : REASONS[cause]);
  }

  /** To be called before the quarantine is started. @returns to be called when it has begun */
  beginQuarantine(): () => void {
    const { cause } = this;
    const { isWrong } = this.#clock;
    return () => {
      // A quarantine that began while the clock was wrong has a wrong end, so another one must begin when the clock is right.
      if (cause === "clock" && !isWrong) this.#clock.settle();
      if (cause === this.#found) this.#found = null;
    };
  }
}

/**
 * Whether a master has copied the data of another one since it was last seen as a master. A promoted replica has a new replication ID, and its former
 * ID is that of the other master. A server that loaded a snapshot of a replicated master also has a former ID, but keeps its own.
 */
function wasReplica({ role, replicationId, formerReplicationId }: Facts, ownId: string | null): boolean {
  return role === "master" && formerReplicationId !== null && replicationId !== ownId && formerReplicationId !== ownId;
}
