import { Pause, Play, SkipBack, SkipForward, StepBack, StepForward } from "lucide-react";
import type { LabRun } from "@/lib/contract";
import { Button } from "../../ui/button";
import { Options } from "../../ui/field";
import { seconds } from "../lab-words";
import { movedTo, type Playhead } from "./playhead";
import { firstOf, stopsOf } from "./run-at";
import type { Playback } from "./use-playhead";

const SPEEDS = [0.25, 0.5, 1, 2, 4] as const;
/** A replay begins this long before the first event, milliseconds. */
const LEAD_MS = 300;

type Props = { readonly run: LabRun; readonly playback: Playback };

/** Controls for the replay of the record. They do not affect the run. */
export function PlaybackBar({ run, playback }: Props) {
  const { head, atMs, edgeMs, setHead } = playback;
  const isEnd = atMs >= edgeMs;
  const move = (toMs: number, mode: Playhead["mode"] = "paused") => setHead(movedTo(head, toMs, mode));
  // Skips the time in which processes start.
  const play = () => move(isEnd && head.mode === "paused" ? Math.max(0, firstOf(run) - LEAD_MS) : atMs, "playing");
  return (
    <section aria-label="Replay" className="flex flex-wrap items-center gap-2">
      <Button size="small" aria-label="Go to start" onClick={() => move(0)}>
        <SkipBack aria-hidden className="size-4" />
      </Button>
      <Button size="small" aria-label="Step back" onClick={() => step(run, playback, -1)}>
        <StepBack aria-hidden className="size-4" />
      </Button>
      {head.mode === "paused" ? (
        <Button size="small" onClick={play}>
          <Play aria-hidden className="size-4" />
          {isEnd ? "Replay" : "Play"}
        </Button>
      ) : (
        <Button size="small" onClick={() => move(atMs)}>
          <Pause aria-hidden className="size-4" />
          Pause
        </Button>
      )}
      <Button size="small" aria-label="Step forward" onClick={() => step(run, playback, 1)}>
        <StepForward aria-hidden className="size-4" />
      </Button>
      <Button size="small" aria-label="Go to end" onClick={() => move(edgeMs, "following")}>
        <SkipForward aria-hidden className="size-4" />
      </Button>
      <input
        type="range"
        aria-label="Playback position"
        aria-valuetext={seconds(atMs)}
        min={0}
        max={Math.ceil(edgeMs)}
        step="any"
        value={atMs}
        onChange={(event) => move(Number(event.target.value))}
        className="min-w-32 flex-1 accent-accent max-sm:order-first max-sm:basis-full"
      />
      <code className="min-w-32 whitespace-nowrap text-right">
        {seconds(atMs)} / {seconds(edgeMs)}
      </code>
      <select
        aria-label="Speed"
        value={head.speed}
        onChange={(event) => setHead({ ...head, speed: Number(event.target.value) })}
        className="min-h-7"
      >
        <Options of={SPEEDS.map((speed) => [speed, `${speed} ×`])} />
      </select>
    </section>
  );
}

/** Moves to the next or previous stop, or to the end or the beginning, and pauses. */
function step(run: LabRun, { head, atMs, edgeMs, setHead }: Playback, direction: 1 | -1): void {
  const stops = stopsOf(run);
  const next = stops.find((stop) => stop > atMs) ?? edgeMs;
  const previous = stops.findLast((stop) => stop < atMs) ?? 0;
  setHead(movedTo(head, direction === 1 ? next : previous, "paused"));
}
