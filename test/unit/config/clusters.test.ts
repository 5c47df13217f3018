import { expect, test } from "vitest";
import { maskedLines, readEnvironment } from "@/lib/config";
import { Authority } from "../../support/servers/certificates";

const A = { id: "prod", label: "Production", nodes: ["redis://a:1#a", "redis://b:1#b"] };
const B = { id: "staging", nodes: ["redis://c:1#c"] };
const read = (clusters: unknown, env: Readonly<Record<string, string>> = {}, file = "") => {
  const text = typeof clusters === "string" ? clusters : JSON.stringify(clusters);
  return readEnvironment({ REDLOCK_CLUSTERS: text, ...env }, { readFile: () => file });
};
const errorsOf = (...given: Parameters<typeof read>) => read(...given).errors.join("\n");

test("each cluster has its own settings, and those of the environment where it has none", () => {
  const own = { keyPatterns: ["orders: *", "c\\[1\\]"], maxTtlMs: 30_000, guard: "full", environment: "Production" };
  const { config, errors } = read([{ ...A, ...own, readOnly: true }, B], {
    REDLOCK_MAX_TTL_MS: "20s",
    REDLOCK_KEY_PATTERNS: "pay:*",
  });
  expect(errors).toEqual([]);
  expect(config.clusters).toMatchObject([
    { ...A, ...own, environment: "production", readOnly: true, refusesLongerTtl: true },
    { ...B, label: "staging", keyPatterns: ["pay:*"], maxTtlMs: 20_000, guard: "auto", readOnly: false },
  ]);
});

test("the list can be in a file, and the masters of a cluster too", () => {
  expect(read("/etc/clusters.json", {}, JSON.stringify([B])).config.clusters).toMatchObject([{ id: "staging" }]);
  const named = read([{ id: "prod", nodesFile: "/run/secrets/prod" }], {}, "redis://a:1 redis://b:1\n");
  expect(named.config.clusters).toMatchObject([{ nodes: ["redis://a:1", "redis://b:1"] }]);
});

test.each([
  ["a setting of the whole console", [{ ...A, port: 80 }], "prod: port applies to the whole console: set PORT"],
  ["an unknown setting", [{ ...A, maxTtl: 1 }], "prod: maxTtl is not a cluster setting. Did you mean maxTtlMs"],
  ["a bad value", [{ ...A, guard: "maybe" }], 'prod: guard is "maybe": it must be one of auto, full, connection, off.'],
  ["a master twice", [{ ...A, nodes: ["redis://a", "redis://a"] }], "prod: nodes, entry 2: the same node"],
  ["no masters", [{ id: "prod" }], "prod: nodes is missing"],
  ["an id twice", [A, A], "the id prod is used twice"],
  ["an id that no address can have", [{ ...A, id: "a b" }], "entry 1: id must be"],
  ["no id", [{ nodes: ["redis://a"] }], "entry 1: id must be"],
  ["an empty list", [], "the list is empty"],
  ["no list", A, "must be a list"],
  ["no object", ["prod"], "entry 1: must be an object"],
])("%s is refused with a sentence", (_, clusters, sentence) => {
  expect(errorsOf(clusters)).toContain(`REDLOCK_CLUSTERS: ${sentence}`);
});

test("masters outside of the list are refused: it would not be clear which count", () => {
  expect(errorsOf([A], { REDLOCK_NODES: "redis://x" })).toContain("REDLOCK_NODES is also set");
});

test("a mistake in the environment is reported once, under its own name", () => {
  expect(read([A, B], { REDLOCK_GUARD: "maybe" }).errors).toEqual([expect.stringMatching(/^REDLOCK_GUARD is "maybe"/)]);
});

test.each([
  ["a good list", JSON.stringify([{ id: "prod", nodes: ["redis://u:secret@a:1", "redis://:secret@b:1"] }])],
  ["a bad master", JSON.stringify([{ id: "prod", nodes: ["redis://u:se/cret@a:1", "x://:secret@b:1"] }])],
  ["a missing comma", '[{"id":"prod" "nodes":["redis://:secret@a"]}]'],
  ["a missing quote", '[{"id":"prod","nodes":[redis://:secret@a"]}]'],
  ["no JSON at all", "redis://:secret@a"],
])("no password is shown with %s", (_, text) => {
  const result = read(text);
  expect([...maskedLines(result), ...result.errors].join("\n")).not.toMatch(/secret|cret@/);
});

test("a cluster has files and Sentinels of its own, and common ones only where they fit", () => {
  const authority = new Authority();
  try {
    const { cert } = authority;
    const secure = { ...A, nodes: ["sentinels://a,b/m#a", "rediss://c#c"], tlsCa: cert, guard: "full" };
    const { config, errors } = read([secure, B], { REDLOCK_TLS_CA: cert });
    expect(errors).toEqual([]);
    expect(config.clusters?.map(({ nodes }) => nodes)).toEqual([
      [`sentinels://a,b/m?cacert=${cert}#a`, `rediss://c?cacert=${cert}#c`],
      B.nodes,
    ]);
    expect(errorsOf([{ ...secure, guard: "off" }])).toBe("");
    expect(errorsOf([{ ...B, passwordFile: "/missing" }])).toContain("/missing cannot be read");
  } finally {
    authority.remove();
  }
});
