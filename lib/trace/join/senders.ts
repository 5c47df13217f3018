// Compares the senders of commands. A client is a host and a connection name, so its pool is one client.

import type { Round } from "./rounds";
import type { TimedCommand } from "./timeline";

/** A process reaches the servers of its own machine in any of these ways. */
export const LOCAL_HOST = /^(127\.0\.0\.1|\[::1\]|unix:.*)$/;

type Sender = Pick<TimedCommand, "host" | "connectionName">;

/** A missing name differs from no other, because the connection may have closed before its name was read. */
export function areOtherClients(a: Sender, b: Sender): boolean {
  return a.host !== b.host || (a.connectionName ?? b.connectionName) !== (b.connectionName ?? a.connectionName);
}

/**
 * - same: one named client, or one connection
 * - unnamed: other connections of one host, which may be a pool or several processes
 */
export function compareSenders(one: Round, other: Round): "same" | "unnamed" | "other" {
  // A client can reach each node from another address.
  const onSameNode = [...one.commands].flatMap(([node, a]) => {
    const b = other.commands.get(node);
    return b === undefined ? [] : { a, b };
  });
  const pairs = onSameNode.length > 0 ? onSameNode : [{ a: findFirst(one), b: findFirst(other) }];
  if (pairs.some(({ a, b }) => areOtherClients(a, b))) return "other";
  if (pairs.some(({ a, b }) => a.connectionName !== null && b.connectionName !== null)) return "same";
  return pairs.every(({ a, b }) => a.address === b.address) ? "same" : "unnamed";
}

export function findFirst({ commands }: Round): TimedCommand {
  return commands.values().next().value as TimedCommand;
}
