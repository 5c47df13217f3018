// Warns when clients may be locking one resource under different keys, and so do not exclude each other. A *namesake*
// is a key with the lock's name in another database, or under another prefix, such as `mutex:export` for
// `lock:export`. Its `database` is null if it is in the database that the console reads.

import { type LockState, maySeeKey, maySeeLock, type Person, readableKey } from "@/lib/contract";
import { quorumOf } from "@/lib/engine/core";
import { confirmKey, hasLockWord, isNamedLikeData, looksLikeLock } from "@/lib/masters/layouts";
import type { LockRules } from "../../recognize/rules";
import { hasSuffix, type Namesake } from "../key-search/namesake-reader";

const PLACES_MAX = 5;

/**
 * A warning that other clients may be locking the same resource under another key prefix or in another database;
 * undefined if no such key was found.
 */
export function describeAlsoHeld(
  lock: LockState,
  namesakes: readonly Namesake[],
  person: Pick<Person, "role" | "patterns" | "clusters">,
  rules: LockRules | undefined,
): string | undefined {
  if (rules?.match(lock.resource)?.kind === "not_locks" || !mayBeHeldLock(lock)) return undefined;
  const found = namesakes.filter((other) => {
    const { resource, database, content } = other;
    const certainty = classifyNamesake(other, rules);
    // One client may take several keys with one token.
    const isSameHolder = content.valueKind === "token" && content.fingerprint === lock.holder?.fingerprint;
    if (certainty === "data" || isSameHolder || hasSuffix(resource, lock.resource)) return false;
    // The user must be allowed to see the namesake. Another database may belong to another cluster, so its keys are
    // shown only to a user who may use all clusters (`clusters` is null), as in a key search.
    return database === null
      ? maySeeLock(person, { resource, certainty })
      : person.clusters === null && maySeeKey(person, resource);
  });
  return found.length === 0 ? undefined : describePlaces(found, lock);
}

/**
 * Whether the key is held, and enough like a lock to look for namesakes. An unconfirmed key qualifies by its
 * `resemblance`: a lock word in its name is enough, while a token as its value also needs a TTL and a name that does
 * not suggest data.
 */
function mayBeHeldLock({ resource, holder, certainty, resemblance, noExpiry, layout }: LockState): boolean {
  if (holder === null) return false;
  if (certainty === "confirmed" || resemblance === "lock_word") return true;
  return resemblance === "token" && !noExpiry && !isNamedLikeData(resource, layout?.id);
}

/**
 * Decides whether a key with a similar name is a lock. The test is stricter than that for the list of locks, since the
 * name without its prefix is usually the data that the lock protects.
 */
export function classifyNamesake(
  { resource, content, hasExpiry }: Namesake,
  rules: LockRules | undefined,
): "confirmed" | "possible" | "data" {
  const marked = rules?.match(resource)?.kind;
  if (marked !== undefined) return marked === "locks" ? "confirmed" : "data";
  if (!looksLikeLock(resource, content)) return "data";
  if (confirmKey(resource, content) !== null) return "confirmed";
  const isToken = content.valueKind === "token" && hasExpiry && !isNamedLikeData(resource, content.recognition?.id);
  return isToken || hasLockWord(resource) ? "possible" : "data";
}

function describePlaces(found: readonly Namesake[], lock: LockState): string {
  const nodesByPlace = new Map<string, string[]>();
  for (const { resource, database, node } of found) {
    const name = resource === lock.resource ? "" : ` as ${readableKey(resource)}`;
    const place = `in ${database === null ? "this database" : `database ${database}`}${name}`;
    nodesByPlace.getOrInsert(place, []).push(node);
  }
  const places = [...nodesByPlace].map(([place, nodes]) =>
    nodes.length < quorumOf(lock.nodes.length) ? `${place} (seen only on ${nodes.join(", ")})` : place,
  );
  if (places.splice(PLACES_MAX).length > 0) places.push("elsewhere");
  const doubt = found.some(({ database }) => database !== null)
    ? "Another database may be another environment."
    : "The other key may serve another purpose.";
  return `Also held ${places.join(" and ")}; these do not exclude each other. ${doubt}`;
}
