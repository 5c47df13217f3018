// The tests that use what this lock's clients sent besides their commands on it.

import { toHost } from "../../effect";
import type { Join, JoinedClient } from "../../join/join";
import { distinct, type Found, type TraceFacts } from "../finding";
import { eachClient, hasFailed, listRounds } from "./each-client";

const NAMES_MAX = 3;

/** `clients` has this lock's holder, and `others` the holder of the lock in `names`. */
export function mayBeDeadlocked({ join }: TraceFacts): readonly Found[] {
  const hold = join.holds.findLast(({ outcome }) => outcome === "quorum");
  const holder = hold?.isReleased === false && hold.validUntil > join.until ? join.owners.get(hold.token) : undefined;
  const isWaiting = (client: JoinedClient): boolean => {
    const attempts = listRounds(client, "attempt");
    return client !== holder && attempts.length > 1 && attempts.every(hasFailed);
  };
  const waiters = new Set(join.clients.filter(isWaiting));
  if (holder === undefined || waiters.size === 0) return [];
  const byHost = Map.groupBy(join.clients, ({ host }) => host);
  for (const { node, otherLocks = [] } of join.nodes) {
    const byAddress = mapConnections(node, join);
    // A pool may use another connection for each lock.
    const findClient = (address: string): JoinedClient | undefined => {
      const [only, second] = byHost.get(toHost(address)) ?? [];
      return byAddress.get(address) ?? (second === undefined ? only : undefined);
    };
    for (const { name, attempts, renewers } of otherLocks) {
      const refusals = [...attempts].reduce((sum, [from, count]) => sum + (findClient(from) === holder ? count : 0), 0);
      const [other, ...more] = distinct([...renewers].map(findClient));
      if (refusals > 1 && other !== undefined && more.length === 0 && waiters.has(other))
        return [{ clients: [holder.label], others: [other.label], names: [name] }];
    }
  }
  return [];
}

export function mayUseOtherName({ join }: TraceFacts): readonly Found[] {
  if (join.clients.length + join.holds.length === 0) return [];
  const uses = join.nodes.flatMap(({ node, otherLocks = [], findName }) => {
    const own = mapConnections(node, join);
    return otherLocks.flatMap(({ name, isSimilar, attempts, renewers }) => {
      const addresses = isSimilar ? [...attempts.keys(), ...renewers] : [];
      return addresses.some((address) => own.has(address))
        ? []
        : addresses.map((address) => ({ name, label: findName?.(address) ?? toHost(address) }));
    });
  });
  const names = distinct(uses.map(({ name }) => name)).slice(0, NAMES_MAX);
  return names.map((name) => ({
    clients: distinct(uses.flatMap((use) => (use.name === name ? use.label : []))),
    names: [name],
  }));
}

export const waitsForReplica = eachClient(({ rounds }, { join, laggingNodes }) => {
  const nodes = laggingNodes.flatMap(({ node, replicasInSync }) => {
    const waiters = join.nodes.find((each) => each.node === node)?.replicaWaiters;
    const counts = rounds.map(({ commands }) => waiters?.get(commands.get(node)?.address ?? "") ?? 0);
    return counts.some((count) => count > replicasInSync) ? node : [];
  });
  return nodes.length === 0 ? null : { nodes };
});

function mapConnections(node: string, { clients }: Join): Map<string | undefined, JoinedClient> {
  return new Map(
    clients.flatMap((client) => client.rounds.map(({ commands }) => [commands.get(node)?.address, client])),
  );
}
