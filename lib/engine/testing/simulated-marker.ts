// The marker of the guard mode `auto` on a simulated server, as in `lua/includes/auto-guard.lua`.

import { type Marker, nextSerial } from "@/lib/engine/core";

export const NEVER = Number.NEGATIVE_INFINITY;

const NO_LOSS = { restartedAt: NEVER, flushedAt: NEVER, evictedAt: NEVER, emptiedAt: NEVER, createdAt: NEVER };
const LOSS_TIMES = { started: "restartedAt", restarted: "restartedAt", missing: "flushedAt", evicted: "evictedAt" };

/** What `INFO` says about a simulated server. Times are on its own clock. */
export interface ServerInfo {
  readonly run: string;
  readonly startedAt: number;
  readonly evicted: number;
  readonly wasReplica?: boolean;
}

/** Its times are on the server's clock. */
export type StoredMarker = Marker & Pick<ServerInfo, "evicted">;

/** What a request says about the server. */
interface Claims {
  readonly serial: number;
  /** It has just started or was a replica, and the process has known no marker there. */
  readonly isYoung: boolean;
  /** When an earlier server that the process saw there ended; `NEVER` without one. */
  readonly replacedAt: number;
}

/** The marker of a server that has lost nothing, or was bootstrapped. */
export function cleanMarker({ run, evicted }: ServerInfo): StoredMarker {
  return { ...NO_LOSS, id: `node-${nextSerial()}`, cause: "ended", run, evicted, hasFences: true };
}

/** Compares the marker with the server, and records a loss. @returns the marker that is stored afterward */
export function checkMarker(
  store: { marker: StoredMarker | null; now(): number },
  info: ServerInfo,
  { serial, isYoung, replacedAt }: Claims,
): StoredMarker {
  const [stored, now, { run, evicted }] = [store.marker, store.now(), info];
  let marker = stored ?? { ...cleanMarker(info), createdAt: now };
  const lose = (cause: keyof typeof LOSS_TIMES): void => {
    const id = stored === null && evicted === 0 ? `vote-${serial}` : `node-${nextSerial()}`;
    const createdAt = cause === "restarted" ? NEVER : marker.createdAt;
    marker = { ...marker, [LOSS_TIMES[cause]]: now, id, cause, run, evicted, createdAt, hasFences: false };
  };
  if (stored === null && (isYoung || replacedAt > NEVER)) lose("started");
  else if (stored === null) lose(evicted > 0 ? "evicted" : "missing");
  else if (stored.run !== run) lose("restarted");
  else if (stored.evicted !== evicted) lose("evicted");
  if (replacedAt > NEVER && marker.createdAt > NEVER) {
    const emptiedAt = Math.min(replacedAt, marker.createdAt);
    marker = { ...marker, id: `node-${nextSerial()}`, cause: "emptied", emptiedAt, createdAt: NEVER };
  }
  store.marker = marker;
  return marker;
}

/** The marker on a clock that is `offsetMs` ahead. */
export function shiftTimes(marker: Marker, offsetMs: number): Marker {
  const names = Object.keys(NO_LOSS) as (keyof typeof NO_LOSS)[];
  return { ...marker, ...Object.fromEntries(names.map((name) => [name, marker[name] + offsetMs])) };
}
