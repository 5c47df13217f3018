import type { NodeColumn } from "./column";

/** Notices failovers and restarts. A key that the next scan misses may have been lost instead of released. */
export class ServerChanges {
  /** By node, monotonic milliseconds. Kept until the node's locks have been read and judged again. */
  readonly changedAt = new Map<string, number>();
  readonly #identities = new Map<string, string>();

  observe(columns: readonly NodeColumn[], now: number): void {
    for (const { master } of columns) {
      const { role, runId, replica, shards, memberRunIds, redirectsToReplicas } = master.status();
      if (role === null) continue;
      const members = [shards?.map(({ address }) => address).sort(), memberRunIds?.toSorted(), redirectsToReplicas];
      const identity = [master.address, runId, replica?.isLinked, ...members].join(" ");
      if ((this.#identities.get(master.id) ?? identity) !== identity) this.changedAt.set(master.id, now);
      this.#identities.set(master.id, identity);
    }
  }

  /** To be called only while no lock waits to be judged. */
  forgetScanned(columns: readonly NodeColumn[]): void {
    for (const column of columns) {
      const at = this.changedAt.get(column.master.id);
      if (at !== undefined && (column.asOf ?? at) > at && column.scan.problem !== "unreachable")
        this.changedAt.delete(column.master.id);
    }
  }
}
