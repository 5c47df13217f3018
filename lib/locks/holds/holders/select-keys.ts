// Decides which keys a trace (MONITOR) follows. Commands on any other key are dropped at once. A *use* is what one
// command or script did to one key, as a list of *effects*: `create` writes only if the key is absent, `write` writes
// in any case, `join` adds a holder to a hash or set, `probe` tests whether the key exists, and `compare` reads its
// holder.

import { VALUE_BYTES_MAX } from "@/lib/masters";
import { hasLockWord, isNameTooLong, type Layouts, looksLikeLock, NO_FORM } from "@/lib/masters/layouts";
import { hasEffect, type KeyUse, mayBeToken } from "@/lib/trace/effect";
import { earliestEnd } from "../../observe/mirror/key-state";
import type { Mirror } from "../../observe/mirror/mirror";
import type { KeyInterest } from "../../observe/traces/server-keys";
import { findTokenProof, mayProveByContention } from "../../recognize/proofs";
import type { Holds } from "../holds";
import { describeValue, TIME_ERROR_MS } from "./attribution";

interface KnownLocks {
  readonly holds: Holds;
  readonly mirror: Pick<Mirror, "table" | "patterns">;
  readonly layouts: Layouts;
}

export function selectTracedKeys(known: KnownLocks, nodeIndex: number): Omit<KeyInterest, "onEvents" | "onDropped"> {
  const { holds, mirror } = known;
  return {
    /** The expiry of the key that existed before the command at `at`; null if none is known. */
    findExpiry(resource, at) {
      const key = mirror.table.find(resource)?.seen[nodeIndex];
      // The mirror may already have read what this command wrote.
      const seenAt = Math.min(key?.receivedAt ?? at, holds.findCurrent(resource)?.firstSeenAt ?? at);
      return key && seenAt < at - TIME_ERROR_MS ? earliestEnd(key) : null;
    },
    isListed: (resource) => holds.findCurrent(resource) !== undefined,
    isConfirmed: (resource) => holds.findCurrentState(resource)?.isConfirmed === true,
    hasHolds: (resource) => holds.listStates(resource).some(({ isConfirmed }) => isConfirmed),
    mayAcquire: (resource, use, hasRoom) => mayAcquire(known, resource, use, hasRoom),
  };
}

/**
 * Whether a command takes a key that may be a lock. Its name must also pass `patterns.keeps`: it matches a key pattern,
 * and is neither a helper key nor excluded by a rule. The `false` there says that the key is not known to exist.
 *
 * @param hasRoom the trace can also follow keys whose name and value do not suggest a lock
 */
function mayAcquire({ mirror, layouts, holds }: KnownLocks, resource: string, use: KeyUse, hasRoom: boolean): boolean {
  const write = use.effects.find(({ kind }) => kind === "create" || kind === "write" || kind === "join");
  if (write === undefined || isNameTooLong(resource)) return false;
  const { kind, value = "" } = write;
  const looksLikeAcquire = (): boolean => {
    if (kind === "join") return use.script !== null && mayBeToken(value) && hasEffect(use, "expire");
    if ((kind !== "create" && use.script === null) || value.length > VALUE_BYTES_MAX) return false;
    const content = describeValue(resource, value, layouts);
    if (looksLikeLock(resource, content) || findTokenProof(holds.familyRecords, resource, content)) return true;
    // While there is room, any conditional write of a value other than a document (`NO_FORM`) is followed too, because
    // refused attempts can still prove that the key is a lock.
    const isOnlyIfAbsent = hasEffect(use, "create", "probe", "compare");
    return hasRoom && isOnlyIfAbsent && content.valueForm !== NO_FORM && mayProveByContention(resource, content);
  };
  return (
    (hasLockWord(resource) ||
      mirror.patterns.confirms(resource) ||
      holds.listStates(resource).length > 0 ||
      looksLikeAcquire()) &&
    mirror.patterns.keeps(resource, false)
  );
}
