import { type LockDetail, maySeeKey, maySeeLock, type Person, readableKey } from "@/lib/contract";
import { confirmKey, hasLockWord, isNamedLikeData, looksLikeLock } from "@/lib/masters/layouts";
import { investigate } from "../../diagnose/assess/phrases";
import type { LockRules } from "../../recognize/rules";
import type { Namesake, NamesakeReader } from "../key-search/namesake-reader";

const PLACES_MAX = 5;
const ADVICE = investigate(
  "A lock with this name is also held elsewhere. If both protect the same resource, make all clients use one database and one key prefix.",
);

/** Adds the hint that other clients may lock the same resource under another key. */
export async function addAlsoHeld(
  lock: LockDetail,
  person: Pick<Person, "role" | "patterns" | "clusters">,
  { namesakes, rules }: { readonly namesakes: NamesakeReader; readonly rules: LockRules },
): Promise<LockDetail> {
  if (!mayBeHeldLock(lock)) return lock;
  const responding = lock.nodes.flatMap(({ node, reading }) => (reading === "unknown" ? [] : node));
  const found = (await namesakes.read(lock.resource, responding)).filter((other) => {
    const { resource, database, content } = other;
    const certainty = classify(other, rules);
    // One client may take several keys with one token.
    const isSameHolder = content.valueKind === "token" && content.fingerprint === lock.holder?.fingerprint;
    if (certainty === "data" || isSameHolder) return false;
    // As in a key search: another database may belong to a cluster that this user may not use.
    return database === null
      ? maySeeLock(person, { resource, certainty })
      : person.clusters === null && maySeeKey(person, resource);
  });
  if (found.length === 0) return lock;
  const advice = lock.advice.action === "none" ? ADVICE : lock.advice;
  return { ...lock, alsoHeld: describePlaces(found, lock), advice, advisedAction: lock.advisedAction && advice.action };
}

function mayBeHeldLock({ resource, holder, rule, certainty, resemblance, noExpiry, layout }: LockDetail): boolean {
  if (holder === null || rule?.kind === "not_locks") return false;
  if (certainty === "confirmed" || resemblance === "lock_word") return true;
  return resemblance === "token" && !noExpiry && !isNamedLikeData(resource, layout?.id);
}

/** Stricter than the list of locks, since the name without its prefix is usually the data that the lock protects. */
function classify({ resource, content, hasExpiry }: Namesake, rules: LockRules): "confirmed" | "possible" | "data" {
  const marked = rules.match(resource)?.kind;
  if (marked !== undefined) return marked === "locks" ? "confirmed" : "data";
  if (!looksLikeLock(resource, content)) return "data";
  if (confirmKey(resource, content) !== null) return "confirmed";
  const isToken = content.valueKind === "token" && hasExpiry && !isNamedLikeData(resource, content.recognition?.id);
  return isToken || hasLockWord(resource) ? "possible" : "data";
}

function describePlaces(found: readonly Namesake[], lock: LockDetail): string {
  const nodesByPlace = new Map<string, string[]>();
  for (const { resource, database, node } of found) {
    const name = resource === lock.resource ? "" : ` as ${readableKey(resource)}`;
    const place = `in ${database === null ? "this database" : `database ${database}`}${name}`;
    nodesByPlace.set(place, [...(nodesByPlace.get(place) ?? []), node]);
  }
  const places = [...nodesByPlace].map(([place, nodes]) =>
    nodes.length < lock.quorum ? `${place} (seen only on ${nodes.join(", ")})` : place,
  );
  if (places.splice(PLACES_MAX).length > 0) places.push("elsewhere");
  const doubt = found.some(({ database }) => database !== null)
    ? "Another database may be another environment."
    : "The other key may serve another purpose.";
  return `Also held ${places.join(" and ")}; these do not exclude each other. ${doubt}`;
}
