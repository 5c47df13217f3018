import { isHelperKey, suggestsData } from "@/lib/masters/layouts";
import { HIDDEN_TYPE } from "../../observe/mirror/key-state";
import type { LockFacts } from "./facts";

/** Why a key is not treated as a lock, the strongest reason first. */
export type DataSign = "hidden" | "rule" | "trace" | "helper" | "value" | "name";

/** Null for a name without a key, a confirmed lock, and a key that may as well be a lock. */
export function findDataSign({
  resource,
  key,
  rule,
  isData,
  isRevoked,
  certainty,
  layout,
}: LockFacts): DataSign | null {
  if (key === null || (isRevoked && rule?.kind !== "not_locks")) return null;
  if (key.type === HIDDEN_TYPE) return "hidden";
  if (rule?.kind === "not_locks") return "rule";
  if (isData) return "trace";
  if (isHelperKey(resource, key.type)) return "helper";
  if (certainty === "confirmed") return null;
  const isUnknownCollection = key.type !== "string" && key.recognition === null;
  if (key.valueShape === "json" || key.valueShape === "long" || isUnknownCollection) return "value";
  return suggestsData(resource, layout?.id) ? "name" : null;
}
