// Finds the clients of a trace. A client is a host and a connection name. A token also joins the connections that sent
// it, even from several hosts, unless they have different names.

import { toHost } from "../effect";
import type { JudgedRound } from "./outcomes";
import { compareSenders, findFirst } from "./senders";
import type { TimedCommand } from "./timeline";

/** A host with more clients of one name is listed once. It probably opens connections for each attempt. */
const CLIENTS_PER_HOST_MAX = 5;

export interface TracedClient {
  /** Its name, or else its host, with a number if several clients have the same. */
  readonly label: string;
  readonly host: string;
  /** Oldest first. */
  readonly rounds: readonly JudgedRound[];
}

/** The client of this engine that made a token. */
export type FindEngineClient = (token: string) => { readonly id: string; readonly name: string } | null;

/** @param commands oldest first @returns the ID of each command's client */
export function groupByClient(
  commands: readonly TimedCommand[],
  findEngineClient: FindEngineClient,
): (command: TimedCommand) => string {
  const parents = new Map<string, string>();
  const findRoot = (id: string): string => {
    let root = id;
    while (parents.has(root)) root = parents.get(root) as string;
    for (let at = id, next = id; at !== root; at = next) {
      next = parents.get(at) as string;
      parents.set(at, root);
    }
    return root;
  };
  const unite = (id: string, other: string): void => {
    if (findRoot(id) !== findRoot(other)) parents.set(findRoot(other), findRoot(id));
  };
  // Connections over a Unix socket share one address.
  const toSender = ({ node, address, host, connectionName, token }: TimedCommand): string => {
    if (connectionName !== null) return `client ${host} ${connectionName}`;
    return address.startsWith("unix:") ? `token ${token}` : `connection ${node} ${address}`;
  };
  const linked = new Set<string>();
  for (const [token, own] of Map.groupBy(commands, ({ token }) => token)) {
    const engineId = findEngineClient(token)?.id;
    if (engineId !== undefined) unite(`engine ${engineId}`, `token ${token}`);
    const name = own.find(({ connectionName }) => connectionName !== null)?.connectionName ?? null;
    // A plain DEL does not make one client of all unnamed processes on its host.
    const isLinking =
      name !== null || own.some(({ isTokenless, role, isBlind }) => !isTokenless || role === "attempt" || isBlind);
    for (const command of isLinking ? own : []) {
      linked.add(toSender(command));
      if ((command.connectionName ?? name) === name) unite(toSender(command), `token ${token}`);
    }
  }
  return (command) => findRoot(linked.has(toSender(command)) ? toSender(command) : `token ${command.token}`);
}

/** @param rounds oldest first */
export function findClients(
  rounds: readonly JudgedRound[],
  findId: (command: TimedCommand) => string,
  findEngineClient: FindEngineClient,
): TracedClient[] {
  const findGroup = (round: JudgedRound): string => {
    const sender = round.hold?.sender ?? round;
    return findId(
      findFirst(findFirst(round).isTokenless && compareSenders(round, sender) !== "other" ? sender : round),
    );
  };
  const groups = Array.from(Map.groupBy(rounds, findGroup).values(), (own) => {
    const first = findFirst(own[0]);
    let name = findEngineClient(first.token)?.name ?? null;
    for (const { commands } of own) for (const { connectionName } of commands.values()) name ??= connectionName;
    return { name, host: toHost(first.address), rounds: own as JudgedRound[] };
  });

  const merged = [...Map.groupBy(groups, ({ name, host }) => `${host} ${name}`).values()].flatMap((alike) => {
    const isOneByOne = alike.every(
      ({ rounds: own }, index) =>
        new Set(own.map(({ token }) => token)).size === 1 &&
        (own[0]?.at ?? 0) >= (alike[index - 1]?.rounds.at(-1)?.at ?? Number.NEGATIVE_INFINITY),
    );
    const [first] = alike;
    if (first === undefined || (alike.length <= CLIENTS_PER_HOST_MAX && !(isOneByOne && alike.length > 2)))
      return alike;
    return { ...first, rounds: alike.flatMap((each) => each.rounds).sort((a, b) => a.at - b.at) };
  });
  return [...Map.groupBy(merged, ({ name, host }) => name ?? host)]
    .flatMap(([label, alike]) =>
      alike.map(({ host, rounds: own }, index) => ({
        label: alike.length > 1 ? `${label} #${index + 1}` : label,
        host,
        rounds: own,
      })),
    )
    .sort((a, b) => a.label.localeCompare(b.label, "en", { numeric: true }));
}
