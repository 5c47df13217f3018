import type { NodeId } from "@/lib/engine/core";
import type { MasterStatus } from "../master";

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

/** One node that is the same server as another. */
export interface Duplicate {
  readonly node: NodeId;
  readonly twin: NodeId;
  /** A sentence with the next step. */
  readonly fault: string;
}

/** Nodes that are the same server as one named before them, as far as their run_id is known. */
export function duplicatesOf(
  masters: Iterable<{ readonly id: NodeId; status(): Pick<MasterStatus, "runId"> }>,
): readonly Duplicate[] {
  const first = new Map<string, NodeId>();
  const duplicates: Duplicate[] = [];
  for (const master of masters) {
    const { runId } = master.status();
    if (runId === null) continue;
    const twin = first.get(runId);
    if (twin === undefined) first.set(runId, master.id);
    else {
      const fault = `Nodes ${twin} and ${master.id} are the same server: replace ${master.id} with another master, in all clients (docs/maintenance.md).`;
      duplicates.push({ node: master.id, twin, fault });
    }
  }
  return duplicates;
}
