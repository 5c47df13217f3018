import { describe, expect, test } from "vitest";
import { auditListSchema, meSchema } from "@/lib/contract";
import { metrics } from "@/lib/server";
import { callApi, dataOf, errorOf } from "../../support/console/api";
import { cookieOf, cookieOfToken, loginConsole, PASSWORD, TOKEN } from "../../support/console/login-console";

loginConsole();

describe("a console with users and tokens", () => {
  test("answers no request without a login, and names the way in", async () => {
    expect(await errorOf(callApi("locks"))).toMatchObject({ status: 401, code: "unauthenticated" });
    expect((await metrics(new Request("http://127.0.0.1:3000/metrics"))).status).toBe(401);
  });

  test("lets a person in by password, says who it is, and ends the session at the logout", async () => {
    const headers = await cookieOf("operator");
    expect(await dataOf(callApi("me", { headers }), meSchema)).toMatchObject({ name: "operator", role: "operator" });
    expect((await callApi("session", { method: "DELETE", headers })).status).toBe(200);
    expect((await callApi("me", { headers })).status).toBe(401);
  });

  test("keeps the cookie from scripts and other sites, and behind TLS from connections without it", async () => {
    const cookieBehind = async (protocol: string) => {
      const headers = { "x-forwarded-proto": protocol };
      const body = { name: "viewer", password: PASSWORD };
      return (await callApi("session", { method: "POST", headers, body })).headers.get("set-cookie");
    };
    expect(await cookieBehind("http")).toMatch(/; HttpOnly; SameSite=Lax$/);
    expect(await cookieBehind("https")).toMatch(/; HttpOnly; SameSite=Lax; Secure$/);
  });

  test("lets a program in by its token", async () => {
    const me = (token: string) => callApi("me", { headers: { authorization: `Bearer ${token}` } });
    expect(await dataOf(me(TOKEN), meSchema)).toMatchObject({ name: "deploy", role: "operator" });
    expect((await me("another")).status).toBe(401);
  });

  test("lets a browser in by a token in the body of the request only, and limits wrong ones", async () => {
    const logIn = (token: string, address: string) =>
      callApi("session", { method: "POST", headers: { "x-forwarded-for": address }, body: { token } });
    const begun = await logIn(TOKEN, "10.0.0.3");
    expect(await dataOf(begun.clone(), meSchema)).toMatchObject({ name: "deploy", role: "operator" });
    const setCookie = begun.headers.get("set-cookie") ?? "";
    expect(setCookie).toContain("HttpOnly");
    expect(setCookie).not.toContain(TOKEN);
    expect((await callApi(`session?token=${TOKEN}`, { method: "POST", body: {} })).status).toBe(400);
    const statuses: number[] = [];
    for (let count = 0; count < 11; count += 1) statuses.push((await logIn("wrong", "10.0.0.4")).status);
    expect(statuses).toEqual([...Array(10).fill(401), 429]);
  });

  test("ends an event stream with the session of its reader", async () => {
    const headers = await cookieOf("viewer");
    const stream = await callApi("events?limit=1", { headers });
    let text = "";
    const write = (chunk: Uint8Array): void => {
      text += Buffer.from(chunk).toString();
    };
    const ended = stream.body?.pipeTo(new WritableStream({ write }));
    await expect.poll(() => text).toContain("event: snapshot");
    await callApi("session", { method: "DELETE", headers });
    // The end would otherwise never come.
    await expect(ended).resolves.toBeUndefined();
  });

  test("names the person, the role and the token in the record", async () => {
    const body = { resources: ["recorded"], ttlMs: 1000 };
    const senders = [await cookieOf("operator"), await cookieOfToken(), { authorization: `Bearer ${TOKEN}` }];
    for (const headers of senders) await callApi("locks", { method: "POST", headers, body });
    const { entries } = await dataOf(callApi("audit?resource=recorded", { headers: senders[0] }), auditListSchema);
    expect(new Set(entries.map(({ actor }) => actor))).toEqual(
      new Set(["operator (operator)", "deploy (operator, token)"]),
    );
  });

  test("lets a person act on the permitted part of a selection, and says which locks were left out", async () => {
    const headers = await cookieOf("admin of orders");
    const items = ["pay:1", "orders:1"].map((resource) => ({ resource, fingerprint: "01234567" }));
    const answer = await callApi("locks/bulk/revoke", { method: "POST", headers, body: { items, reason: "stuck" } });
    const { data } = await answer.json();
    expect(data.items).toMatchObject([
      { resource: "pay:1", error: { code: "forbidden" } },
      { resource: "orders:1", error: { code: "lock_changed" } },
    ]);
  });

  test.each([
    ["correct", PASSWORD, "10.0.0.5", Array(12).fill(200)],
    ["wrong", "wrong", "10.0.0.6", [...Array(10).fill(401), 429, 429]],
  ])("counts only the failures among twelve %s logins that arrive together", async (_, password, address, expected) => {
    const sent = { method: "POST", headers: { "x-forwarded-for": address }, body: { name: "viewer", password } };
    const answers = await Promise.all(Array.from({ length: 12 }, () => callApi("session", sent)));
    expect(answers.map(({ status }) => status).toSorted()).toEqual(expected);
  });

  test("limits wrong passwords for a name from one address, and not from another", async () => {
    const attempt = (address: string, password: string) =>
      callApi("session", {
        method: "POST",
        headers: { "x-forwarded-for": address },
        body: { name: "admin", password },
      });
    const statuses: number[] = [];
    for (let count = 0; count < 11; count += 1) statuses.push((await attempt("10.0.0.1", "wrong")).status);
    expect(statuses).toEqual([...Array(10).fill(401), 429]);
    const refused = await attempt("10.0.0.1", PASSWORD);
    expect(refused.status).toBe(429);
    expect(Number(refused.headers.get("retry-after"))).toBeGreaterThan(1);
    expect((await attempt("10.0.0.2", PASSWORD)).status).toBe(200);
  });
});
