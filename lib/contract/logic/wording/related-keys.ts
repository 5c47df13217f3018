import { atLeast } from "../../helpers/duration";
import { countOf } from "../../helpers/words";
import type { LockDetail } from "../../schemas/locks/answers";

/** The text after the named keys with the same value; empty if there are no more. */
export function describeUnnamedKeys(related: NonNullable<LockDetail["related"]>): string {
  const { sameValue, sameValueCount, isSameValuePartial = false } = related;
  const unnamed = (sameValueCount ?? 0) - sameValue.length;
  if (unnamed === 0) return isSameValuePartial && sameValue.length > 0 ? "and possibly more" : "";
  if (sameValue.length === 0) return atLeast(countOf(unnamed, "other key"), isSameValuePartial);
  return `and ${atLeast(unnamed.toLocaleString("en-US"), isSameValuePartial)} more`;
}
