import clsx from "clsx";
import { ageOf, type ConnectionState, useCluster, useConnection, useTicking } from "@/lib/web";
import { badgeLook } from "../ui/badge";

const LOOKS: Readonly<Record<ConnectionState, { readonly word: string; readonly dot: string }>> = {
  connecting: { word: "connecting", dot: "bg-edge" },
  live: { word: "live", dot: "bg-ok" },
  reconnecting: { word: "reconnecting", dot: "bg-risk" },
  polling: { word: "polling", dot: "bg-risk" },
  offline: { word: "offline", dot: "bg-bad" },
  removed: { word: "removed", dot: "bg-bad" },
  resting: { word: "paused", dot: "bg-edge" },
};

/** A smaller lag is not shown. */
const BEHIND_MS = 2000;

export function ConnectionChip() {
  const { state, lastAnswerAt, staleBecause } = useConnection();
  const behindMs = useCluster().data?.reading.behindMs ?? 0;
  const isConnected = state === "live" || state === "polling";
  const isBehind = isConnected && staleBecause === null && behindMs >= BEHIND_MS;
  const { word, dot } = isBehind
    ? { word: `${Math.round(behindMs / 1000)}s behind`, dot: "bg-risk" }
    : LOOKS[staleBecause !== null && isConnected ? "offline" : state];
  return (
    <span
      className={badgeLook("plain", "min-h-7 bg-panel px-1 text-[12.5px] sm:px-2.5")}
      data-connection={state}
      title={
        isBehind
          ? "The console is still reading changes from the nodes. A lock's own page and actions read the nodes directly."
          : state === "polling"
            ? "The event stream is blocked or other windows use it, so the page polls for updates"
            : undefined
      }
    >
      <span aria-hidden className={clsx("size-2 rounded-full", dot)} />
      <span className="text-ink">{word}</span>
      {lastAnswerAt !== null && !isBehind && (state !== "connecting" || staleBecause !== null) && (
        <Age since={lastAnswerAt} isStale={staleBecause !== null} />
      )}
    </span>
  );
}

function Age({ since, isStale }: { readonly since: number; readonly isStale: boolean }) {
  // `useTicking` stops while the data is stale, so the age would be wrong.
  // Whole seconds: tenths would make every open page paint ten times a second.
  const seconds = useTicking((now) => Math.floor(ageOf({ takenAt: since }, now) / 1000));
  if (isStale) return <span className="text-bad">· stale</span>;
  return (
    <span role="timer" aria-live="off" className="min-w-[3.1em] text-mute sm:min-w-[4.6em]">
      · {seconds}s<span className="max-sm:sr-only"> ago</span>
    </span>
  );
}
