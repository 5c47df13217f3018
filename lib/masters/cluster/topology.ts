import { Command } from "ioredis";
import type { Argument, Send } from "@/lib/engine/redis/node-api";

export const SLOTS = 16_384;

/** One line of CLUSTER NODES. */
export interface MemberInfo {
  readonly host: string;
  readonly port: number;
  readonly id: string;
  readonly address: string;
  /** Null for a primary. */
  readonly primaryId: string | null;
  /** Whether the cluster's own failure detection has flagged it `fail`. */
  readonly hasFailed: boolean;
  /** It is a replica with `cluster-replica-no-failover`. */
  readonly isNeverPromoted: boolean;
  /** Its configuration epoch. A failover gives the new primary a higher one. */
  readonly epoch: number;
  readonly ranges: readonly (readonly [first: number, last: number])[];
  /** The number of hash slots in `ranges`. */
  readonly slots: number;
}

export type Topology = readonly MemberInfo[];

export function hashSlot(key: Argument): number {
  return new Command("get", [key]).getSlot() ?? 0;
}

export function servesSlot({ ranges }: MemberInfo, slot: number): boolean {
  return ranges.some(([first, last]) => first <= slot && slot <= last);
}

export function countSlots(topology: Topology): number {
  return topology.reduce((sum, { slots }) => sum + slots, 0);
}

/** Sorts the most current view first. A member that was cut off or removed has an outdated one. */
export function compareTopologies(one: Topology, other: Topology): number {
  const findEpoch = (topology: Topology): number =>
    Math.max(0, ...topology.map(({ epoch, slots }) => (slots > 0 ? epoch : 0)));
  return findEpoch(other) - findEpoch(one) || countSlots(other) - countSlots(one);
}

/**
 * Reads one member's view of the cluster. CLUSTER SLOTS has the endpoints that clients are meant to use, but lacks a new primary, which holds
 * keys before it owns its first slot.
 *
 * @param askedHost stands in for members that announce no address
 * @returns the members, or why they are unknown
 */
export async function readTopology(send: Send, askedHost: string): Promise<Topology | string> {
  const [nodes, slots] = await Promise.all([send("CLUSTER", "NODES"), send("CLUSTER", "SLOTS")]);
  if (nodes.kind !== "answer") return describeFailure(nodes.reason);
  if (slots.kind !== "answer") return describeFailure(slots.reason);
  const servers = [slots.value].flat(2).filter(Array.isArray);
  const endpoints = new Map(
    servers.map(([host, port, id]) => [String(id), { host: String(host ?? ""), port: Number(port) }]),
  );
  const members = String(nodes.value)
    .split("\n")
    .flatMap((line): MemberInfo[] => {
      const [id = "", location = "", flagList = "", primaryId = "-", , , epoch, , ...served] = line.trim().split(" ");
      const [, ip = "", listedPort] = /^([^@,]*):(\d+)/.exec(location) ?? [];
      const flags = flagList.split(",");
      const { host: announced, port } = endpoints.get(id) ?? { host: ip, port: Number(listedPort) };
      if (!(port > 0) || flags.includes("handshake")) return [];
      const host = (announced === "?" ? ip : announced) || askedHost;
      const ranges = served.flatMap((range) => {
        const [, first, last = first] = /^(\d+)(?:-(\d+))?$/.exec(range) ?? [];
        return first === undefined ? [] : [[Number(first), Number(last)] as const];
      });
      return [
        {
          id,
          host,
          port,
          address: host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`,
          primaryId: flags.includes("master") ? null : primaryId,
          hasFailed: flags.includes("fail"),
          isNeverPromoted: flags.includes("nofailover"),
          epoch: Number(epoch),
          ranges,
          slots: ranges.reduce((sum, [first, last]) => sum + last - first + 1, 0),
        },
      ];
    });
  return members.length === 0
    ? "CLUSTER NODES lists no members"
    : members.sort((one, other) => (one.id < other.id ? -1 : 1));
}

function describeFailure(reason: string): string {
  return reason.includes("NOPERM") ? `${reason}. Grant +cluster|nodes +cluster|slots +asking` : reason;
}
