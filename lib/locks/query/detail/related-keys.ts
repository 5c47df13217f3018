// Finds other keys that may belong to the same work as one key. They are only shown: no action includes them.

import { type LockDetail, type LockState, maySeeLock, type Reader } from "@/lib/contract";
import { hasLockWord } from "@/lib/masters/layouts";
import type { LockRow } from "../../diagnose/rows/row";
import { findHolderName, type NodeKeyState } from "../../observe/mirror/key-state";
import type { LockRules } from "../../recognize/rules";
import type { Namesake } from "../key-search/namesake-reader";
import type { KnownNames } from "../known-names";
import { classifyNamesake } from "./also-held";

export type RelatedKeys = NonNullable<LockDetail["related"]>;
export type SameValueKeys = Omit<RelatedKeys, "locks">;

const NAMED_MAX = 3;
const VIEWER: Reader = { role: "viewer", patterns: [] };

/** The locks whose names are this name with a lock word before or after it, as `SESSION.lock` is for a session. */
export function listOwnLocks(
  { resource, holder }: LockState,
  namesakes: readonly Namesake[],
  reader: Reader,
  rules: LockRules | undefined,
): string[] {
  const locks = namesakes.filter((other) => {
    const certainty = classifyNamesake(other, rules);
    const addsLockWord = other.resource.includes(resource) && hasLockWord(other.resource.replace(resource, " "));
    return (
      other.database === null &&
      addsLockWord &&
      // One client may take several keys with one token.
      other.content.fingerprint !== holder?.fingerprint &&
      certainty !== "data" &&
      maySeeLock(reader, { resource: other.resource, certainty })
    );
  });
  return [...new Set(locks.map((other) => other.resource))];
}

/** Whether the value stands for one holder. Unrelated locks share a value such as `1` or `locked`. */
export function hasHolderValue({ holder, revoked }: LockState, states: readonly NodeKeyState[]): boolean {
  if (holder === null || revoked) return false;
  const isToken = states.some(
    ({ key }) => key?.fingerprint === holder.fingerprint && (key.valueKind === "token" || key.clientTag),
  );
  return isToken || findHolderName(states, holder.fingerprint) !== null;
}

/**
 * The other listed keys with a lock's value. Sessions can have a user's ID as their value, and their names are secrets,
 * so a key is named only if a viewer could see it.
 */
export function findSameValue(
  { resource, holder }: Pick<LockState, "resource" | "holder">,
  rows: Iterable<LockRow>,
  reader: Reader,
  names: KnownNames,
): SameValueKeys {
  const sameValue: string[] = [];
  let sameValueCount = 0;
  for (const row of rows) {
    if (row.fingerprint !== holder?.fingerprint || row.resource === resource) continue;
    if (!names.maySee(reader, row.resource, row.certainty)) continue;
    sameValueCount += 1;
    if (sameValue.length < NAMED_MAX && names.maySee(VIEWER, row.resource, row.certainty)) sameValue.push(row.resource);
  }
  return { sameValue: sameValue.sort(), sameValueCount };
}
