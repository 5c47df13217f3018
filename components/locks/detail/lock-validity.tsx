import type { ReactNode } from "react";
import { type LockDetail, noteFormerHolder, noteUnextendable } from "@/lib/contract";
import { driftMs } from "@/lib/engine/core";
import { formatDuration, type Timed } from "@/lib/web";
import { TextWithDurations, TimeLeft } from "../../ui/time-left";
import { ValidityBar } from "../validity-bar";
import { ValiditySentence } from "../validity-note";
import { getLockLook, silentNodes } from "../verdicts";

/** The keys of one acquire may expire this far apart, since they are set one after the other. Milliseconds. */
const SPREAD_MS = 150;

/** How long the lock is held at least, when others can acquire it, and the reason for a gap between the two. */
export function LockValidity({ lock }: { readonly lock: Timed<LockDetail> }) {
  const { takenAt, heldForAtLeastMs } = lock;
  const note = noteUnextendable(lock) ?? (heldForAtLeastMs === 0 ? noteFormerHolder(lock) : null);
  const held = note === null ? heldForAtLeastMs : note.remainingMs;
  const free = freeForOthersMs(lock);
  const fullMs = Math.max(lock.fullMs ?? 0, held ?? 0, free ?? 0, 1);
  const dead = deadZone(lock);
  const mayBeRenewed =
    free !== null && free > 0 && !lock.revoked && (heldForAtLeastMs !== 0 || lock.verdict === "possibly_held");
  const hasMargin = lock.nodes.length > 1 && lock.quorum > 1 && (lock.verdict === "held" || lock.verdict === "at_risk");
  const endsTogether = held === null ? free === null : held > 0 && free !== null && free > 0 && isSameTime(held, free);
  return (
    <div className="grid gap-1.5">
      {(lock.verdict !== "free" || note !== null) && (
        <Clock
          label={lock.revoked ? "Blocked for" : "Validity left"}
          value={
            <TimeLeft
              remainingMs={held}
              takenAt={takenAt}
              never={lock.revoked ? "no limit" : "no TTL"}
              over={held === 0 ? noTimeWord(lock) : "ended"}
            />
          }
        >
          <ValidityBar
            remainingMs={held}
            takenAt={takenAt}
            fullMs={fullMs}
            fill={getLockLook(lock).bar}
            hasDrift={held !== 0}
          />
        </Clock>
      )}
      {!endsTogether && (
        <Clock
          label={free === 0 || (free === null && lock.noExpiry) ? "Available" : "Available in"}
          note={mayBeRenewed ? "if not renewed" : undefined}
          value={
            free === 0 ? (
              note === null ? (
                "now"
              ) : (
                "not safely"
              )
            ) : (
              <TimeLeft remainingMs={free} takenAt={takenAt} never={neverWord(lock)} over="now" />
            )
          }
        >
          <ValidityBar remainingMs={free} takenAt={takenAt} fullMs={fullMs} fill="bg-edge" />
        </Clock>
      )}
      {lock.verdict === "held" && lock.nextChance.inMs === 0 && (
        <p className="font-semibold text-risk">
          Do not acquire: the lock is held, but the free nodes would grant it again.
        </p>
      )}
      {dead !== null && (
        <p className="text-[13px]">
          <TextWithDurations>{dead}</TextWithDurations>
        </p>
      )}
      <p className="text-[13px] text-mute">
        {hasMargin && lock.margin !== null && (
          <>
            Safety margin: <b className={lock.margin <= 1 ? "text-risk" : "text-ink"}>{lock.margin}</b>.{" "}
            {lock.margin > 0 &&
              `If ${lock.margin === 1 ? "1 node loses" : `${lock.margin} nodes lose`} the key, a second client could acquire the lock. `}
          </>
        )}
        {(held === 0 || (note !== null && free !== 0) || (held !== null && free === null)) && (
          <TextWithDurations>{lock.nextChance.text}</TextWithDurations>
        )}
      </p>
    </div>
  );
}

/** The validity of a hold whose quorum does not respond. Renders nothing for other locks. */
export function UnextendableWarning({ lock }: { readonly lock: Timed<LockDetail> }): ReactNode {
  const note = noteUnextendable(lock);
  return (
    note && (
      <p className="font-semibold text-risk">
        <ValiditySentence note={note} takenAt={lock.takenAt} />
      </p>
    )
  );
}

type ClockProps = {
  readonly label: string;
  readonly note?: string | undefined;
  readonly value: ReactNode;
  readonly children: ReactNode;
};

function Clock({ label, note, value, children }: ClockProps): ReactNode {
  return (
    <div className="grid max-w-xl grid-cols-[5.5rem_1fr_4.5rem] items-center gap-x-3">
      <span>{label}</span>
      {children}
      <b className="tabular-nums">{value}</b>
      {note !== undefined && <span className="col-span-full text-[13px] text-mute"> {note}</span>}
    </div>
  );
}

function isSameTime(heldMs: number, freeMs: number): boolean {
  return Math.abs(freeMs - heldMs) <= driftMs(freeMs) + SPREAD_MS;
}

function noTimeWord({ verdict }: LockDetail): string {
  return verdict === "possibly_held" ? "unknown" : "not held";
}

function neverWord({ noExpiry }: LockDetail): string {
  return noExpiry ? "never" : "unknown";
}

/** Time until its keys have expired and enough nodes would grant the lock; null if unknown. */
function freeForOthersMs({ freeFromMs, nextChance }: LockDetail): number | null {
  return freeFromMs === null || nextChance.inMs === null ? null : Math.max(freeFromMs, nextChance.inMs);
}

/** Explains the gap between both times. @returns null if there is none */
function deadZone(lock: LockDetail): string | null {
  const { verdict, heldForAtLeastMs: held } = lock;
  if (held === null || verdict === "free") return null;
  const silent = silentNodes(lock);
  if (verdict === "possibly_held")
    return `${lock.holderValidityMs ? "Holder not confirmed" : "Holder unknown"}${silent.length === 0 ? "" : `: no response from ${silent.join(", ")}`}. Treat the lock as held.`;
  const free = freeForOthersMs(lock);
  const barred = lock.obstacles.filter(({ canAcquire }, index) => {
    return canAcquire === false && lock.nodes[index]?.reading === "free";
  });
  const because = [
    ...(silent.length > 0 ? [`no response from ${silent.join(", ")}`] : []),
    ...(barred.length > 0 ? [`${barred.map(({ node }) => node).join(", ")} would refuse`] : []),
    ...(lock.noExpiry ? ["a key has no TTL"] : []),
    ...(isUneven(lock) ? ["TTLs differ"] : []),
  ].join("; ");
  const reason = because === "" ? "" : `: ${because}`;
  if (free === null) return `Availability unknown${reason}.`;
  if (free < held || isSameTime(held, free)) return null;
  if (held === 0) return `Not held, but blocked${reason}.`;
  const after = `for ${formatDuration(free - held)} after validity ends`;
  // After one of its keys has expired, a node that does not answer may still complete the majority.
  return silent.length > 0 ? `May still be held ${after}${reason}.` : `Blocked ${after}${reason}.`;
}

function isUneven(lock: LockDetail): boolean {
  const ends = lock.nodes.flatMap(({ remainingMs }) => (remainingMs === null ? [] : [remainingMs]));
  return ends.length > 1 && Math.max(...ends) - Math.min(...ends) > SPREAD_MS;
}
