import type { FenceReading, NodeId, RestoreFenceRequest } from "@/lib/engine/core";
import type { MasterNode } from "@/lib/masters";

/**
 * Tells when nodes are given fence counters that nobody can vouch for: so many had lost theirs together that what was won before
 * is not known to any of those asked.
 *
 * @param onGuess called before the first of such counters is sent
 */
export function watchFences(masters: readonly MasterNode[], onGuess: () => void): void {
  const readings = new Map<NodeId, FenceReading>();
  const isAnyKnown = (): boolean =>
    [...readings.values()].some((reading) => reading.kind === "high_water" && reading.fence !== null);
  for (const master of masters) {
    const send = master.send.bind(master);
    master.send = (verb, request, sink, nodeIndex) => {
      // After a loss of all counters the engine sees no difference to a first use, of which there is only one at the beginning.
      if (verb === "restoreFence" && ((request as RestoreFenceRequest).isGuess || !isAnyKnown())) onGuess();
      if (verb !== "readFence") return send(verb, request, sink, nodeIndex);
      readings.delete(master.id);
      const vote: typeof sink.vote = (index, reading, tookMs) => {
        readings.set(master.id, reading as FenceReading);
        sink.vote(index, reading, tookMs);
      };
      return send(verb, request, { vote }, nodeIndex);
    };
  }
}
