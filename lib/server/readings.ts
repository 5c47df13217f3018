import { getHeapStatistics } from "node:v8";
import { type IsRetired, isExpectedOverlap, isPossibleOverlap } from "@/lib/contract";
import type { Clocks } from "@/lib/engine/core";
import { IncidentLog, Inventory, type Scheduler } from "@/lib/locks";
import type { ClusterRuntime } from "./cluster";
import { type ClusterConfig, type Config, readNodeFlags } from "./env";
import { log } from "./telemetry/log";

type InventoryParts = Pick<ClusterRuntime, "masters" | "embedded" | "holdings" | "incidents" | "layouts" | "rules"> & {
  readonly scheduler: Scheduler;
  readonly isCliCommand: boolean;
  readonly identifiesHolders: () => boolean;
  readonly isRetired: IsRetired;
};

/** Heap that a busy console keeps without any lock. */
const BASE_MB = 160;
/** V8's heap limit includes up to this much for new objects, depending on the machine's memory. */
const YOUNG_MB_MAX = 96;
/** The part of the remaining heap that the locks of all clusters may take. Requests and garbage need the rest. */
const LOCKS_SHARE = 0.6;
const LOCKS_MB_MIN = 8;

/** The heap that the locks of all clusters may take. @param flags of Node.js, of which the last one counts */
export function computeLocksBytes(flags: string, heapLimitBytes: number): number {
  const given = [...flags.matchAll(/--max[-_]old[-_]space[-_]size=(\d+)/g)].at(-1)?.[1];
  const oldSpaceMb = Number(given) || heapLimitBytes / 2 ** 20 - YOUNG_MB_MAX;
  return Math.max(LOCKS_MB_MIN, LOCKS_SHARE * (oldSpaceMb - BASE_MB)) * 2 ** 20;
}

/** The list of locks on the masters. */
export function inventoryOf(config: ClusterConfig, clocks: Clocks, parts: InventoryParts): Inventory {
  return new Inventory({
    memoryBytes: computeLocksBytes(readNodeFlags(), getHeapStatistics().heap_size_limit) / config.clusterCount,
    masters: parts.masters,
    ...clocks,
    scheduler: parts.scheduler,
    patterns: patternsRead(config),
    isShared: parts.embedded === null,
    layouts: parts.layouts,
    // On shared servers an ordinary key is not a lock, unless the operator named its pattern.
    listsEverything: parts.embedded !== null || config.keyPatterns !== null,
    ownedByConsole: (resource) => parts.holdings.ownedByConsole(resource),
    ownerOf(fingerprint) {
      return parts.holdings.isOwn(fingerprint) ? "this console" : null;
    },
    maxTtlMs: config.refusesLongerTtl ? config.maxTtlMs : null,
    incidents: parts.incidents,
    onFailure: (message, error) => log("error", message, {}, error),
    notifiesHolders: !config.readOnly && !parts.isCliCommand,
    identifiesHolders: parts.identifiesHolders,
    idleCheckMs: config.idleCheckMs,
    isCliCommand: parts.isCliCommand,
    rules: parts.rules,
    isRetired: parts.isRetired,
  });
}

/** Lists second holders, and logs them. */
export function incidentsOf(clocks: Clocks): IncidentLog {
  const incidents = new IncidentLog(clocks);
  incidents.onIncident((incident) => {
    const fields = { resource: incident.lock.resource, cause: incident.cause.text, overlapMs: incident.overlapMs };
    if (isExpectedOverlap(incident)) log("info", "Possible overlap after an operator removed a lock.", fields);
    else if (isPossibleOverlap(incident)) log("warn", "Two tokens may have held a lock at the same time.", fields);
    else log("warn", "Two tokens held a lock at the same time.", fields);
  });
  return incidents;
}

export function patternsRead({ keyPatterns, layouts }: Config): readonly string[] {
  // Keys of declared layouts are always read.
  return keyPatterns === null ? ["*"] : [...new Set([...keyPatterns, ...layouts.map(({ pattern }) => pattern)])];
}
