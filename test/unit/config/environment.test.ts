import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { maskedLines, readEnvironment } from "@/lib/config";
import { isLoopback } from "@/lib/contract";

describe("the environment", () => {
  test("has a default for everything", () => {
    const { config, warnings, errors } = readEnvironment({});
    expect(config).toEqual({
      nodes: null,
      clusters: null,
      consoleUrl: null,
      httpProxy: null,
      httpsProxy: null,
      noProxy: null,
      keyPatterns: null,
      layouts: [],
      host: "127.0.0.1",
      port: 3000,
      publicUrl: "http://127.0.0.1:3000",
      nodeTimeoutMs: 50,
      identifyHolders: false,
      showValues: true,
      idleCheckMs: 10_000,
      maxTtlMs: 60_000,
      clockErrorMs: 0,
      isNodeTimeoutFixed: false,
      refusesLongerTtl: false,
      guard: "full",
      isGuardChosen: false,
      isPublicUrlSet: false,
      isStoreLimitSet: false,
      provider: null,
      readOnly: false,
      lab: true,
      environment: null,
      allowInsecure: false,
      hasLogin: false,
      exposure: null,
      users: [],
      tokens: [],
      token: null,
      metricsOpen: false,
      allowedHosts: [],
      basePath: "",
      trustedProxies: [],
      dataDir: "./data",
      databaseUrl: null,
      retentionMs: 7 * 24 * 60 * 60 * 1000,
      storeMaxMb: 500,
      alerts: [],
      logLevel: "info",
      logFormat: "json",
    });
    expect([warnings, errors]).toEqual([[], []]);
    expect(readEnvironment({}, { isTerminal: true }).config.logFormat).toBe("pretty");
  });

  test.each([
    [
      { REDLOCK_NODES: "redis://a:1#a, redis://b:1\nrediss://c:1#c" },
      { nodes: ["redis://a:1#a", "redis://b:1", "rediss://c:1#c"] },
    ],
    [
      { REDLOCK_NODES: "redis+unix://user:word@/run/redis.sock?db=2#a" },
      { nodes: ["redis+unix://user:word@/run/redis.sock?db=2#a"] },
    ],
    [{ REDLOCK_NODES: "redis://a:1#a" }, { guard: "auto", isGuardChosen: false }],
    [{ REDLOCK_NODES: "redis://a:1#a", REDLOCK_GUARD: "full" }, { guard: "full" }],
    [{ REDLOCK_GUARD: "connection" }, { guard: "connection" }],
    [{ REDLOCK_MAX_TTL_MS: "5000" }, { maxTtlMs: 5000, refusesLongerTtl: true }],
    [{ REDLOCK_NODE_TIMEOUT_MS: "50" }, { nodeTimeoutMs: 50, isNodeTimeoutFixed: true }],
    [{ REDLOCK_CLOCK_ERROR_MS: "250" }, { clockErrorMs: 250 }],
    [{ HOST: "0.0.0.0", REDLOCK_ALLOW_INSECURE: "1" }, { host: "0.0.0.0" }],
  ])("reads %j as %j", (env, config) => {
    expect(readEnvironment(env as Record<string, string>)).toMatchObject({ errors: [], config });
  });

  test("reads a secret from a file, and refuses both at once", () => {
    const readFile = () => "redis://:secret@a:1#a\n";
    expect(readEnvironment({ REDLOCK_NODES_FILE: "/run/nodes" }, { readFile }).config.nodes).toEqual([
      "redis://:secret@a:1#a",
    ]);
    const both = readEnvironment({ REDLOCK_NODES_FILE: "/run/nodes", REDLOCK_NODES: "redis://a:1" }, { readFile });
    expect(both.errors[0]).toContain("both set");
    expect(readEnvironment({ REDLOCK_NODES_FILE: "/does/not/exist" }).errors[0]).toContain("ENOENT");
  });

  test("an empty file of masters is a mistake: it would start the embedded cluster", () => {
    const { errors } = readEnvironment({ REDLOCK_NODES_FILE: "/run/nodes" }, { readFile: () => " \n" });
    expect(errors).toEqual(["REDLOCK_NODES_FILE points to /run/nodes, which is empty."]);
  });

  test.each([
    ["UTF-8", (text: string) => Buffer.from(text)],
    ["UTF-8 with a byte-order mark", (text: string) => Buffer.from(`\ufeff${text}`)],
  ])("reads files in %s", (_, encode) => {
    const folder = mkdtempSync(join(tmpdir(), "redlock-files-"));
    const [nodes, layouts] = [join(folder, "nodes.txt"), join(folder, "layouts.json")];
    writeFileSync(nodes, encode("redis://a:1#zurich\r\n"));
    writeFileSync(layouts, encode('[{ "id": "pay", "label": "Büro", "pattern": "pay:*", "type": "string" }]'));
    const { config, errors } = readEnvironment({ REDLOCK_NODES_FILE: nodes, REDLOCK_LAYOUTS: layouts });
    rmSync(folder, { recursive: true });
    expect(errors).toEqual([]);
    expect([config.nodes, config.layouts[0]?.label]).toEqual([["redis://a:1#zurich"], "Büro"]);
  });

  test.each([
    [{ PORT: "http" }, "PORT"],
    [{ PORT: "70000" }, "PORT"],
    [{ REDLOCK_NODE_TIMEOUT_MS: "0" }, "REDLOCK_NODE_TIMEOUT_MS"],
    [{ REDLOCK_NODE_TIMEOUT_MS: "5.5" }, "REDLOCK_NODE_TIMEOUT_MS"],
    [{ REDLOCK_CLOCK_ERROR_MS: "-1" }, "REDLOCK_CLOCK_ERROR_MS"],
    [{ REDLOCK_CLOCK_ERROR_MS: "30000" }, "no validity even at the maximum of 60000 ms"],
    [{ REDLOCK_CLOCK_ERROR_MS: "500", REDLOCK_MAX_TTL_MS: "1000" }, "(REDLOCK_MAX_TTL_MS)"],
    [{ REDLOCK_READ_ONLY: "maybe" }, "REDLOCK_READ_ONLY"],
    [{ REDLOCK_ALLOWED_HOSTS: "a.example https://b.example" }, 'has "https://b.example"'],
    [{ REDLOCK_LAB: "maybe" }, "REDLOCK_LAB"],
    [{ REDLOCK_GUARD: "maybe" }, "one of auto, full, connection, off"],
    [{ REDLOCK_LOG_LEVEL: "loud" }, "REDLOCK_LOG_LEVEL"],
    [{ REDLOCK_NODES: "memcached://a:1" }, "entry 1"],
    [{ REDLOCK_NODES: "redis+cluster://a:1" }, "address of one member"],
    [{ REDLOCK_NODES: "sentinel://a:1,b:2" }, "the Sentinel master name"],
    [{ REDLOCK_NODES: "sentinel://a,b/x#x sentinel://b,c/x#y", REDLOCK_GUARD: "full" }, "listed twice"],
    [{ REDLOCK_NODES: "redis://a:1#x redis://b:1#x" }, "used twice"],
    [{ REDLOCK_NODES: "redis://a:1#x redis://a:1/3#y" }, "listed twice"],
    [{ REDLOCK_NODES: "redis://a redis://u:p@a:6379#y" }, "listed twice"],
    [{ REDLOCK_NODES: " , " }, "lists no nodes"],
    [{ REDLOCK_NODES: "redis://a:1#%zz" }, "%25"],
    [{ REDLOCK_NODES: "redis://a:1/abc" }, "database number"],
    [{ REDLOCK_NODES: "redis://a:1/2147483648" }, "database number"],
    [{ REDLOCK_NODES: "redis://a:1?db=" }, "database number"],
    [{ REDLOCK_NODES: "redis://a:1?password=x" }, "redis://:password@host:port"],
    [{ REDLOCK_NODES: "redis+unix://run/redis.sock" }, "absolute path"],
    [{ REDLOCK_USERS: "admin" }, "REDLOCK_USERS"],
    [{ REDLOCK_OIDC_ISSUER: "https://id" }, "REDLOCK_OIDC_ROLES is missing"],
    [{ REDLOCK_OIDC_ROLES: '{ "*": "viewer" }' }, "REDLOCK_OIDC_ISSUER is missing"],
    [{ REDLOCK_OIDC_ISSUER: "http://login.example.com" }, "HTTPS URL"],
    [{ REDLOCK_OIDC_ROLES: '["viewer"]' }, "each group to a role"],
    [{ REDLOCK_OIDC_ROLES: '{ "sre": "root" }' }, "sre: role must be one of viewer, operator, admin"],
    [{ REDLOCK_OIDC_ROLES: '{ "sre": { "role": "admin", "pattern": "a" } }' }, "sre: unknown field pattern"],
    [{ HOST: "0.0.0.0", REDLOCK_DATABASE_URL: "postgres://db/console" }, "REDLOCK_ALLOW_INSECURE"],
    [{ REDLOCK_ALLOWED_HOSTS: "a.example", REDLOCK_DATABASE_URL: "postgres://db/console" }, "HOSTS has a.example"],
  ])("refuses %j with a sentence", (env, part) => {
    const { errors } = readEnvironment(env);
    expect(errors.join("\n")).toContain(part);
  });

  test("warns of a name that does nothing, with the nearest one", () => {
    const { warnings, errors } = readEnvironment({ REDLOCK_NODE: "redis://a:1" });
    expect(warnings).toEqual([expect.stringContaining("Did you mean REDLOCK_NODES")]);
    expect(errors).toEqual([]);
  });

  test("takes the place of the store and its limits, and hides the password", () => {
    const REDLOCK_DATABASE_URL = "postgres://console:secret@db/locks";
    const result = readEnvironment({ REDLOCK_DATABASE_URL, REDLOCK_RETENTION: "30d", REDLOCK_STORE_MAX_MB: "2000" });
    const { databaseUrl, retentionMs, storeMaxMb } = result.config;
    expect([databaseUrl, retentionMs / 86_400_000, storeMaxMb]).toEqual([REDLOCK_DATABASE_URL, 30, 2000]);
    expect(maskedLines(result).join("\n")).not.toContain("secret");
    // Other consoles may write to the same database: only a limit that was set deletes actions there.
    expect(readEnvironment({ REDLOCK_DATABASE_URL }).config.storeMaxMb).toBeNull();
    expect(readEnvironment({ REDLOCK_DATABASE_URL: "mysql://a/b" }).errors).toEqual([
      expect.stringContaining("postgres://user:password@host:5432/name"),
    ]);
  });

  test.each([
    "redis://user:secret@a:1#a",
    "redis://:se/cr@et@a:1",
    "redis://a:1 x:secret@b",
    "redis://user:secret@",
    ":secret@a:1",
    "redis:/:secret@a:1",
    "redis://a:1?password=secret#a",
    "redis://a:1/?db=1&secret",
    "redis://user:secret",
    "redis://1:2/secret@a",
  ])("never shows the password of %s", (url) => {
    const result = readEnvironment({ REDLOCK_NODES: url });
    const shown = [...maskedLines(result), ...result.errors].join("\n");
    expect(shown).not.toMatch(/secret|cr@et/);
  });

  test.each([
    ["localhost", true],
    ["127.8.8.8", true],
    ["[::1]", true],
    ["console.localhost", true],
    ["0.0.0.0", false],
    ["127.0.0.1.evil.example", false],
    ["evil.example", false],
  ])("%s is this machine: %s", (host, isOwn) => {
    expect(isLoopback(host)).toBe(isOwn);
  });
});
