// Finds the clients of a trace. The connections that sent one token are one client, even from several hosts.

import { groupedBy } from "@/lib/contract";
import { toHost } from "../effect";
import type { TimedCommand } from "./timeline";

/** A host with more clients of one name is listed once. It probably opens connections for each attempt. */
const CLIENTS_PER_HOST_MAX = 5;

export interface TracedClient {
  /** Its name, or else its host, with a number if several clients have the same. */
  readonly label: string;
  readonly host: string;
  /** Oldest first. */
  readonly commands: readonly TimedCommand[];
}

export interface ClientNames {
  findConnectionName(node: string, address: string): string | null;
  /** The client of this engine that made a token. */
  findEngineClient(token: string): { readonly id: string; readonly name: string } | null;
}

/** @param commands oldest first */
export function findClients(commands: readonly TimedCommand[], names: ClientNames): TracedClient[] {
  const parents = new Map<string, string>();
  const findRoot = (id: string): string => {
    let root = id;
    while (parents.has(root)) root = parents.get(root) as string;
    if (root !== id) parents.set(id, root);
    return root;
  };
  const unite = (id: string, other: string): void => {
    if (findRoot(id) !== findRoot(other)) parents.set(findRoot(other), findRoot(id));
  };
  const toConnection = ({ node, address }: TimedCommand): string => `connection ${node} ${address}`;
  for (const [token, own] of groupedBy(commands, ({ token }) => token)) {
    const engineId = names.findEngineClient(token)?.id;
    // Other writes have no token, and connections over a Unix socket share one address.
    const ids = own.flatMap((each) =>
      each.role === "write" || each.address.startsWith("unix:") ? [] : toConnection(each),
    );
    for (const id of new Set([...(engineId ? [`engine ${engineId}`] : []), ...ids])) unite(id, `token ${token}`);
  }
  const locking = new Set(commands.filter(({ role }) => role !== "write").map(toConnection));
  const findGroup = (command: TimedCommand): string =>
    findRoot(
      command.role === "write" && locking.has(toConnection(command)) ? toConnection(command) : `token ${command.token}`,
    );
  const groups = Array.from(groupedBy(commands, findGroup).values(), (own) => {
    const [first] = own as [TimedCommand];
    let name = names.findEngineClient(first.token)?.name ?? null;
    for (const { node, address } of own) name ??= names.findConnectionName(node, address);
    return { name, host: toHost(first.address), commands: own };
  });

  const merged = [...groupedBy(groups, ({ name, host }) => `${host} ${name}`).values()].flatMap((alike) => {
    const isOneByOne = alike.every(
      ({ commands: own }, index) =>
        new Set(own.map(({ token }) => token)).size === 1 &&
        (own[0]?.at ?? 0) >= (alike[index - 1]?.commands.at(-1)?.at ?? Number.NEGATIVE_INFINITY),
    );
    const [first] = alike;
    if (first === undefined || (alike.length <= CLIENTS_PER_HOST_MAX && !(isOneByOne && alike.length > 2)))
      return alike;
    return { ...first, commands: alike.flatMap((each) => each.commands).sort((a, b) => a.at - b.at) };
  });
  return [...groupedBy(merged, ({ name, host }) => name ?? host)]
    .flatMap(([label, alike]) =>
      alike.map(({ host, commands: own }, index) => ({
        label: alike.length > 1 ? `${label} #${index + 1}` : label,
        host,
        commands: own,
      })),
    )
    .sort((a, b) => a.label.localeCompare(b.label, "en", { numeric: true }));
}
