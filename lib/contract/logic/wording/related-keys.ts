import { countOf } from "../../helpers/words";
import type { LockDetail } from "../../schemas/locks/answers";

/** The text after the named keys with the same value; empty if all are named. */
export function describeUnnamedKeys({ sameValue, sameValueCount }: NonNullable<LockDetail["related"]>): string {
  const unnamed = (sameValueCount ?? 0) - sameValue.length;
  if (unnamed === 0) return "";
  return sameValue.length === 0 ? countOf(unnamed, "other key") : `and ${unnamed.toLocaleString("en-US")} more`;
}
