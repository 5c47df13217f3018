import { CONSOLE_CLIENT_NAME } from "../../schemas/holders/clients";
import type { LockDetail } from "../../schemas/locks/answers";
import type { Purpose } from "./purposes";

/**
 * Whether a client's `expire` intent is nobody's choice. The console and its `acquire` command set it on every lock
 * that they do not keep alive, so that neither the expiry nor their own exit is reported.
 */
export function isImpliedIntent(intent: Purpose | null, client: { readonly name: string } | null | undefined): boolean {
  return intent === "expire" && [CONSOLE_CLIENT_NAME, `${CONSOLE_CLIENT_NAME} acquire`].includes(client?.name ?? "");
}

/** The purpose that a lock is shown with; null for a plain mutex. */
export function findChosenPurpose({ purpose, holder, rule, ownedByConsole }: LockDetail): Purpose | null {
  const client = ownedByConsole ? { name: CONSOLE_CLIENT_NAME } : holder?.client;
  return purpose === "mutex" || (isImpliedIntent(purpose, client) && rule?.intent !== purpose) ? null : purpose;
}
