// Decides whether `why` and `trace` print a key's value without being asked.

import { globMatcher, type LockDetail, maySeeKey } from "@/lib/contract";
import { hasCredentialWord, hasDataWord, hasLockWord } from "@/lib/masters";
import { UsageError, type Values } from "../command";
import type { Session } from "../session";
import { findPermissionRefusal } from "../suggestions/command-refusal";

/** A longer value is printed only with `--value`. */
export const SHORT_VALUE_LENGTH = 120;

export const NO_VALUE_OPTION = { "no-value": { type: "boolean", help: "never print the key's value" } } as const;

/**
 * True for a direct command without `--json`, `--value` or `--no-value`, if the key is a lock and its name suggests no
 * credential. Any other key may be a secret: an API key looks like a possible lock.
 *
 * @throws UsageError if both options are given
 */
export async function showsValueByDefault(
  { resource, certainty, rule, dataWarning }: Pick<LockDetail, "resource" | "certainty" | "rule" | "dataWarning">,
  values: Values,
  session: Session,
): Promise<boolean> {
  if (values.value && values["no-value"]) throw new UsageError("Give either --value or --no-value.");
  if (session.direct === null || values.json || values.value || values["no-value"]) return false;
  if (hasCredentialWord(resource) || rule?.kind === "not_locks") return false;
  // A broad rule also confirms sessions and documents.
  const isConfirmed = certainty === "confirmed" && dataWarning === undefined && !hasDataWord(resource);
  return (isConfirmed || hasLockWord(resource)) && mayReadValue(resource, session);
}

/** Whether the person's role and the cluster's key patterns let a direct command read this value. */
export async function mayReadValue(resource: string, session: Session): Promise<boolean> {
  const isRead = session.direct?.cluster.patternsRead.some((pattern) => globMatcher(pattern)(resource)) ?? true;
  return (
    isRead &&
    (await findPermissionRefusal(session, "POST /locks/{id}/value", [])) === null &&
    maySeeKey(session.rights, resource)
  );
}
