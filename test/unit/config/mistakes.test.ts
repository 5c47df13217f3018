import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { readEnvironment, readSettings } from "@/lib/config";
import { withFiles } from "../../support/released";

const HOOK = '"url": "https://example.com/S3CR3T"';

describe.each(["REDLOCK_ALERTS", "REDLOCK_ALERTS_FILE"])("a mistake in the file of %s", (name) => {
  test.each([
    [`// S3CR3T\n[{${HOOK}}]`, 1, "comments"],
    [`\n\n[\n/* S3CR3T */\n{${HOOK}}]`, 4, "comments"],
    [`[{${HOOK},},\r\n{${HOOK}}\r\n{${HOOK}}]`, 3, "comma"],
    ["[\n{'url': 'S3CR3T'}]", 2, "straight double quotes"],
    ['[\n{"url": S3CR3T}]', 2, "need double quotes"],
    ['[\n{"url": "S3CR3T\n}]', 2, "closing quote"],
    ['[true, -1.5e3, "\\u0041\\n",\n"C:\\S3CR3T"]', 2, "backslash"],
    [`[\n{${HOOK}}\n`, 2, "bracket is missing"],
    [`[{${HOOK}},\n{${HOOK},\n"chanel": "S3CR3T"}]`, 3, "unknown field chanel"],
    [`[{${HOOK}, "form": "json"},\n{${HOOK},\n"form": "S3CR3T"}]`, 3, "form must be"],
  ])("is reported with line and cause, and without secrets: %j", (text, line, cause) => {
    const errors = readEnvironment({ [name]: "/a.json" }, { readFile: () => text }).errors.join("\n");
    expect(errors).toContain(`/a.json, line ${line}`);
    expect(errors).toContain(cause);
    expect(errors).not.toContain("S3CR3T");
  });
});

test.each(["redis://h/3?db=4", "redis://h?db=3&db=4", "sentinel://h:1/name/3?db=4#a", "redis+unix:///s?db=3&db=0"])(
  "%s is refused for its two databases",
  (url) => expect(readEnvironment({ REDLOCK_NODES: url }).errors).toEqual([expect.stringContaining("database 3, and")]),
);

test("a URL may name the same database twice", () => {
  expect(readEnvironment({ REDLOCK_NODES: "redis://h/3?db=3#a" }).errors).toEqual([]);
});

test.each(["REDLOCK", "REDLOCK_CONSOLE", "REDLOCK_NODES", "REDLOCK2"])("service links of %s are ignored", (service) => {
  const links = Object.entries({
    SERVICE_HOST: "10.0.0.1",
    SERVICE_PORT: "80",
    SERVICE_PORT_HTTP_WEB: "80",
    PORT: "tcp://10.0.0.1:80",
    PORT_80_TCP: "tcp://10.0.0.1:80",
    PORT_80_TCP_PROTO: "tcp",
    PORT_53_UDP_PORT: "53",
    PORT_80_SCTP_ADDR: "10.0.0.1",
  }).map(([suffix, value]) => [`${service}_${suffix}`, value]);
  expect(readEnvironment(Object.fromEntries(links))).toEqual(readEnvironment({}));
  expect(readEnvironment({ [`${service}_PORT`]: "4000" }).warnings).toHaveLength(1);
});

test("a proxy variable in lower case wins unless it is empty", () => {
  const env = { https_proxy: "http://lower", HTTPS_PROXY: "http://upper", NO_PROXY: "a", no_proxy: "" };
  expect(readSettings(import.meta.dirname, env).config).toMatchObject({ httpsProxy: "http://lower", noProxy: "a" });
});

test("a damaged CA certificate is reported before any connection", () => {
  const folder = mkdtempSync(join(tmpdir(), "redlock-ca-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const path = join(folder, "ca.pem");
  writeFileSync(path, "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n");
  const { errors } = readEnvironment({ REDLOCK_NODES: "rediss://h", REDLOCK_TLS_CA: path });
  expect(errors).toEqual([expect.stringContaining(`${path} has a damaged certificate`)]);
});

test.each([
  ["REDLOCK_ALERTS", `\`\`\`json\n[{${HOOK}}]\n\`\`\`\n`],
  ["REDLOCK_ALERTS", `[{${HOOK}}]\r\n\`\`\`\r\n`],
  ["REDLOCK_ALERTS_FILE", `\n\`\`\`\n[{${HOOK}}]\n\`\`\`\n`],
  ["REDLOCK_NODES_FILE", "~~~\nredis://:S3CR3T@h\n~~~"],
  ["REDLOCK_ENV_FILE", "```sh\nREDLOCK_NODES=redis://:S3CR3T@h\n```\n"],
])("a Markdown fence in the file of %s is named as the cause", (name, text) => {
  const { errors } = withFiles({ file: text }, (folder) => readSettings(folder, { [name]: join(folder, "file") }));
  expect(errors).toEqual([expect.stringContaining("Markdown code fence")]);
  expect(errors.join()).not.toContain("S3CR3T");
});

test.each([
  [" ", "must not be empty"],
  ["a\nb", "must not contain control characters"],
  ["a".repeat(101), "must be a string of at most"],
  [7, "must be a string."],
])("the name or label %j gets its own cause", (text, cause) => {
  const read = (name: string, entry: object) => readEnvironment({ [name]: JSON.stringify([entry]) }).errors;
  expect(read("REDLOCK_TOKENS", { name: text, role: "admin", sha256: "0".repeat(64) })).toEqual([
    expect.stringContaining(`name ${cause}`),
  ]);
  expect(read("REDLOCK_CLUSTERS", { id: "a", label: text, nodes: "redis://h" })).toEqual([
    expect.stringContaining(`label ${cause}`),
  ]);
});
