import {
  Clocks,
  checkGuard,
  type Guard,
  maskUrl,
  nodeOf,
  noGuard,
  parseNodeUrl,
  ServerIds,
} from "@/lib/engine/redis/node-api";
import { MasterNode } from "./master-node";

export interface MastersOptions {
  /** Time limit of a vote, milliseconds; left out, it follows the measured round trips of each node. */
  readonly nodeTimeoutMs?: number;
  /** Time between two probes of a node, milliseconds; 0 = only when `probe` is called. */
  readonly probeEveryMs?: number;
  /** As the engine's setting of this name. */
  readonly clockErrorMs?: number;
  /** The restart guard of these masters; none when left out. */
  readonly guard?: Guard;
  /** Whether requests of one turn of the event loop are sent to a node together. Default true. */
  readonly coalesce?: boolean;
}

/**
 * Connects to the masters, in the order of the URLs. Returns at once; `status()` shows when each is up.
 *
 * @param urls see `parseNodeUrl`
 * @throws RangeError when a URL cannot be used, two nodes have one name, there is none, or one is behind Sentinels and there is no guard
 */
export function createMasters(urls: readonly string[], options: MastersOptions = {}): readonly MasterNode[] {
  if (urls.length === 0) throw new RangeError("No node is given; name at least one master.");
  const endpoints = urls.map((url) => parseNodeUrl(url));
  const seen = new Set<string>();
  for (const [index, { id }] of endpoints.entries()) {
    if (seen.has(id)) {
      throw new RangeError(
        `${maskUrl(urls[index] ?? "")}: two nodes are named "${id}"; name each with its own #label.`,
      );
    }
    seen.add(id);
  }
  checkGuard(options.guard ?? noGuard(), endpoints);
  const serverIds = new ServerIds();
  const clocks = new Clocks(options.clockErrorMs);
  return endpoints.map((endpoint) => new MasterNode({ ...options, ...nodeOf(endpoint), serverIds, clocks }));
}
