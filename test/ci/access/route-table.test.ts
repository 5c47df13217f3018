import { afterEach, beforeAll, describe, expect, test, vi } from "vitest";
import { ROLES } from "@/lib/contract";
import { getConsole, openApi } from "@/lib/server";
import { callApi } from "../../support/console/api";
import { cookieOf, loginConsole } from "../../support/console/login-console";
import { openAccess } from "../../support/fakes/open-access";

interface Change {
  readonly role: (typeof ROLES)[number];
  /** A valid body about the lock of this name, where the request changes single locks. */
  readonly bodyFor?: (name: string) => object;
}

const [fingerprint, reason] = ["01234567", "stuck"];
const lock: Change = { role: "operator", bodyFor: () => ({ fingerprint, reason }) };
const bulk: Change = { role: "operator", bodyFor: (resource) => ({ reason, items: [{ resource, fingerprint }] }) };
const operator: Change = { role: "operator" };
const admin: Change = { role: "admin" };

/** Every request that changes something. One that is missing here fails the first test. */
const CHANGES: Readonly<Record<string, Change>> = {
  "POST /locks": { role: "operator", bodyFor: (name) => ({ resources: [name], ttlMs: 1000 }) },
  "POST /locks/{id}/extend": { role: "operator", bodyFor: () => ({ token: "unknown", ttlMs: 1000 }) },
  "POST /locks/{id}/release": { role: "operator", bodyFor: () => ({ token: "unknown" }) },
  "POST /locks/{id}/force-expire": lock,
  "POST /locks/{id}/revoke": lock,
  "POST /locks/{id}/undo": { role: "operator", bodyFor: () => ({}) },
  "POST /trace": { role: "admin" },
  "DELETE /trace/running": admin,
  "POST /locks/{id}/trace": { role: "admin", bodyFor: () => ({ durationMs: 1 }) },
  "POST /locks/{id}/request-release": lock,
  "POST /locks/{id}/notes": { role: "operator", bodyFor: () => ({ text: "seen" }) },
  "DELETE /locks/{id}/notes/{note}": { role: "operator", bodyFor: () => ({}) },
  "POST /locks/bulk/force-expire": bulk,
  "POST /locks/bulk/revoke": bulk,
  "POST /rules": { role: "admin", bodyFor: (pattern) => ({ pattern, kind: "locks" }) },
  "DELETE /rules/{rule}": admin,
  "POST /alerts/mutes": {
    role: "operator",
    bodyFor: (resource) => ({ resource, until: new Date(Date.now() + 60_000).toISOString() }),
  },
  "DELETE /alerts/mutes/{mute}": operator,
  "POST /alerts/test": operator,
  "POST /cluster/bootstrap": admin,
  "POST /cluster/nodes/{node}/drain": admin,
  "DELETE /cluster/nodes/{node}/drain": admin,
  "POST /cluster/nodes/{node}/faults": admin,
  "DELETE /cluster/nodes/{node}/faults": admin,
  "POST /demonstration": admin,
  "POST /lab/runs": admin,
  "DELETE /lab/runs/{run}": admin,
  "POST /lab/runs/{run}/driver": admin,
  "POST /lab/runs/{run}/commands": admin,
};
const READ_ROLES: Readonly<Record<string, Change["role"]>> = {
  "GET /keys": "operator",
  "GET /discovery/databases": "operator",
  "GET /trace": "admin",
  "GET /trace/running": "admin",
};
/** They are about the session of their sender only. */
const OF_SESSION = ["GET /session", "POST /session", "DELETE /session"];
/** They are about the whole console. */
const OF_CONSOLE = ["GET /me", "GET /clusters"];
/** connections.test.ts has their other limits. */
const OF_CONNECTIONS = ["POST /connections", "GET /connections", "DELETE /connections/{connection}"];

/** key-values.test.ts has its rules. */
const OF_VALUES = "POST /locks/{id}/value";

const { paths } = openApi() as { readonly paths: Readonly<Record<string, object>> };
const ROUTES = Object.entries(paths)
  .filter(([path]) => path.startsWith("/api/v1") && !path.includes("/connections"))
  .flatMap(([path, methods]) => Object.keys(methods).map((method) => `${method.toUpperCase()} ${path.slice(7)}`))
  .filter((route) => route !== OF_VALUES);
const isRead = (route: string) => route.startsWith("GET ") || route === "POST /holds/search";
const READS = ROUTES.filter((route) => isRead(route) && !OF_SESSION.includes(route));

loginConsole();

