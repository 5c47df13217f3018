import { describeRenewing, type LockDetail, noteFormerHolder, noteUnextendable } from "@/lib/contract";
import { driftMs } from "@/lib/engine/core";
import { formatDuration, type Timed } from "@/lib/web";
import { TextWithDurations, TimeLeft } from "../../ui/time-left";
import { arithmeticOf, marginSentence, silentNodes } from "../verdicts";

/** The keys of one acquire may expire this far apart, since they are set one after the other. Milliseconds. */
const SPREAD_MS = 150;

/** How long the lock is held at least, when others can acquire it, and the reason for a gap between the two. */
export function LockValidity({ lock }: { readonly lock: Timed<LockDetail> }) {
  const { takenAt, heldForAtLeastMs } = lock;
  const note = noteUnextendable(lock);
  const held = note === null ? heldForAtLeastMs : note.remainingMs;
  const free = freeForOthersMs(lock);
  const isRenewing = describeRenewing(lock) !== null;
  const dead = deadZone(lock);
  const mayBeRenewed =
    free !== null && free > 0 && !lock.revoked && (heldForAtLeastMs !== 0 || lock.verdict === "possibly_held");
  const hasMargin = lock.nodes.length > 1 && lock.quorum > 1 && (lock.verdict === "held" || lock.verdict === "at_risk");
  const isSafeToAcquire = held === 0 && note === null && noteFormerHolder(lock) === null;
  const endsTogether = held === null ? free === null : held > 0 && free !== null && free > 0 && isSameTime(held, free);
  return (
    <section aria-label="Validity" className="grid gap-1">
      <div className="flex flex-wrap items-baseline gap-x-5">
        <h2 className="font-semibold text-[18px] tabular-nums">
          <TimeLeft
            before={held === 0 ? "" : lock.revoked ? "Blocked for " : "Valid for "}
            remainingMs={held}
            takenAt={takenAt}
            never={lock.revoked ? "Blocked without a limit" : "No TTL"}
            over={held === 0 ? noTimeWord(lock) : "0s"}
          />
          {note !== null && <span className="text-risk">{note.after}</span>}
        </h2>
        {!isRenewing && !endsTogether && (free !== 0 || isSafeToAcquire) && (
          <p className="font-semibold tabular-nums">
            {free === 0 ? (
              "Available now"
            ) : (
              <TimeLeft before="Available in " remainingMs={free} takenAt={takenAt} never={neverWord(lock)} />
            )}
            {mayBeRenewed && <span className="font-normal text-mute"> if not renewed</span>}
          </p>
        )}
        {lock.nodes.length > 1 && (
          <p className="ml-auto text-[13px] text-mute">{arithmeticOf(lock, lock.quorum === 1)}</p>
        )}
      </div>
      {held !== null && held > 0 && !lock.revoked && (
        <p className="text-[13px] text-mute">Validity is the TTL on the nodes, less a margin for clock drift.</p>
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
      {hasMargin && (lock.margin ?? 0) <= 1 && (
        <p className="text-[13px] text-risk first-letter:uppercase">{marginSentence(lock)}</p>
      )}
      <p className="text-[13px] text-mute empty:hidden">
        {free !== 0 && (held === 0 || note !== null || (held !== null && free === null)) && (
          <TextWithDurations>{lock.nextChance.text}</TextWithDurations>
        )}
      </p>
    </section>
  );
}

function isSameTime(heldMs: number, freeMs: number): boolean {
  return Math.abs(freeMs - heldMs) <= driftMs(freeMs) + SPREAD_MS;
}

function noTimeWord({ verdict, status }: LockDetail): string {
  if (status === "free") return "Free";
  return verdict === "possibly_held" ? "Validity unknown" : "Not held";
}

function neverWord({ noExpiry }: LockDetail): string {
  return noExpiry ? "Never available by itself" : "Availability unknown";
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
    return `${lock.holderValidityMs ? "Holder not confirmed" : "Holder unknown"}${silent.length === 0 ? "" : `: ${describeDown(silent)}`}. Treat the lock as held.`;
  const free = freeForOthersMs(lock);
  const barred = lock.obstacles.filter(({ canAcquire }, index) => {
    return canAcquire === false && lock.nodes[index]?.reading === "free";
  });
  const because = [
    ...(silent.length > 0 ? [describeDown(silent)] : []),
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

function describeDown(nodes: readonly string[]): string {
  return `${nodes.join(", ")} ${nodes.length === 1 ? "is" : "are"} down or cannot be read`;
}

function isUneven(lock: LockDetail): boolean {
  const ends = lock.nodes.flatMap(({ remainingMs }) => (remainingMs === null ? [] : [remainingMs]));
  return ends.length > 1 && Math.max(...ends) - Math.min(...ends) > SPREAD_MS;
}
