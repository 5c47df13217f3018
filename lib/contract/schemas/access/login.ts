import * as z from "zod";

/** Why single sign-on did not succeed. */
export type LoginProblem =
  | "unreachable"
  | "certificate"
  | "clock"
  | "client_refused"
  | "cancelled"
  | "expired"
  | "no_role"
  | "group_overage"
  | "failed";

/** How people can log in to this console. */
export const loginWaysSchema = z
  .strictObject({
    password: z.boolean().describe("Login with a name and password is available."),
    singleSignOn: z.boolean().describe("Login with single sign-on is available."),
    token: z.boolean().describe("Login with a token is available."),
  })
  .meta({ title: "LoginMethods" });
export type LoginWays = z.infer<typeof loginWaysSchema>;

const SOME_ORIGIN = "http://console.invalid";

/**
 * The page to open after a login. An address of another site becomes the first page.
 *
 * @param next path and query, from the address of the login page and so from anyone
 * @returns begins with exactly one slash
 */
export function ownPath(next: string): string {
  const address = URL.canParse(next, SOME_ORIGIN) ? new URL(next, SOME_ORIGIN) : null;
  if (address?.origin !== SOME_ORIGIN) return "/";
  // A browser takes what follows two slashes as a host: `/.//evil.example` has the path `//evil.example`.
  return address.pathname.replace(/^\/+/, "/") + address.search;
}