/** The error code of a refusal by role, mode or limit; `allowed` for every other answer, also to a request that asks for nothing sensible. */
async function answerTo(route: string, headers: Record<string, string>, name?: string): Promise<string> {
  const [method = "", path = ""] = route.split(" ");
  const { bodyFor } = CHANGES[route] ?? {};
  const filled = path
    .slice(1)
    .replace("{id}", encodeURIComponent(name ?? "x"))
    .replace(/\{\w+\}/g, "none");
  // Without a body, a trace would last for its default duration.
  const unnamedBody = /^POST .*\/trace$/.test(route) ? { durationMs: 1 } : undefined;
  const body = name === undefined || method === "DELETE" ? unnamedBody : bodyFor?.(name);
  // HEAD reads like GET, but does not open a stream.
  const response = await callApi(filled, { method: method === "GET" ? "HEAD" : method, headers, body });
  // A name is only checked in a valid body.
  if (name !== undefined && response.status === 400) return await response.text();
  if (![401, 403].includes(response.status)) return "allowed";
  return (await response.json()).error.code;
}

async function answersTo(routes: readonly string[], headers: Record<string, string>, name?: string) {
  const answers: Record<string, string> = {};
  for (const route of routes) answers[route] = await answerTo(route, headers, name);
  return answers;
}

const all = (routes: readonly string[], answer: string) => Object.fromEntries(routes.map((route) => [route, answer]));
const changes = Object.keys(CHANGES);

/** The same console with other settings. */
async function change(settings: object): Promise<void> {
  const console = await getConsole();
  const clusters = console.clusters.map((cluster) => ({ ...cluster, config: { ...cluster.config, ...settings } }));
  vi.stubGlobal(
    "__redlockInstance",
    Promise.resolve({ ...console, access: openAccess, clusters, config: { ...console.config, ...settings } }),
  );
}
afterEach(() => vi.unstubAllGlobals());

test("the table has every request that changes something", () => {
  const others = ROUTES.filter((route) => !READS.includes(route) && !OF_SESSION.includes(route));
  expect(changes.toSorted()).toEqual(others.toSorted());
});

test("without a login configured everybody may do everything", async () => {
  await change({});
  expect(await answersTo([...READS, ...changes], {})).toEqual(all([...READS, ...changes], "allowed"));
});

test("nobody has connections where the nodes come from settings", async () => {
  expect(await answersTo(OF_CONNECTIONS, {})).toEqual(all(OF_CONNECTIONS, "unauthenticated"));
  const headers = await cookieOf("admin");
  const body = { id: "own", nodes: "127.0.0.1:1" };
  expect((await callApi("connections", { method: "POST", headers, body })).status).toBe(403);
  expect(await answersTo(OF_CONNECTIONS.slice(1), headers)).toEqual(all(OF_CONNECTIONS.slice(1), "forbidden"));
});

test("a read-only console refuses every change", async () => {
  await change({ readOnly: true });
  expect(await answersTo(changes, {})).toEqual(all(changes, "read_only"));
});

test("without a login every request is refused", async () => {
  expect(await answersTo([...READS, ...changes], {})).toEqual(all([...READS, ...changes], "unauthenticated"));
});

describe("a person who has logged in", () => {
  const sessions = new Map<string, { readonly cookie: string }>();
  const as = (name: string) => ({ ...sessions.get(name) });
  beforeAll(async () => {
    for (const name of [...ROLES, "admin of orders", "admin elsewhere"]) sessions.set(name, await cookieOf(name));
  });

  test.each(ROLES)("may as %s do what the table says", async (role) => {
    const isAllowed = (route: string) =>
      ROLES.indexOf(role) >= ROLES.indexOf(CHANGES[route]?.role ?? READ_ROLES[route] ?? "viewer");
    const routes = [...READS, ...changes];
    const expected = routes.map((route) => [route, isAllowed(route) ? "allowed" : "forbidden"]);
    expect(await answersTo(routes, as(role))).toEqual(Object.fromEntries(expected));
  });

  test("may not be sent by another site", async () => {
    const headers = { ...as("admin"), origin: "https://evil.example" };
    expect(await answersTo(changes, headers)).toEqual(all(changes, "cross_origin"));
  });

  test("changes only locks of permitted names, and nothing else", async () => {
    const ofLocks = changes.filter((route) => CHANGES[route]?.bodyFor !== undefined);
    const others = changes.filter((route) => !ofLocks.includes(route));
    const headers = as("admin of orders");
    expect(await answersTo(ofLocks, headers, "orders:1")).toEqual(all(ofLocks, "allowed"));
    expect(await answersTo(ofLocks, headers, "pay:1")).toEqual(all(ofLocks, "forbidden"));
    expect(await answersTo([...READS, ...others], headers)).toEqual({
      ...all(READS, "allowed"),
      ...all(others, "forbidden"),
      // Decided by the pattern of the rule, and this rule does not exist.
      "DELETE /rules/{rule}": "allowed",
      // It stops only a trace of the same person.
      "DELETE /trace/running": "allowed",
    });
  });

  test("uses only permitted clusters", async () => {
    const routes = [...READS, ...changes];
    expect(await answersTo(routes, as("admin elsewhere"))).toEqual({
      ...all(routes, "forbidden"),
      ...all(OF_CONSOLE, "allowed"),
    });
  });
});
