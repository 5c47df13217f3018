import { afterEach, expect, test, vi } from "vitest";
import { SESSION_COOKIE } from "@/lib/access";
import { loginWaysSchema, meSchema } from "@/lib/contract";
import { Sessions, Store } from "@/lib/database";
import { readiness, singleSignOn } from "@/lib/server";
import { callApi, dataOf } from "../../support/console/api";
import { loginConsole, PASSWORD, TOKEN } from "../../support/console/login-console";
import { freePort } from "../../support/servers/redis-server";
import { until } from "../../support/until";

// Nothing listens there.
const issuer = `http://127.0.0.1:${await freePort()}`;
loginConsole({
  REDLOCK_OIDC_ISSUER: issuer,
  REDLOCK_OIDC_CLIENT_ID: "console",
  REDLOCK_OIDC_ROLES: '{ "*": "viewer" }',
});
afterEach(() => vi.restoreAllMocks());

const operator = { name: "operator", password: PASSWORD };

/** Logs in with the cookie of an earlier session, which the browser still sends. */
async function logIn(): Promise<void> {
  const old = { cookie: `${SESSION_COOKIE}=of-yesterday` };
  expect((await callApi("me", { headers: old })).status).toBe(401);
  const begun = await callApi("session", { method: "POST", headers: old, body: operator });
  expect(begun.status).toBe(200);
  const cookie = (begun.headers.get("set-cookie") ?? "").split(";")[0] ?? "";
  expect(await dataOf(callApi("me", { headers: { cookie } }), meSchema)).toMatchObject({ name: "operator" });
}

test("people can log in with a password while the store can neither be read nor written", async () => {
  for (const method of ["find", "add"] as const) {
    vi.spyOn(Sessions.prototype, method).mockRejectedValue(new Error("the database does not answer"));
  }
  await logIn();
});

test("people can log in with a password while the provider of single sign-on is down", async () => {
  const answer = await singleSignOn(new Request("http://127.0.0.1:3000/login/oidc?next=/locks"));
  expect(answer.headers.get("location")).toBe("/login?problem=unreachable&next=%2Flocks");
  expect(await dataOf(callApi("session"), loginWaysSchema)).toMatchObject({ password: true, singleSignOn: true });
  await logIn();
});

test("/readyz shows the cause of a database failure only to authenticated callers", async () => {
  const probe = (headers: HeadersInit = {}): Promise<Response> =>
    readiness(new Request("http://127.0.0.1:3000/readyz?require=database", { headers }));
  await until(async () => (await probe()).ok, "readiness");
  vi.spyOn(Store.prototype, "write").mockRejectedValue(new Error("getaddrinfo ENOTFOUND db.example.com"));
  for (const response of [await probe(), await probe({ authorization: "Bearer wrong" })]) {
    expect(response.status).toBe(503);
    expect(await response.text()).not.toContain("db.example.com");
  }
  expect(await (await probe({ authorization: `Bearer ${TOKEN}` })).text()).toContain("db.example.com");
});
