// Keeps commands from suggesting another that would be refused.

import type { Calls } from "@/lib/api/actions";
import { AppError } from "@/lib/contract";
import type { Session } from "../session";

/** Why the person may not use an endpoint for these locks; null if nothing is known against it. */
export async function findPermissionRefusal(
  session: Session,
  endpoint: keyof Calls,
  locks: readonly string[],
): Promise<string | null> {
  try {
    await session.check(endpoint, locks);
    return null;
  } catch (error) {
    if (AppError.is(error)) return error.message;
    throw error;
  }
}

/** The same for a change or a trace, which a read-only console refuses too. */
export async function findChangeRefusal(
  session: Session,
  endpoint: keyof Calls,
  locks: readonly string[],
): Promise<string | null> {
  const refusal = await findPermissionRefusal(session, endpoint, locks);
  if (refusal !== null || session.direct !== null) return refusal;
  // No failure may cost the answer that the suggestion belongs to.
  const cluster = await session.readCluster().catch(() => null);
  return cluster?.readOnly ? "This cluster is read-only." : null;
}
