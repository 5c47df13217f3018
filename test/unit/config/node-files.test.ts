import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { maskedLines, readEnvironment } from "@/lib/config";
import { Authority } from "../../support/servers/certificates";

const ca = new Authority();
const client = ca.issue("client");
afterAll(() => ca.remove());

const TLS = { REDLOCK_TLS_CA: ca.cert, REDLOCK_TLS_CERT: client.cert, REDLOCK_TLS_KEY: client.key };

test("the files of the settings are for every master with TLS that names none itself", () => {
  const nodes = `rediss://a:1/3#a rediss://b?cacert=${ca.cert}#b redis://c#c`;
  const result = readEnvironment({ REDLOCK_NODES: nodes, ...TLS });
  expect(result).toMatchObject({ errors: [], warnings: [] });
  expect(result.config.nodes).toEqual([
    `rediss://a:1/3?cacert=${ca.cert}&cert=${client.cert}&key=${client.key}#a`,
    `rediss://b?cacert=${ca.cert}#b`,
    "redis://c#c",
  ]);
  expect(maskedLines(result)[0]).toBe(`REDLOCK_NODES=${result.config.nodes?.join(" ")}`);
});

const [empty, odd] = [join(ca.cert, "../empty.pem"), join(ca.cert, "../a b&c#d+%.pem")];
writeFileSync(empty, "");

test.each(["REDLOCK_TLS_CA", "REDLOCK_TOKENS", "REDLOCK_NODES_FILE"])(
  "the error of a relative %s has the full path",
  (name) => {
    const nodes = name === "REDLOCK_NODES_FILE" ? {} : { REDLOCK_NODES: "rediss://a" };
    const { errors } = readEnvironment({ ...nodes, [name]: "./missing.json" });
    expect(errors).toEqual([expect.stringContaining(join(process.cwd(), "missing.json"))]);
  },
);

test("a file may have any name", () => {
  const { errors } = readEnvironment({ REDLOCK_NODES: "rediss://a", REDLOCK_TLS_CA: odd });
  expect(errors).toEqual([`Node credential files: ${odd} cannot be read (ENOENT: no such file; check the path).`]);
});

test.each([
  [{ REDLOCK_TLS_CA: "/missing.pem" }, "/missing.pem cannot be read (ENOENT: no such file; check the path)"],
  [{ REDLOCK_TLS_CA: empty }, `${empty} has no CERTIFICATE in PEM format`],
  [{ ...TLS, REDLOCK_TLS_KEY: ca.key }, `${ca.key} does not match the certificate ${client.cert}`],
  [{ ...TLS, REDLOCK_TLS_KEY: client.cert }, `${client.cert} has no PRIVATE KEY in PEM format`],
  [{ REDLOCK_TLS_CERT: client.cert }, "certificate and its key must be set together"],
])("%j is refused once for all masters", (files, words) => {
  const { errors } = readEnvironment({ REDLOCK_NODES: "rediss://a,b,c", ...files });
  expect(errors).toEqual([expect.stringContaining(words)]);
});

test("files for TLS without a master with TLS are refused: connections would not be encrypted", () => {
  expect(readEnvironment({ REDLOCK_NODES: "redis://a", ...TLS }).errors).toEqual([
    expect.stringContaining("use rediss://"),
  ]);
});

test("the common password file is for every master without a login of its own, and never shows a password", () => {
  const file = join(ca.cert, "../password");
  writeFileSync(file, "s3cret\r\n");
  const nodes = "redis://locker@a#a redis://:own@b#b redis://c/2";
  const result = readEnvironment({ REDLOCK_NODES: nodes, REDLOCK_PASSWORD_FILE: file });
  expect(result).toMatchObject({ errors: [], warnings: [] });
  expect(result.config.nodes).toEqual([
    `redis://locker@a?password_file=${file}#a`,
    "redis://:own@b#b",
    `redis://c/2?password_file=${file}`,
  ]);
  expect(maskedLines(result)[0]).toBe(
    `REDLOCK_NODES=redis://***@a?password_file=${file}#a redis://***@b#b redis://c/2?password_file=${file}`,
  );
});

test.each([
  ["/missing", /\/missing cannot be read \(ENOENT: no such file/],
  [empty, /empty\.pem is empty/],
  ["s3cret", /must be a path/],
])("a password file that is %s is refused without showing a password", (path, words) => {
  const result = readEnvironment({ REDLOCK_NODES: "redis://a,b", REDLOCK_PASSWORD_FILE: path });
  expect(result.errors).toEqual([expect.stringMatching(words)]);
  expect([...result.errors, ...maskedLines(result)].join()).not.toContain("s3cret");
});
