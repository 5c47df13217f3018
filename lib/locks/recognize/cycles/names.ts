import { maskIds } from "@/lib/contract";
import { hasJobArguments, isScrambled, suggestsData } from "@/lib/masters/layouts";

export const CYCLED_NAME_LENGTH_MAX = 200;
/** A serial number, or a numbered word such as `tenant42`. */
const SERIAL = /(?<![a-z\d])(?:\d{1,10}|[a-z]{3,12}\d{1,3})(?![a-z\d])/gi;
const LONG_RUN = /[a-z\d]{8,}/gi;
const WORD_LENGTH_MAX = 19;

/**
 * Whether behavior alone may confirm a name. A confirmed name is stored and shown to viewers, so it must have no part that could be a secret.
 *
 * @param layoutId of its key, if that was read
 */
export function mayConfirmName(resource: string, layoutId: string | undefined): boolean {
  if (resource.length > CYCLED_NAME_LENGTH_MAX || suggestsData(resource, layoutId) || hasJobArguments(resource))
    return false;
  const isRandom = (run: string): boolean =>
    isScrambled(run) || (run.length > WORD_LENGTH_MAX && !/[a-z][A-Z]/.test(run));
  if (/[a-f\d]{8}-[a-f\d]{4}-/i.test(resource) || resource.match(LONG_RUN)?.some(isRandom)) return false;
  // Serial numbers are allowed. Any other ID, which `maskIds` replaces with `*`, could be a secret.
  return !maskIds(resource.replace(SERIAL, "n")).includes("*");
}
