import type { ServerEvent, ServerGroup } from "@/lib/contract";
import { type GroupReading, isRelated, type Master, type ServerReading } from "@/lib/masters";
import { readTopology } from "../../observe/topology";
import { assessServers, type Moment } from "./assess-servers";

/** A primary and its replicas, as they were read and assessed. */
export interface AssessedGroup {
  readonly master: Master;
  readonly reading: GroupReading;
  readonly group: ServerGroup;
}

type ReadGroup = Omit<AssessedGroup, "group">;

/** Assesses the servers behind all nodes from their latest readings, and remembers since when each finding has lasted. */
export class NodeServers {
  /** The stored failovers from before this process, newest first. */
  pastFailovers: readonly ServerEvent[] = [];
  readonly #masters: readonly Master[];
  readonly #readMoment: () => Moment;
  #assessed: readonly AssessedGroup[] = [];

  constructor(masters: readonly Master[], readMoment: () => Moment) {
    this.#masters = masters;
    this.#readMoment = readMoment;
  }

  /** It needs no I/O. */
  assess(): readonly AssessedGroup[] {
    const moment = this.#readMoment();
    const own = this.#masters.flatMap(
      (master) => master.replication?.list().map((reading) => ({ master, reading })) ?? [],
    );
    this.#assessed = joinConfigured(own).map(({ master, reading }) => {
      const before = this.#assessed.find(
        (each) => each.master === master && each.reading.primary.address === reading.primary.address,
      );
      const group = assessServers(reading, moment, before?.group);
      if (group.hasFormerId) group.failover ??= this.#findRecorded(master.id, reading);
      return { master, reading, group };
    });
    return this.#assessed;
  }

  /** See `Replication.refresh`. */
  async refresh(needsErrors = false, isUrgent = false): Promise<void> {
    await Promise.all(this.#masters.map((master) => master.replication?.refresh(needsErrors, isUrgent)));
  }

  /** Since when a node has had two primaries as of the last assessment, in Unix milliseconds; undefined if it has not. */
  findTwoPrimaries(node: string): number | undefined {
    const findings = this.#assessed.flatMap(({ master, group }) => (master.id === node ? group.findings : []));
    return findings.find(({ kind }) => kind === "two_primaries")?.since;
  }

  /** The last stored failover to this primary. An event has no addresses if the node's own address hides them. */
  #findRecorded(node: string, { primary, shard }: GroupReading): ServerGroup["failover"] {
    for (const { nodes, at, primaries } of this.pastFailovers) {
      const change = primaries?.find(({ to }) => to === primary.address);
      if (nodes.includes(node) && (change || !(primaries || shard)))
        return { at, from: change?.from, isRecorded: true };
    }
  }
}

/** If the configured nodes are one primary and its replicas, makes them one group, under the primary's node. */
function joinConfigured(groups: readonly ReadGroup[]): readonly ReadGroup[] {
  if (groups.length < 2 || groups.some(({ reading }) => reading.shard ?? reading.sentinels)) return groups;
  const infos = groups.flatMap(({ reading }) => reading.primary.info ?? []);
  // Independent masters can share a replication ID too, if they began as copies of one.
  if (groups.length > 2 && infos.length > 1 && infos.every(({ role }) => role === "primary")) return groups;
  const primaries = groups.filter(({ reading }) => reading.primary.info?.role === "primary");
  const first = primaries.find(({ reading }) => reading.primary.info?.formerReplicationId) ?? primaries[0];
  const { info, address } = first?.reading.primary ?? {};
  if (first === undefined || !info || address === undefined) return groups;
  const { originals } = readTopology(groups.map(({ master }) => master));
  const rest = groups.filter((each) => each !== first);
  const belongs = ({ master, reading: { primary } }: ReadGroup): boolean =>
    master.database === first.master.database &&
    (primary.info === null ? originals.has(master.id) : isRelated(primary.info, info, address));
  if (!rest.every(belongs)) return groups;
  const others = rest.filter(({ reading }) => reading.primary.info?.runId !== info.runId).map(describeConfigured);
  return [{ master: first.master, reading: { ...first.reading, others } }];
}

function describeConfigured({ master, reading }: ReadGroup): ServerReading {
  const rising = master.listRising?.().find(({ counter }) => counter === "errorstat_READONLY");
  return { ...reading.primary, refusedWrites: rising && { count: rising.count, withinMs: rising.withinMs } };
}
