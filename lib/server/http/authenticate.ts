import { ANONYMOUS } from "@/lib/api/run-endpoint";
import { AppError, type Endpoint, type Person } from "@/lib/contract";
import { getConsole } from "../instance";
import { clientOf } from "./client";

/**
 * Finds out who sends a request.
 *
 * @throws AppError unauthenticated
 */
export async function authenticate(request: Request, { role }: Pick<Endpoint, "role"> = {}): Promise<Person> {
  const { access, accessLog } = await getConsole();
  const person = await access.authenticate(request.headers);
  if (person !== null) return person;
  if (role === "anyone") return ANONYMOUS;
  if (request.headers.has("authorization")) {
    accessLog.log("login_failed", {
      name: null,
      address: clientOf(request).address,
      via: "bearer",
      reason: "unauthenticated",
    });
  }
  throw new AppError("unauthenticated", "Authentication required. Log in at /login, or send a token.");
}

/**
 * Whether another web site made a browser send this: `Origin` or `Sec-Fetch-Site` names it. Programs send neither. A site whose own name
 * points to this machine (DNS rebinding) is refused earlier, by `refuseForeignName` in lib/server/http/requests.ts.
 */
export function isFromOtherSite({ headers, url }: Request): boolean {
  const site = headers.get("sec-fetch-site");
  if (site !== null && site !== "same-origin" && site !== "none") return true;
  const origin = headers.get("origin");
  return origin !== null && hostOf(origin) !== (headers.get("host") ?? new URL(url).host);
}

/** Host and port of an origin; null for the origin `null` of sandboxed frames. */
function hostOf(origin: string): string | null {
  return URL.canParse(origin) ? new URL(origin).host : null;
}
