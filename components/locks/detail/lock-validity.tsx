import type { ReactNode } from "react";
import {
  countOf,
  describeRenewing,
  findUnconfirmedValidity,
  isAssumedHeld,
  type LockDetail,
  nameServer,
  nameServers,
  noteFormerHolder,
} from "@/lib/contract";
import { driftMs } from "@/lib/engine/core";
import { formatDuration, type Timed } from "@/lib/web";
import { NodeText } from "../../nodes/node-text";
import { TimeLeft } from "../../ui/time-left";
import { isRaceWinner, marginSentence, silentNodes } from "../verdicts";
import { Tile } from "./tile";

/** The keys of one acquire may expire this far apart, since they are set one after the other. Milliseconds. */
const SPREAD_MS = 150;

type Props = { readonly lock: Timed<LockDetail> };

const ABOUT_VALIDITY = "Validity is the TTL on the nodes, less a margin for clock drift.";

/** How long the lock is held at least. A key that looks like data has only a TTL. */
export function ValidityTile({ lock }: Props): ReactNode {
  const { takenAt, nodes, votes, quorum, revoked, verdict } = lock;
  const note = findUnconfirmedValidity(lock);
  const ttlMs = lock.noExpiry ? null : Math.max(0, ...nodes.map(({ remainingMs }) => remainingMs ?? 0));
  const held = lock.looksLikeData ? ttlMs : note === null ? lock.heldForAtLeastMs : note.remainingMs;
  const isAvailable = freeForOthersMs(lock) === 0 && noteFormerHolder(lock) === null;
  const isOneKeyEnough = verdict === "held" && lock.margin === null;
  const needed = isAssumedHeld(lock)
    ? `; assumed to ${lock.owners ? "have one holder" : "need no quorum"}`
    : isOneKeyEnough
      ? ""
      : `, ${quorum} needed`;
  const withoutValidity = verdict === "possibly_held" ? "Unknown" : "None";
  const place = nodes.length === 1 ? `on ${nodes.map(nameServer)}` : `${votes} of ${nodes.length} nodes${needed}`;
  return (
    <Tile
      label={lock.looksLikeData ? "TTL" : revoked && note === null ? "Blocked for" : "Validity"}
      figure={
        held === 0 ? (
          withoutValidity
        ) : (
          <TimeLeft remainingMs={held} takenAt={takenAt} never={note === null ? "No TTL" : "Unlimited"} over="0s" />
        )
      }
      hint={
        lock.looksLikeData
          ? undefined
          : [deadZone(lock), lock.nextChance.text, held && !revoked && ABOUT_VALIDITY].filter(Boolean).join(" ")
      }
    >
      {note !== null ? (
        <span className="text-risk">{note.caption}</span>
      ) : verdict !== "free" ? (
        <span>{place}</span>
      ) : (
        isAvailable && "Available now"
      )}
      {verdict === "possibly_held" && !lock.looksLikeData && <span className="text-ink">Treat the lock as held</span>}
    </Tile>
  );
}

/** Where the validity alone would mislead: the lock may be granted twice, or stays blocked after its end. */
export function ValidityWarnings({ lock }: Props): ReactNode {
  const { verdict, heldForAtLeastMs: held, nextChance } = lock;
  const free = freeForOthersMs(lock);
  const hasNoSpare = lock.quorum > 1 && (lock.margin ?? 2) <= 1 && !isRaceWinner(lock);
  const hasEnd = Boolean(free) && describeRenewing(lock) === null;
  const mayOutlast = silentNodes(lock).length > 0 && deadZone(lock) !== null;
  // The tile and the nodes' rows already explain a lock in doubt.
  const isInDoubt = verdict === "possibly_held";
  const isExplained = !isInDoubt && held !== null && free !== 0 && (held === 0 || free === null || mayOutlast);
  if (lock.looksLikeData) return null;
  return (
    <>
      {verdict === "held" && nextChance.inMs === 0 && (
        <p className="font-semibold text-risk">
          Do not acquire: the lock is held, but the free nodes would grant it again.
        </p>
      )}
      {hasNoSpare && marginSentence(lock) && <p className="text-risk">{marginSentence(lock)}</p>}
      {(isExplained || (isInDoubt && hasEnd)) && (
        <p>
          {isExplained && <NodeText>{deadZone(lock) ?? nextChance.text}</NodeText>}{" "}
          {hasEnd && <TimeLeft before="Available in " remainingMs={free} takenAt={lock.takenAt} />}
          {hasEnd && (held !== 0 || isInDoubt) && !lock.revoked && " if not renewed"}
        </p>
      )}
    </>
  );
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
    return `${lock.holderValidityMs ? "Holder not confirmed" : "Holder unknown"}${silent.length === 0 ? "" : `: ${describeDown(silent)}`}.`;
  const free = freeForOthersMs(lock);
  const barred = lock.obstacles.filter((each, at) => each.canAcquire === false && lock.nodes[at]?.reading === "free");
  const because = [
    ...(silent.length > 0 ? [describeDown(silent)] : []),
    ...(barred.length > 0
      ? [
          `${nameServers(
            barred.map(({ node }) => node),
            lock.nodes,
          ).join(", ")} would refuse`,
        ]
      : []),
    ...(lock.noExpiry ? ["a key has no TTL"] : []),
    ...(verdict === "split" ? ["the tokens differ"] : []),
    ...(held > 0 && isUneven(lock) ? ["TTLs differ"] : []),
  ].join("; ");
  const reason = because === "" ? "" : `: ${because}`;
  if (free === null) return `Availability unknown${reason}.`;
  if (free - held <= driftMs(free) + SPREAD_MS) return null;
  if (held === 0) return `Not held, but blocked${reason}.`;
  const after = `for ${formatDuration(free - held)} after validity ends`;
  // After one of its keys has expired, a node that does not answer may still complete the majority.
  return silent.length > 0 ? `May stay blocked ${after}${reason}.` : `Blocked ${after}${reason}.`;
}

function describeDown(nodes: readonly string[]): string {
  return `${countOf(nodes.length, "node")} ${nodes.length === 1 ? "is" : "are"} down or cannot be read`;
}

function isUneven(lock: LockDetail): boolean {
  const ends = lock.nodes.flatMap(({ remainingMs }) => (remainingMs === null ? [] : [remainingMs]));
  return ends.length > 1 && Math.max(...ends) - Math.min(...ends) > SPREAD_MS;
}
