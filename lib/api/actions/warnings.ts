import * as z from "zod";
import { NO_TTL } from "./seen-expiry";

export const warningSchema = z.strictObject({
  kind: z.enum(["may_not_be_lock", "constant_value", "holders_indistinguishable"]),
  text: z.string(),
});
export type Warning = z.infer<typeof warningSchema>;

export const MAY_NOT_BE_LOCK: Warning = {
  kind: "may_not_be_lock",
  text: "This key may not be a lock. If it is a session, credential or cache entry, this action destroys its value permanently.",
};

/** The warning for a lock without a unique token. @param expiresAt the expiry times that are compared, if any */
export function warnOfConstantValue(expiresAt: readonly number[] | undefined): Warning {
  if (expiresAt !== undefined && !expiresAt.includes(NO_TTL)) {
    const text =
      "The value is not a unique token, so the holder ID cannot tell holders apart. Only the expiry from a dry run can, and a renewal changes it too.";
    return { kind: "constant_value", text };
  }
  const cause = expiresAt === undefined ? "its expiry is not compared" : "the key has no TTL";
  const text = `The console cannot tell holders apart: the value is not a unique token and ${cause}. If the lock has a new holder, this action affects that holder.`;
  return { kind: "holders_indistinguishable", text };
}
