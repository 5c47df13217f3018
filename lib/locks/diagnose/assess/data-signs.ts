// Decides whether a key may be application data, such as a session or a cache entry, instead of a lock. The facts and
// advice about a key depend on that, and an operator is warned before removing it.

import { confirmKey, hasLockWord, isHelperKey, NO_FORM, suggestsData } from "@/lib/masters/layouts";
import { HIDDEN_TYPE } from "../../observe/mirror/key-state";
import type { LockFacts } from "./facts";

/**
 * Why a key is not treated as a lock, the strongest reason first.
 *
 * - hidden: its content must not be shown
 * - rule: an admin's rule marks its name as "not locks"
 * - trace: a trace of its commands found data under this name
 * - helper: a lock library keeps it in addition to its locks
 * - locked: a lock has its name with a lock word added, as `SESSION.lock` has for a session
 * - members: it is a set of no known layout with a lock word in its name, as a hand-written shared lock is
 * - value: it is JSON without a lock word in its name, a string too long to read, or a collection of no known layout
 * - name: its name has a word such as `session` or `cache`, and no lock word
 */
export type DataSign = "hidden" | "rule" | "trace" | "helper" | "locked" | "members" | "value" | "name";

/**
 * The strongest sign that a key is not a lock; null if there is no key, or no sign. The value and the name count as
 * signs only for an unconfirmed key, and not if a trace saw clients try to acquire it with a value of the same form.
 * A revoked key has a sign only if a rule marks it as "not locks".
 */
export function findDataSign({
  resource,
  key,
  rule,
  isData,
  isRevoked,
  certainty,
  layout,
  hasOwnLock,
  trace,
}: LockFacts): DataSign | null {
  if (key === null || (isRevoked && rule?.kind !== "not_locks")) return null;
  if (key.type === HIDDEN_TYPE) return "hidden";
  if (rule?.kind === "not_locks") return "rule";
  if (isData) return "trace";
  if (isHelperKey(resource, key.type)) return "helper";
  if (certainty === "confirmed" || trace?.offersSameForm) return null;
  if (hasOwnLock && !hasLockWord(resource)) return "locked";
  const isUnknownCollection = key.type !== "string" && key.recognition === null;
  if (isUnknownCollection && (key.type === "set" || key.type === "zset") && hasLockWord(resource)) return "members";
  const isJsonData = key.valueShape === "json" && !hasLockWord(resource);
  if (isJsonData || key.valueShape === "long" || isUnknownCollection) return "value";
  return isDataName(resource, layout?.id) ? "name" : null;
}

/** Whether a name suggests data. A lock word outweighs a data word, as in `app:lock:cache-warmup`. */
export function isDataName(resource: string, layoutId: string | undefined): boolean {
  return !hasLockWord(resource) && suggestsData(resource, layoutId);
}

const MAY_BE_DATA =
  "This key may not be a lock. If it is a session, credential or cache entry, this action destroys its value.";

/** The warning before a removal of a key that may be data; undefined for a lock. */
export function warnOfData(facts: LockFacts): string | undefined {
  const { resource, key, rule, isData, certainty, confirmedBy } = facts;
  if (isData) return `A trace found data under this name. ${MAY_BE_DATA}`;
  if (rule?.kind === "not_locks") return `The rule ${rule.pattern} marks matching keys as not locks. ${MAY_BE_DATA}`;
  // A rule or a configured pattern confirms a key by its name alone, so the value may still be data. `NO_FORM` stands
  // for a document, such as JSON or a URL, or for a key that is not a short string.
  const isDocument = key?.valueKind === "other" && key.valueForm === NO_FORM && confirmKey(resource, key) !== "layout";
  if (isDocument && (confirmedBy === "rule" || confirmedBy === "configuration"))
    return `The name matches ${rule ? `the rule ${rule.pattern}` : "a configured key pattern"}, but the value looks like a document. ${MAY_BE_DATA}`;
  return certainty === "possible" && key !== null ? MAY_BE_DATA : undefined;
}
