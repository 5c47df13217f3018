import { request as ask, createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { readEnvironment } from "@/lib/config";
import {
  refuseForeignName,
  refuseForwarded,
  refuseMalformed,
  refuseStopping,
  setRequestId,
} from "../../../../lib/server/http/requests";

let server: Server;
let url: string;
let config = { host: "127.0.0.1", allowedHosts: ["locks.example.com"] };
beforeAll(async () => {
  // Stands for Next, which answers what no route does: the id is all this is about.
  server = createServer((request, response) => {
    setRequestId(request, response);
    if (!refuseForeignName(request, response, config) && !refuseMalformed(request, response))
      response.end(request.headers["x-request-id"]);
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
});
afterAll(() => server.close());

/** As it is written: fetch chooses the name itself and mends the path. */
function send(path: string, { method = "GET", host = "localhost" } = {}): Promise<{ status?: number; text: string }> {
  const { port } = server.address() as AddressInfo;
  return new Promise((resolve, reject) => {
    const sent = ask({ host: "127.0.0.1", port, path, method, headers: { host } }, async (response) => {
      const text = (await response.toArray()).join("");
      resolve({ status: response.statusCode, text });
    });
    sent.on("error", reject).end();
  });
}

test.each([
  ["is kept when it is a sane one", "trace-1", /^trace-1$/],
  ["is replaced when it is none", "a b; c", /^[0-9a-f-]{36}$/],
  ["is replaced when it is too long", "x".repeat(129), /^[0-9a-f-]{36}$/],
  ["is made when there is none", undefined, /^[0-9a-f-]{36}$/],
])("the id of a request %s, and is on every answer", async (_, id, expected) => {
  const response = await fetch(url, { method: "OPTIONS", headers: id === undefined ? {} : { "x-request-id": id } });
  expect(response.headers.get("x-request-id")).toMatch(expected);
  expect(await response.text()).toBe(response.headers.get("x-request-id"));
});

test.each(["/api/v1/locks/100%", "/api/v1/locks/%FF"])(
  "%s is refused with an envelope and the way out",
  async (path) => {
    const response = await fetch(url + path);
    expect(response.status).toBe(400);
    const { error } = await response.json();
    expect(error).toMatchObject({ code: "invalid_request", requestId: response.headers.get("x-request-id") });
    expect(error.details[0].rule).toContain("%25");
  },
);

test("a method that no route can have is refused with an envelope, too", async () => {
  const response = await fetch(url, { method: "PROPFIND" });
  expect(response.headers.get("allow")).toContain("GET");
  expect((await response.json()).error).toMatchObject({ code: "method_not_allowed" });
});

test("OPTIONS * is told what the server can do", async () => {
  expect(await send("*", { method: "OPTIONS" })).toEqual({ status: 204, text: "" });
});

describe("a web site that points its own name here", () => {
  const foreign = { host: "evil.example:3000" };

  test.each(["/", "/locks", "/api/v1/locks", "/metrics", "/healthz/../api/v1/locks"])(
    "gets nothing of %s",
    async (path) => {
      const { status, text } = await send(path, foreign);
      expect([status, JSON.parse(text).error.code]).toEqual([403, "cross_origin"]);
      expect(text).toContain(`use http://127.0.0.1:${(server.address() as AddressInfo).port}`);
    },
  );

  test("may learn that the console lives, as every probe", async () => {
    for (const path of ["/healthz", "/readyz?x"]) expect((await send(path, foreign)).status).toBe(200);
  });

  test("is not told from others where other machines reach the console by names of its own", async () => {
    const before = config;
    config = { ...config, host: "0.0.0.0" };
    const { status } = await send("/", foreign);
    config = before;
    expect(status).toBe(200);
  });

  test.each([
    "localhost:3000",
    "console.localhost",
    "127.0.0.1:3000",
    "[::1]:3000",
    "10.0.0.7",
    "[fe80::1]:80",
    "Locks.example.com",
    "",
  ])("is not what asks for %j", async (host) => {
    expect((await send("/", { host })).status).toBe(200);
  });
});

test.each<[Record<string, string>, string, string, number]>([
  [{}, "/api/v1/locks", "x-forwarded-for", 403],
  [{}, "/", "x-forwarded-proto", 403],
  [{}, "/metrics", "forwarded", 403],
  [{}, "/", "x-real-ip", 403],
  [{ REDLOCK_TRUSTED_PROXIES: "127.0.0.1" }, "/", "x-forwarded-for", 403],
  [{}, "/", "x-request-id", 200],
  [{}, "/healthz", "x-forwarded-for", 200],
  [{}, "/readyz?require=database", "x-forwarded-for", 200],
  [{ REDLOCK_TOKENS: "[]" }, "/", "x-forwarded-for", 200],
  [{ REDLOCK_ALLOWED_HOSTS: "locks.example.com" }, "/", "x-forwarded-for", 200],
  [{ REDLOCK_ALLOW_INSECURE: "1" }, "/", "x-forwarded-for", 200],
])("a proxy's request needs a console with a login: with %j, %s with %s gets %i", async (env, path, header, status) => {
  const { config } = readEnvironment(env);
  const own = createServer((request, response) => refuseForwarded(request, response, config) || response.end());
  onTestFinished(() => void own.close());
  await new Promise<void>((resolve) => own.listen(0, "127.0.0.1", resolve));
  const { port } = own.address() as AddressInfo;
  const response = await fetch(`http://127.0.0.1:${port}${path}`, { headers: { [header]: "192.0.2.1" } });
  expect(response.status).toBe(status);
  expect(await response.text()).toMatch(status === 403 ? /Set REDLOCK_USERS.*REDLOCK_ALLOW_INSECURE/ : /^$/);
});

test("a console that stops refuses with 503, says when to come again, and ends the connection; a person reads a sentence", async () => {
  const stopping = createServer((request, response) => {
    setRequestId(request, response);
    refuseStopping(request, response);
  });
  await new Promise<void>((resolve) => stopping.listen(0, "127.0.0.1", resolve));
  const ask = (accept: string) =>
    fetch(`http://127.0.0.1:${(stopping.address() as AddressInfo).port}/locks`, { headers: { accept } });
  const response = await ask("*/*");
  expect([response.status, response.headers.get("retry-after"), response.headers.get("connection")]).toEqual([
    503,
    "5",
    "close",
  ]);
  expect((await response.json()).error).toMatchObject({
    code: "stopping",
    requestId: response.headers.get("x-request-id"),
  });
  expect(await (await ask("text/html,*/*")).text()).toMatch(/^The console is shutting down\./);
  stopping.close();
});
