import { Clocks, type Guard, maskUrl, nodeOf, parseNodeUrl, ServerIds } from "@/lib/engine/redis/node-api";
import { listCliArguments } from "./cli-arguments";
import { ClusterIds } from "./cluster/cluster-ids";
import { MasterNode } from "./master-node";

export interface MastersOptions {
  /** Time limit of a vote, milliseconds; left out, it follows the measured round trips of each node. */
  readonly nodeTimeoutMs?: number;
  /** Time between two probes of a node, milliseconds; 0 = only when `probe` is called. */
  readonly probeEveryMs?: number;
  /** The tolerated error of a node's clock, milliseconds, as in the engine's setting. Without it, or with 0: 500. */
  readonly clockErrorMs?: number;
  /** The restart guard, which keeps a node that has lost its keys from voting for a time; none when left out. */
  readonly guard?: Guard;
  /** Whether requests of one turn of the event loop are sent to a node together. Default true. */
  readonly coalesce?: boolean;
  /** The key patterns of declared layouts that are hashes. Such a lock is read even if some of its fields are large. */
  readonly declaredHashes?: readonly string[];
}

/**
 * Connects to the masters, in the order of the URLs. Returns at once; `status()` shows when each is up.
 *
 * @param urls see `parseNodeUrl`
 * @throws RangeError when a URL cannot be used, two nodes have one name, or there is none
 */
export function createMasters(urls: readonly string[], options: MastersOptions = {}): readonly MasterNode[] {
  if (urls.length === 0) throw new RangeError("At least one node is required.");
  const endpoints = urls.map((url) => ({ ...parseNodeUrl(url), cliArguments: listCliArguments(url) }));
  const seen = new Set<string>();
  for (const [index, { id }] of endpoints.entries()) {
    if (seen.has(id)) {
      throw new RangeError(`${maskUrl(urls[index] ?? "")}: two nodes are named "${id}"; give each a unique #label.`);
    }
    seen.add(id);
  }
  // The nodes share these. The IDs reveal two URLs of one cluster or server, and `clocks` a clock that differs from the
  // others.
  const clusterIds = new ClusterIds();
  const serverIds = new ServerIds();
  const clocks = new Clocks(options.clockErrorMs);
  return endpoints.map(
    ({ cliArguments, ...endpoint }) =>
      new MasterNode({ ...options, ...nodeOf(endpoint), cliArguments, serverIds, clusterIds, clocks }),
  );
}
