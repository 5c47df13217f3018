import { expect, test } from "vitest";
import { readEnvironment } from "@/lib/config/config";

const sha256 = "a".repeat(64);
const read = (env: Record<string, string>, file = "") => readEnvironment(env, { readFile: () => file });

test.each(["REDLOCK_TOKENS", "REDLOCK_TOKENS_FILE"])("a second role in %s is reported with its line", (variable) => {
  const file = `\n[{ "name": "ann", "sha256": "${sha256}",\n  "role": "viewer",\n  "role": "admin" }]`;
  const { warnings, errors } = read({ [variable]: "/etc/tokens.json" }, file);
  expect(errors).toEqual([]);
  expect(warnings).toEqual([
    'REDLOCK_TOKENS: "role" is repeated in one object, and only its last value applies. Keep one. (/etc/tokens.json, line 4, column 3)',
  ]);
});

test.each([
  ["REDLOCK_USERS", '[{ "role": "viewer", "r\\u006fle": "admin" }]'],
  ["REDLOCK_OIDC_ROLES", '{ "sre": "viewer", "dev": { "role": "viewer" }, "sre": "admin" }'],
  ["REDLOCK_CLUSTERS", '[{ "id": "a", "nodes": ["redis://a"], "readOnly": true, "readOnly": false }]'],
  ["REDLOCK_ALERTS", '[{ "url": "https://a.example", "url": "https://b.example" }]'],
  ["REDLOCK_LAYOUTS", '[{ "value": { "kind": 1, "kind": 2 } }]'],
])("a repeated key in %s is reported once", (variable, json) => {
  expect(read({ [variable]: json }).warnings).toEqual([expect.stringMatching(`^${variable}: .* is repeated.*line 1,`)]);
});

test("equal keys of different objects, and keys inside a string, are no duplicates", () => {
  const tokens = ['{"name": 1, "name": 2}', "name"].map((name) => ({ name, role: "viewer", sha256 }));
  expect(read({ REDLOCK_TOKENS: JSON.stringify(tokens) }).warnings).toEqual([]);
  const roles = '{ "sre": { "role": "admin" }, "role": { "role": "viewer" } }';
  expect(read({ REDLOCK_OIDC_ROLES: roles }).warnings).toEqual([]);
});

test("a repeated key that may be a secret is not quoted, and the warnings are bounded", () => {
  const { warnings } = read({ REDLOCK_TOKENS: `[{ ${Array(101).fill('"s3cr3t-x9": 1')} }]` });
  expect(warnings.join()).not.toContain("s3cr3t");
  expect(warnings.slice(20)).toEqual(["REDLOCK_TOKENS: 80 more keys are repeated."]);
});
