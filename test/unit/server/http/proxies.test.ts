import type { IncomingHttpHeaders, IncomingMessage } from "node:http";
import { describe, expect, test } from "vitest";
import { readEnvironment } from "@/lib/config";
import { identifyClient, trustIn } from "@/lib/server/http/proxies";

const PROXIES = ["10.0.0.0/8", "192.0.2.7", "2001:db8::/32"];

/** What is known of the client of a request from `remoteAddress`: address, protocol and host. */
function clientOf(remoteAddress: string, headers: IncomingHttpHeaders, publicUrl: URL | null = null) {
  const known: IncomingHttpHeaders = { host: "127.0.0.1:3000", ...headers };
  identifyClient({ headers: known, socket: { remoteAddress } } as IncomingMessage, trustIn(PROXIES), publicUrl);
  const { host, ...others } = known;
  const { "x-forwarded-for": address, "x-forwarded-proto": protocol, "x-forwarded-host": same, ...more } = others;
  expect([same, more]).toEqual([host, {}]);
  return [address, protocol, host];
}

const FORWARDED = { "x-forwarded-for": "8.8.8.8", "x-forwarded-proto": "https", "x-forwarded-host": "example.com" };

describe("the client of a request", () => {
  test("is what a trusted proxy says", () => {
    for (const proxy of ["10.1.2.3", "::ffff:10.1.2.3", "192.0.2.7", "2001:db8::1"])
      expect(clientOf(proxy, FORWARDED)).toEqual(["8.8.8.8", "https", "example.com"]);
  });

  test("is the sender when that is no trusted proxy", () => {
    for (const sender of ["192.0.2.8", "127.0.0.1", "2001:db9::1"])
      expect(clientOf(sender, FORWARDED)).toEqual([sender, "http", "127.0.0.1:3000"]);
  });

  test("cannot put words in front of what the proxies add", () => {
    const headers = {
      "x-forwarded-for": "1.1.1.1, 8.8.8.8, 10.0.0.1",
      "x-forwarded-proto": "http, https, http",
      "x-forwarded-host": "evil.example, example.com, inner",
    };
    expect(clientOf("10.0.0.2", headers)).toEqual(["8.8.8.8", "https", "example.com"]);
  });

  test("has an address without its port", () => {
    expect(clientOf("10.0.0.2", { "x-forwarded-for": "8.8.8.8:1234" })[0]).toBe("8.8.8.8");
    expect(clientOf("10.0.0.2", { "x-forwarded-for": "[2001:db9::1]:1234" })[0]).toBe("2001:db9::1");
  });

  test("is the proxy itself when that names no other", () => {
    expect(clientOf("10.0.0.2", { forwarded: "for=8.8.8.8", "x-forwarded-port": "1" })).toEqual([
      "10.0.0.2",
      "http",
      "127.0.0.1:3000",
    ]);
  });
});

test("REDLOCK_TRUSTED_PROXIES takes addresses and networks, and refuses names", () => {
  const { errors } = readEnvironment({
    REDLOCK_TRUSTED_PROXIES: "10.0.0.0/8, 192.0.2.7 2001:db8::/32 proxy.example 10.0.0.0/33 ::1/x",
  });
  expect(errors).toHaveLength(3);
  expect(readEnvironment({ REDLOCK_TRUSTED_PROXIES: PROXIES.join(", ") }).config.trustedProxies).toEqual(PROXIES);
});

test.each([
  ["https://example.com/locks", { host: "example.com" }, "https"],
  ["https://example.com", { host: "Example.com:443" }, "https"],
  ["https://example.com:8443", { host: "example.com" }, "https"],
  ["https://example.com", { "x-forwarded-host": "example.com" }, "https"],
  ["https://example.com", { host: "example.com:3000" }, "http"],
  ["https://localhost:8443", { host: "localhost:3000" }, "http"],
  ["http://example.com", { host: "example.com" }, "http"],
])("with the public URL %s, a request with %j uses %s", (url, headers, protocol) => {
  for (const sender of ["10.0.0.2", "127.0.0.1"]) expect(clientOf(sender, headers, new URL(url))[1]).toBe(protocol);
});
