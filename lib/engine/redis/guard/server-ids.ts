import type { NodeId } from "@/lib/engine/core";

/**
 * Finds nodes that are the same server, by its run_id.
 *
 * Two names for one server (an alias, another database, a proxy) would give it two votes: one crash loses both, and with different databases two
 * clients can hold one lock. The node that was configured first keeps its vote.
 */
export class ServerIds {
  /** In the order of configuration. */
  readonly #runIds = new Map<NodeId, string | null>();

  /** The results of `twinOf`, stored because every vote needs one. */
  #twins: ReadonlyMap<NodeId, NodeId | null> = new Map();

  register(node: NodeId): void {
    this.#runIds.set(node, null);
  }

  report(node: NodeId, runId: string | null): void {
    if (this.#runIds.get(node) === runId) return;
    this.#runIds.set(node, runId);
    this.#twins = new Map([...this.#runIds.keys()].map((each) => [each, this.#firstLike(each)]));
  }

  /** The node configured earlier that is the same server; null when there is none. */
  twinOf(node: NodeId): NodeId | null {
    return this.#twins.get(node) ?? null;
  }

  #firstLike(node: NodeId): NodeId | null {
    const runId = this.#runIds.get(node);
    if (runId === null || runId === undefined) return null;
    for (const [other, otherRunId] of this.#runIds) {
      if (other === node) return null;
      if (otherRunId === runId) return other;
    }
    return null;
  }
}
