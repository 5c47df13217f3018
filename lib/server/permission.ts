import { AppError, type Endpoint, hasRole, mayChange, mayUse, neededRole, type Person } from "@/lib/api/contract";
import { clientOf } from "./client";
import type { Runtime } from "./compose";
import { getRuntimes } from "./runtime";
import { logAccess } from "./telemetry/access-log";

type Rule = Pick<Endpoint<Runtime>, "method" | "isOfConsole" | "role" | "changes">;

/**
 * Finds out who sends a request.
 *
 * @throws AppError unauthenticated
 */
export async function authenticate(request: Request, { role }: Pick<Rule, "role"> = {}): Promise<Person> {
  const [console] = await getRuntimes();
  const person = (await console?.access.authenticate(request.headers)) ?? null;
  if (person !== null) return person;
  if (role === "anyone") return { name: null, role: "viewer", patterns: null, clusters: null };
  if (request.headers.has("authorization")) {
    logAccess("login_failed", {
      name: null,
      address: clientOf(request).address,
      via: "bearer",
      reason: "unauthenticated",
    });
  }
  throw new AppError("unauthenticated", "This console needs a login: open /login, or send a token.");
}

/**
 * Decides whether a request may use an endpoint; nothing else checks this. Every method but GET changes something.
 *
 * @param request null for the command line
 * @throws AppError cross_origin, read_only, forbidden
 */
export function checkPermission(
  rule: Rule,
  person: Person,
  request: Request | null,
  { config }: Pick<Runtime, "config">,
): void {
  const needed = neededRole(rule);
  if (rule.method !== "GET" && request !== null && isFromOtherSite(request)) {
    throw new AppError("cross_origin", "A page of another site asked for this change, so it was refused.");
  }
  if (needed === "anyone") return;
  if (rule.isOfConsole !== true && !mayUse(person, config.id)) {
    throw new AppError("forbidden", `You may not use the cluster ${config.id}.`);
  }
  if (!hasRole(person, needed)) {
    throw new AppError("forbidden", `This needs the role ${needed}, and yours is ${person.role}.`);
  }
  if (needed === "viewer") return;
  if (config.readOnly) throw new AppError("read_only", "This console is read-only: REDLOCK_READ_ONLY is set.");
  if (person.patterns !== null && rule.changes === undefined) {
    throw new AppError("forbidden", `This concerns every lock, and you may only change ${person.patterns.join(", ")}.`);
  }
}

/**
 * Checks the locks that a request changes, once its input is known.
 *
 * @param isEach those that the person may not change are left out, so one permitted lock is enough
 * @throws AppError forbidden
 */
export function checkNames(names: readonly string[], { mayChange }: Pick<Runtime, "mayChange">, isEach = false): void {
  const refused = names.filter((name) => !mayChange(name));
  if (refused.length === 0 || (isEach && refused.length < names.length)) return;
  throw new AppError("forbidden", `You may not change locks of this name: ${refused[0]}`);
}

/** What an endpoint needs to know about the person who acts. */
export function actingAs(
  person: Person,
  { clusters }: Pick<Runtime, "clusters">,
): Partial<Pick<Runtime, "actor" | "mayChange" | "clusters">> {
  const { name, role, isToken } = person;
  if (name === null) return {};
  return {
    actor: `${name} (${role}${isToken === true ? ", token" : ""})`,
    clusters: () => clusters().filter(({ id }) => mayUse(person, id)),
    mayChange: (resource) => mayChange(person, resource),
  };
}

/**
 * Whether another web site made a browser send this: `Origin` or `Sec-Fetch-Site` names it. Programs send neither. A site whose own name
 * points to this machine (DNS rebinding) is refused earlier, by `refuseForeignName` in lib/server/http/requests.mjs.
 */
function isFromOtherSite({ headers, url }: Request): boolean {
  const site = headers.get("sec-fetch-site");
  if (site !== null && site !== "same-origin" && site !== "none") return true;
  const origin = headers.get("origin");
  return origin !== null && hostOf(origin) !== (headers.get("host") ?? new URL(url).host);
}

/** Host and port of an origin; null for the origin `null` of sandboxed frames. */
function hostOf(origin: string): string | null {
  return URL.canParse(origin) ? new URL(origin).host : null;
}
