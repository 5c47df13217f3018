import * as z from "zod";
import { cookieIn, type LoginFailure, type Provider, SESSION_COOKIE, setCookie } from "@/lib/access";
import { ownPath } from "@/lib/contract";
import type { ConsoleRuntime } from "../console";
import { getConsole } from "../instance";
import { clientOf, cookiePlace } from "./client";

/** The provider has to know only this address. */
const PATH = "/login/oidc";
/** Keeps what `finish` needs while the person is at the provider. */
const ATTEMPT_COOKIE = "redlock_login";
/** A person may leave the provider's page open for a while. */
const ATTEMPT_SECONDS = 60 * 60;
/** The page to return to travels in a cookie, and nginx allows 4 KiB for all response headers. */
const NEXT_MAX = 1200;

const attemptSchema = z.object({ state: z.string(), nonce: z.string(), verifier: z.string(), next: z.string() });

type Console = Pick<ConsoleRuntime, "access" | "accessLog" | "config">;

/**
 * `GET /login/oidc?next=PAGE` leads to the provider, which sends the browser back to the same address without `next`, also after a logout.
 */
export async function singleSignOn(request: Request): Promise<Response> {
  const console = await getConsole();
  const provider = console.access.provider;
  if (provider === null) return leadTo("/login", console);
  const { searchParams } = new URL(request.url);
  const next = searchParams.get("next");
  if (next !== null) return begin(request, shorten(ownPath(next)), console, provider);
  return searchParams.has("state") ? finish(request, searchParams, console, provider) : leadTo("/login", console);
}

function shorten(page: string): string {
  return [page, page.replace(/\?.*/, "")].find((each) => encodeURIComponent(each).length <= NEXT_MAX) ?? "/";
}

async function begin(request: Request, next: string, console: Console, provider: Provider): Promise<Response> {
  const isOther = new URL(request.url).searchParams.has("other");
  const begun = await provider.begin(addressOf(request, console) + PATH, isOther);
  if ("problem" in begun) return refuse(request, begun, next, console);
  const attempt = Buffer.from(JSON.stringify({ ...begun.attempt, next })).toString("base64url");
  const response = redirect(begun.page);
  response.headers.append(
    "set-cookie",
    setCookie(ATTEMPT_COOKIE, attempt, ATTEMPT_SECONDS, cookiePlace(request, console.config, PATH)),
  );
  return response;
}

async function finish(
  request: Request,
  answer: URLSearchParams,
  console: Console,
  provider: Provider,
): Promise<Response> {
  const { access } = console;
  const attempt = attemptIn(request.headers);
  if (attempt === null || attempt.state !== answer.get("state")) {
    // After the back button, or when another tab was faster.
    if ((await access.authenticate(request.headers)) !== null) return leadTo("/", console);
    return refuse(request, { problem: "expired", cause: undefined }, "/", console);
  }
  const next = ownPath(attempt.next);
  const found = await provider.finish(new URL(`${addressOf(request, console)}${PATH}?${answer}`), attempt);
  if ("problem" in found) return refuse(request, found, next, console);
  const { name, sub, groups, groupClaim, email, warnings } = found;
  const { address } = clientOf(request);
  for (const reason of warnings) console.accessLog.log("roles_skipped", { name, address, reason });
  const begun = await access.admit(found);
  if (begun === null) {
    const problem = groupClaim === "overage" ? "group_overage" : "no_role";
    return refuse(request, { problem, cause: undefined }, next, console, {
      name,
      groups: groups.join(", "),
      email: email.kind === "verified" ? email.address : null,
    });
  }
  console.accessLog.log("login", { name, address, via: "sso", sub });
  const { cookie, seconds } = begun;
  const response = leadTo(next, console);
  for (const line of [
    setCookie(SESSION_COOKIE, cookie, seconds, cookiePlace(request, console.config)),
    setCookie(ATTEMPT_COOKIE, "", 0, cookiePlace(request, console.config, PATH)),
  ])
    response.headers.append("set-cookie", line);
  return response;
}

/**
 * The page of the provider at which a person logs out there, too.
 *
 * @returns null for people who did not use single sign-on, and if the provider has no such page
 */
export async function leaveProvider(
  request: Request,
  console: Console,
  idToken: string | null,
): Promise<string | null> {
  const { provider } = console.access;
  if (idToken === null || provider === null) return null;
  return provider.logoutPage(idToken, addressOf(request, console) + PATH);
}

function attemptIn(headers: Headers): z.infer<typeof attemptSchema> | null {
  const text = Buffer.from(cookieIn(headers, ATTEMPT_COOKIE) ?? "", "base64url").toString();
  try {
    return attemptSchema.parse(JSON.parse(text));
  } catch {
    return null; // No attempt, or not by this console.
  }
}

/** Leads to the login page, which explains the problem. Other ways to log in are there, too. */
function refuse(
  request: Request,
  { problem, cause }: LoginFailure,
  next: string,
  console: Console,
  identity?: { readonly name: string; readonly groups: string; readonly email: string | null },
): Response {
  const { address } = clientOf(request);
  console.accessLog.log("login_failed", { name: null, ...identity, address, via: "sso", reason: problem }, cause);
  return leadTo(`/login?problem=${problem}&next=${encodeURIComponent(next)}`, console);
}

/** The address in the browser, without a slash at the end. */
function addressOf(request: Request, { config }: Console): string {
  if (config.isPublicUrlSet) return config.publicUrl;
  const { protocol, host } = clientOf(request);
  return `${protocol}://${host}${config.basePath}`;
}

/** @param page of this console */
function leadTo(page: string, console: Console | undefined): Response {
  return redirect((console?.config.basePath ?? "") + page);
}

function redirect(location: string): Response {
  return new Response(null, { status: 303, headers: { location, "cache-control": "no-store" } });
}
