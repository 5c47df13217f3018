import { describeLoss, type Marker, quarantineFor } from "@/lib/engine/core";
import type { RecentLoss } from "../master";

/** A marker, and the beginning of its text, which changes with every write. */
export interface VersionedMarker extends Marker {
  readonly version: string;
  /** Its last eight characters; empty if no client could read it. */
  readonly runId: string;
}

/** See `lua/includes/auto-marker.lua`. */
const MARKER = /^((\w+)\|\d+\|)([a-z]+)\|(\d+)\|(\d+)\|(\d+)\|(\d+)\|(\w*)\|\w*\|\w*\|([01])\|([\w,]*)/;

/**
 * @param offsetMs the server's clock minus the local monotonic one
 * @returns undefined if the text is no marker
 */
export function parseMarker(text: string, offsetMs: number): VersionedMarker | undefined {
  const match = MARKER.exec(text);
  if (match === null) return undefined;
  const [, version = "", id = "", cause = "", lostAt, restartedAt, emptiedAt, ttl, runId = "", fences, admitted] =
    match;
  const local = (time?: string): number => (time === "0" ? Number.NEGATIVE_INFINITY : Number(time) - offsetMs);
  const [membership, ...ids] = admitted?.split(",") ?? [];
  return {
    version,
    id,
    cause,
    lostAt: local(lostAt),
    restartedAt: local(restartedAt),
    emptiedAt: local(emptiedAt),
    longestTtlMs: Number(ttl),
    runId,
    hasFences: fences === "1",
    admission: ids.length === 0 ? null : { membership: Number(membership), ids },
  };
}

/** The loss in this marker while its quarantine lasts. A first use is none. @param now monotonic */
export function findRecentLoss(marker: Marker | undefined, now: number): RecentLoss | null {
  if (marker === undefined || marker.admission !== null) return null;
  const { cause, lostAt, emptiedAt, longestTtlMs } = marker;
  const quarantinedForMs = Math.ceil(lostAt + quarantineFor(longestTtlMs) - now);
  if (quarantinedForMs <= 0) return null;
  const isEmptied = emptiedAt + quarantineFor(longestTtlMs) > now;
  return {
    cause,
    reason: describeLoss(cause),
    agoMs: Math.max(0, Math.round(now - lostAt)),
    quarantinedForMs,
    isEmptied,
  };
}
