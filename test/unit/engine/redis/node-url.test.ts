import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { readEnvironment } from "@/lib/config";
import { maskUrl, membersOf, parseNodeUrl } from "@/lib/engine/redis";
import { runs } from "../../../support/soak";

describe("parseNodeUrl", () => {
  test.each([
    ["redis://127.0.0.1:7001", { id: "127.0.0.1:7001", address: "127.0.0.1:7001", database: 0 }],
    ["redis://cache.internal", { id: "cache.internal:6379", address: "cache.internal:6379", database: 0 }],
    ["redis://127.0.0.1:7001/3#a", { id: "a", address: "127.0.0.1:7001", database: 3 }],
    ["redis://127.0.0.1:7001/?db=4#rack%201", { id: "rack 1", address: "127.0.0.1:7001", database: 4 }],
    ["redis://[::1]:7001#six", { id: "six", address: "[::1]:7001", database: 0 }],
    ["redis+unix:///run/redis.sock?db=2#u", { id: "u", address: "/run/redis.sock", database: 2 }],
    ["redis+unix://user:secret@/run/my%20redis.sock", { id: "/run/my redis.sock", address: "/run/my redis.sock" }],
  ])("reads %s", (url, expected) => {
    expect(parseNodeUrl(url)).toMatchObject(expected);
  });

  test("reads the Sentinels of a master, whose order does not matter to the restart guard", () => {
    const url = "sentinel://u:p@h1,[::1]:5/my%20master/3?sentinel_user=su&sentinel_password=sp#a";
    const { connect, sentinels, ...rest } = parseNodeUrl(url);
    expect(rest).toEqual({
      id: "a",
      address: "my master",
      place: "sentinel my master of [::1]:5,h1:26379",
      database: 3,
    });
    expect(connect).toMatchObject({ username: "u", password: "p", db: 3 });
    expect(sentinels).toMatchObject([
      { address: "h1:26379", connect: { host: "h1", port: 26379, username: "su", password: "sp" } },
      { address: "[::1]:5", connect: { host: "::1", port: 5 } },
    ]);
    expect(membersOf(["sentinel://b,a/m"])).toEqual(membersOf(["sentinel://a,b/m"]));
    expect(membersOf(["sentinel://b,a/m"])).not.toEqual(membersOf(["sentinel://a,b/n"]));
  });

  test("takes user and password, with their escapes undone, and shows them nowhere else", () => {
    const endpoint = parseNodeUrl("redis://loc%40l:p%3Ass%2Fword@h:1/2#a");
    expect(endpoint.connect).toMatchObject({ host: "h", port: 1, db: 2, username: "loc@l", password: "p:ss/word" });
    expect(JSON.stringify({ ...endpoint, connect: null })).not.toMatch(/loc@l|p:ss/);
    expect(parseNodeUrl("redis://:secret@h:1").connect).toEqual({
      host: "h",
      port: 1,
      db: 0,
      password: "secret",
      Connector: expect.any(Function),
    });
  });

  test("rediss:// asks for TLS, and names the host to it only when it is a name", () => {
    expect(parseNodeUrl("rediss://h:1").connect).toMatchObject({ tls: { servername: "h" } });
    expect(parseNodeUrl("rediss://10.0.0.1:1").connect).toMatchObject({ tls: {} });
    expect(parseNodeUrl("redis://h:1").connect).not.toHaveProperty("tls");
  });

  test.each([
    ["redis+sentinel://user:secret@h:26379/mymaster", /use redis:\/\/, rediss:\/\/ or sentinel:\/\//],
    ["sentinel://user:secret@h:26379", /host2:26379\/NAME/],
    ["sentinel://user:secret@h:1,h2:x/mymaster", /host:port, separated by commas/],
    ["redis://user:secret@h:1?sentinel_password=secret", /require sentinel/],
    ["redis+cluster://user:secret@h:7000", /address of one member/],
    ["http://user:secret@h:7000", /not a supported scheme/],
    ["redis://user:secret@h:7000/x", /a database number/],
    ["redis://user:secret@h:7000/-1", /a database number/],
    ["redis://user:secret@h:7000?pool=5", /supported query options are db/],
    ["redis://user:secret@h:7000?cacert=/a.pem", /require rediss/],
    ["redis://user:secret@h:7000?password_file=/a", /not both/],
    ["redis://user:secret@h:70000", /not a URL/],
    ["redis://user:secret%zz@h:1", /%25/],
    ["redis+unix://user:secret@run/redis.sock", /absolute path/],
    ["redis://1:2/secret@h", /encode .* \/ as %2F/],
    ["redis://:57#secret@h", /encode .* # as %23/],
    ["redis://:57#secret", /not a URL/],
    ["redis://a,b", /one host/],
    ["redis://h:7000?password=secret", /redis:\/\/:password@host:port/],
    ["redis://h:7000?secret@h", /encode .* \? as %3F/],
    ["user:secret@h:7000", /not a supported scheme|not a URL/],
    ["", /not a URL/],
  ])("refuses %s with a sentence that does not contain the password", (url, message) => {
    expect(() => parseNodeUrl(url)).toThrow(RangeError);
    expect(() => parseNodeUrl(url)).toThrow(message);
    try {
      parseNodeUrl(url);
    } catch (error) {
      expect(String(error)).not.toContain("secret");
      expect(error).not.toHaveProperty("cause");
    }
  });
});

test("what the settings let pass can be dialled: else npm run config calls a list right that npm start refuses", async () => {
  const scheme = fc.constantFrom("redis://h", "redis://", "rediss://", "redis+unix://", "redis+unix:///");
  const words = "h localhost [::1] : / ? # @ & % 1 99999999999 db= pool= %2F %FF é \\ | <".split(" ");
  const parts = fc.array(fc.constantFrom(...words), { maxLength: 8 });
  await fc.assert(
    fc.property(scheme, parts, (start, rest) => {
      const { config, errors } = readEnvironment({ REDLOCK_NODES: start + rest.join("") });
      if (errors.length === 0) config.nodes?.forEach(parseNodeUrl);
    }),
    { numRuns: runs(500, 50_000) },
  );
});

describe("maskUrl", () => {
  test.each([
    ["redis://user:secret@h:1/2#a", "redis://***@h:1/2#a"],
    ["redis://:secret@h:1", "redis://***@h:1"],
    ["redis://user:sec@ret@h:1", "redis://***@h:1"],
    ["redis://user:sec/ret@h:1/3", "redis://***@h:1/3"],
    ["redis+unix://user:secret@/run/s", "redis+unix://***@/run/s"],
    ["redis://h:1/2#a", "redis://h:1/2#a"],
    ["redis+unix:///run/s?db=2#a", "redis+unix:///run/s?db=2#a"],
    ["redis://[::1]:7001#six", "redis://[::1]:7001#six"],
    ["secret@h", "***@h"],
    ["redis:/:secret@h:1", "***@h:1"],
    ["redis://user:secret", "redis://user:***"],
    ["redis://:12#34", "redis://:***"],
    ["redis://h:1?db=3&password=secret#a", "redis://h:1?db=3&password=***"],
    ["redis://h:1?secret", "redis://h:1?***"],
    ["sentinel://u:secret@h:1,h2:2/m#a", "sentinel://***@h:1,h2:2/m#a"],
    [
      "sentinel://h:1,h2:2/m?sentinel_user=u&sentinel_password=secret#a",
      "sentinel://h:1,h2:2/m?sentinel_user=u&sentinel_password=***",
    ],
    ["sentinel://user:secret/m", "sentinel://user:***"],
    ["rediss://h:1?cacert=/a.pem&key=~/k.pem#a", "rediss://h:1?cacert=/a.pem&key=~/k.pem#a"],
    ["rediss://h:1?cacert=/a.pem&key=secret#a", "rediss://h:1?cacert=/a.pem&key=***"],
  ])("%s becomes %s", (url, masked) => {
    expect(maskUrl(url)).toBe(masked);
  });
});
