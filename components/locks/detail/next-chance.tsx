import type { LockDetail } from "@/lib/api/contract";
import type { Timed } from "@/lib/web";
import { TimeLeft } from "../../ui/time-left";

export function NextChance({ lock }: { readonly lock: Timed<LockDetail> }) {
  const { inMs, text } = lock.nextChance;
  // A client that locks on one server: a majority of the nodes is free and would grant the lock a second time.
  const isHeld = lock.verdict === "held";
  return (
    <p className="mb-3">
      <b>
        {inMs === null && "It cannot be acquired until something changes."}
        {inMs === 0 &&
          (isHeld
            ? "It is held. Do not acquire it: the nodes would grant it all the same."
            : "It can be acquired now.")}
        {inMs !== null && inMs > 0 && (
          <>
            It can be acquired in <TimeLeft remainingMs={inMs} takenAt={lock.takenAt} over="a moment" /> at the
            earliest.
          </>
        )}
      </b>{" "}
      <span className="text-mute">{text}</span>
    </p>
  );
}
