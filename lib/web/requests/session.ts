import useSWR from "swr";
import { type Credentials, hasRole, type LoginWays, type Me, mayChange, ownPath, type Role } from "@/lib/contract";
import { belowProxy } from "./address";
import { ApiError } from "./api-error";
import { keys } from "./keys";
import { call } from "./request";

/** @returns why it was refused; null when the session has begun @throws ApiError */
export async function logIn(credentials: Credentials): Promise<string | null> {
  try {
    await call("POST /session", { body: credentials });
  } catch (error) {
    if (error instanceof ApiError && error.code === "unauthenticated") return error.message;
    throw error;
  }
  return null;
}

/** Ends the session, also at the provider of single sign-on, and leads to the login page. @throws ApiError */
export async function logOut(): Promise<void> {
  const page = await call("DELETE /session", {});
  // Both also forget what this person has seen.
  if (page === null) window.location.reload();
  else window.location.assign(page);
}

/** How people can log in; undefined while that is not known. */
export function useLoginWays(): LoginWays | undefined {
  return useSWR(keys.session, () => call("GET /session", {}), { revalidateIfStale: false }).data;
}

/**
 * Opens a page of this console after the login. It is loaded anew, since each cluster has a page load of its own.
 *
 * @param next path and query; an address of another site leads to the first page
 */
export function openAfterLogin(next: string): void {
  window.location.assign(belowProxy(ownPath(next)));
}

/** Who is logged in; undefined while that is not known. */
export function useMe(): Me | undefined {
  return useSWR(keys.me, () => call("GET /me", {}), { revalidateIfStale: false }).data;
}

/**
 * Why the person may not do something; null if the server would allow it, and while the person is not known.
 *
 * @param resource the lock that would be changed; null for what concerns every lock
 */
export function useForbiddenReason(needed: Role, resource?: string | null): string | null {
  const me = useMe();
  if (me === undefined) return null;
  if (!hasRole(me, needed)) return `requires the ${needed} role; yours is ${me.role}`;
  const isOfAll = resource === null || (resource === undefined && needed === "admin");
  const isLimited = isOfAll ? me.patterns !== null : resource !== undefined && !mayChange(me, resource);
  return isLimited ? `you may only change ${me.patterns?.join(", ")}` : null;
}
