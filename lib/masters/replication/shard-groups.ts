// The servers of a Redis Cluster by shard, from CLUSTER NODES and the probes that its members get anyway.

import { keyArgument } from "@/lib/engine/redis/node-api";
import type { Member } from "../cluster/member";
import type { Members } from "../cluster/members";
import { hashSlot, servesSlot } from "../cluster/topology";
import type { GroupReading, ServerReading } from "./readings";

export function listShardGroups({ all }: Members): GroupReading[] {
  const primaries = all.filter(({ info }) => info.primaryId === null);
  // The Cluster lists a failed primary without a shard after its failover. When it returns, it joins its successor.
  const isReplacedBy = ({ address, info }: Member, { log }: Member): boolean =>
    info.primaryId === null && info.slots === 0 && log.failover?.from === address;
  const findFirstSlot = ({ info }: Member): number => info.ranges[0]?.[0] ?? Number.MAX_SAFE_INTEGER;
  return primaries
    .filter((member) => !primaries.some((other) => isReplacedBy(member, other)))
    .sort((a, b) => findFirstSlot(a) - findFirstSlot(b))
    .map((primary) => {
      const { info, log } = primary;
      const others = all.filter((member) => member.info.primaryId === info.id || isReplacedBy(member, primary));
      const slots = info.ranges.map(([first, last]) => (first === last ? first : `${first}–${last}`)).join(", ");
      return {
        primary: describeMember(primary),
        others: others.map(describeMember),
        offsets: log.offsets,
        onlineAt: log.onlineAt,
        failover: log.failover,
        shard: { slots, covers: (resource) => servesSlot(info, hashSlot(keyArgument(resource))) },
      };
    });
}

function describeMember({ address, info, log, outage }: Member): ServerReading {
  const listing = { hasFailed: info.hasFailed, downMs: 0, isNeverPromoted: info.isNeverPromoted };
  const read = outage === null ? log.info : null;
  return { address, listing, info: read, problem: read === null ? (outage ?? "INFO is refused") : null };
}
