import { useEffect, useRef, useState } from "react";
import type { LabRun } from "@/lib/contract";
import { isRunOn, type LabSeen } from "@/lib/web";
import { useReducedMotion } from "../../ui/use-media";
import { advanced, type Playhead, type Reach, shownMs } from "./playhead";

/** Time between two renders, milliseconds. */
const TICK_MS = 100;

export type Playback = ReturnType<typeof usePlayhead>;

/**
 * Moves through the record of one run. Must be mounted again for another run.
 *
 * @param rests must be the same array until the record grows
 */
export function usePlayhead(
  run: LabRun,
  heardAtMs: LabSeen["heardAtMs"],
  { gateMs, rests }: Pick<Reach, "gateMs" | "rests">,
) {
  const isOn = isRunOn(run);
  const [head, setHead] = useState<Playhead>({
    ...{ mode: isOn ? "following" : "paused", atMs: run.tookMs, speed: 1 },
    ...{ readMs: run.tookMs, restMs: 0 },
  });
  // A ref, so that no time is lost when the record grows between two ticks.
  const tickedMs = useRef<number | null>(null);
  const [edgeMs, setEdgeMs] = useState(run.tookMs);
  const isStepwise = useReducedMotion();
  const isMoving = head.mode !== "paused" || isOn;
  useEffect(() => {
    const tick = () => {
      const now = performance.now();
      const elapsedMs = now - (tickedMs.current ?? now);
      tickedMs.current = isMoving ? now : null;
      const reach = { isOn, gateMs, rests, edgeMs: isOn ? run.tookMs + now - heardAtMs : run.tookMs };
      setEdgeMs(reach.edgeMs);
      setHead((before) => advanced(before, elapsedMs, reach));
    };
    tick();
    if (!isMoving) return;
    const timer = setInterval(tick, TICK_MS);
    return () => clearInterval(timer);
  }, [run.tookMs, heardAtMs, isOn, isMoving, gateMs, rests]);
  const reach = { gateMs, edgeMs: isOn ? Math.max(edgeMs, run.tookMs) : run.tookMs };
  const atMs = shownMs(head, reach);
  const isStepping = isStepwise && head.mode !== "paused" && (isOn || atMs < reach.edgeMs);
  return {
    head,
    setHead,
    /** The time that is shown. */
    atMs: isStepping ? stepOf(run, atMs) : atMs,
    /** End of the record. */
    edgeMs: reach.edgeMs,
    /** The replay waits for an answer. */
    isAtGate: atMs >= gateMs,
  };
}

/** Time of the last event, for users who want less motion. */
function stepOf({ events }: LabRun, atMs: number): number {
  return events.findLast((event) => event.atMs <= atMs)?.atMs ?? 0;
}
