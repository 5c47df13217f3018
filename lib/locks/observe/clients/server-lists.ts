// Compares the lists of masters that two clients are configured with. `count` is the length of a list, and `ids` has
// the `run_id` of only those servers that the client is connected to.

import { quorumOf } from "@/lib/engine/core";
import type { ServerList } from "@/lib/engine/redis";
import type { Client } from "./client";

const COMPARED_MAX = 100;

type Servers = Pick<ServerList, "count" | "ids">;

/**
 * The most servers that two lists can have in common. A server with an unknown ID may be any server of the other list.
 */
export function countSharedAtMost(one: Servers, other: Servers): number {
  const countOwn = ({ ids }: Servers, rival: Servers): number => ids.filter((id) => !rival.ids.includes(id)).length;
  const [own, othersOwn] = [countOwn(one, other), countOwn(other, one)];
  const unknown = one.count - one.ids.length + other.count - other.ids.length;
  const shared = Math.max(one.ids.length - own, other.ids.length - othersOwn);
  return Math.min(one.count, other.count, shared + unknown);
}

/**
 * Whether two clients with these lists can each have a quorum at once, even if they share as many servers as
 * `countSharedAtMost` allows. That is so if each shared server can be left out by one of them.
 */
export function allowsTwoQuorums(one: Servers, other: Servers): boolean {
  const countSpare = ({ count }: Servers): number => count - quorumOf(count);
  return countSharedAtMost(one, other) <= countSpare(one) + countSpare(other);
}

/**
 * The clients whose list certainly differs from one that is at least as common. So of two clients that differ, both
 * are returned.
 */
export function findOddClients(clients: Iterable<Client>): Set<Client> {
  const uses = [...clients]
    .filter(({ absentSince }) => absentSince === null)
    .flatMap((client) => client.serverLists.map((list) => ({ client, list })));
  const groups = [...Map.groupBy(uses, ({ list }) => `${list.count} ${list.ids}`).values()];
  const common = groups.sort((a, b) => b.length - a.length).slice(0, COMPARED_MAX);
  const differ = (one: Servers, other: Servers): boolean =>
    countSharedAtMost(one, other) < Math.max(one.count, other.count);
  const odd = groups.filter((own) =>
    common.some((other) => other.length >= own.length && differ(own[0].list, other[0].list)),
  );
  return new Set(odd.flat().map(({ client }) => client));
}
