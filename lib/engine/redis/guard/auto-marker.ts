import type { Marker } from "@/lib/engine/core";

/** A marker, with the fields that only scripts need. */
export interface VersionedMarker extends Marker {
  /** The beginning of its text, which changes with every write. */
  readonly version: string;
  /** Its last eight characters; empty if no client could read it. */
  readonly runId: string;
  /** `restartedAt` on the node's clock, which is the same in every reply. */
  readonly restartStamp: number;
}

/** See `lua/includes/auto-marker.lua`. */
const MARKER = /^((\w+)\|\d+\|)([a-z]+)\|(\d+)\|(\d+)\|(\d+)\|(\d+)\|(\d+)\|(\w*)\|\w*\|(\w*)\|([01])/;

/**
 * @param offsetMs the server's clock minus the local monotonic one
 * @returns undefined if the text is no marker
 */
export function parseMarker(text: string, offsetMs: number): VersionedMarker | undefined {
  const match = MARKER.exec(text);
  if (match === null) return undefined;
  const [, version = "", id = "", cause = "", restartedAt, flushedAt, evictedAt, emptiedAt, createdAt] = match;
  const [runId = "", formerId, fences] = match.slice(-3);
  const local = (time?: string): number => (time === "0" ? Number.NEGATIVE_INFINITY : Number(time) - offsetMs);
  return {
    version,
    id,
    cause,
    run: `${runId}|${formerId}`,
    restartedAt: local(restartedAt),
    flushedAt: local(flushedAt),
    evictedAt: local(evictedAt),
    emptiedAt: local(emptiedAt),
    createdAt: local(createdAt),
    runId,
    restartStamp: Number(restartedAt),
    hasFences: fences === "1",
  };
}
