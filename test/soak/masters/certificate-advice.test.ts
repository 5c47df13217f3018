import { spawnSync } from "node:child_process";
import { X509Certificate } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { afterAll, afterEach, expect, test } from "vitest";
import { redisCliCommand } from "@/lib/contract";
import { listCliArguments } from "@/lib/masters/cli-arguments";
import { probeServer } from "@/lib/masters/probe-server";
import { judgeProbes } from "@/lib/server/connections/findings";
import { MasterWorld } from "../../support/engine/test-master";
import { Authority, type Certificate, tlsArguments } from "../../support/servers/certificates";
import { freePort } from "../../support/servers/redis-server";
import { TestSentinels } from "../../support/servers/sentinels";

// Each certificate error is named on Nodes and in the connection form, and its advice leads to a connection.

const world = new MasterWorld();
const sentinels = new TestSentinels();
/** Both have the same name, as a CA that was created again does. */
const [ca, formerCa] = [new Authority(), new Authority()];
const intermediate = ca.issue("intermediate", { extensions: ["basicConstraints=CA:TRUE"] });

afterEach(() => world.clear());
afterAll(async () => {
  await sentinels.stop();
  for (const authority of [ca, formerCa]) authority.remove();
});

async function startServer(certificate: Certificate, clients: "yes" | "no" = "no") {
  const port = await freePort();
  const { client } = await world.server(...tlsArguments(port, certificate, ca, clients));
  const install = ({ cert, key }: Certificate) => client.config("SET", "tls-cert-file", cert, "tls-key-file", key);
  return { port, client, install, url: (cacert: string = ca.cert) => `rediss://127.0.0.1:${port}?cacert=${cacert}` };
}

async function testInForm(url: string) {
  return judgeProbes([await probeServer(url, { keyPatterns: null, readOnly: false })], true, []);
}

async function expectError(url: string, onNodes: RegExp, inForm: RegExp): Promise<void> {
  const node = world.master(url);
  await expect.poll(() => node.status().faults[0]).toMatch(onNodes);
  expect(await testInForm(url)).toEqual({
    outcome: "failed",
    findings: [{ level: "error", text: expect.stringMatching(inForm) }],
  });
}

async function expectConnection(url: string): Promise<void> {
  expect(await testInForm(url)).toMatchObject({ outcome: "passed" });
}

test("only the intermediate CA, or only the root", async () => {
  const { url } = await startServer(ca.issue("below", { issuer: intermediate }));
  await expectError(url(intermediate.cert), /root CA is missing.*add the root/, /root CA is missing. Paste both/);
  await expectError(url(), /unknown CA.*any intermediate CA/, /unknown CA.*any intermediate CA/);
  const both = `${intermediate.cert}.both`;
  writeFileSync(both, [intermediate, ca].map(({ cert }) => readFileSync(cert)).join(""));
  await expectConnection(url(both));
});

test.each(["keyid", "none"])("a CA that was created again, with the authority key identifier %s", async (id) => {
  const { url } = await startServer(ca.issue(id, { extensions: [`authorityKeyIdentifier=${id}`] }));
  await expectError(url(formerCa.cert), /unknown CA.*current certificates/, /current certificates.*created again/);
  await expectConnection(url());
});

test("a server with a certificate for clients", async () => {
  const { url, install } = await startServer(ca.issue("client", { extensions: ["extendedKeyUsage=clientAuth"] }));
  await expectError(url(), /not issued for use by a server.*serverAuth/, /not issued for use by a server.*serverAuth/);
  await install(ca.issue("both", { extensions: ["extendedKeyUsage=clientAuth,serverAuth"] }));
  await expectConnection(url());
});

test("a client with a certificate for servers", async () => {
  const own = ca.issue("server", { extensions: ["extendedKeyUsage=serverAuth"] });
  const { url } = await startServer(own, "yes");
  const withClient = ({ cert, key }: Certificate): string => `${url()}&cert=${cert}&key=${key}`;
  await expectError(
    withClient(own),
    /client certificate is not issued for.*clientAuth/,
    /client certificate.*clientAuth/,
  );
  await expectConnection(withClient(ca.issue("user", { extensions: ["extendedKeyUsage=clientAuth"] })));
});

test("an error that Node.js has no code for", async () => {
  const { url } = await startServer(ca.issue("odd", { extensions: ["1.2.3.4=critical,ASN1:NULL"] }));
  await expectError(url(), /^Its certificate is invalid, unhandled critical extension/, /certificate.* is invalid/);
});

test("Sentinels with a certificate of an unknown CA", async () => {
  const [own, port] = [ca.issue("sentinel"), await freePort()];
  const files = [`tls-cert-file ${own.cert}`, `tls-key-file ${own.key}`, `tls-ca-cert-file ${ca.cert}`];
  const settings = [`tls-port ${port}`, "tls-auth-clients no", "tls-replication yes", ...files];
  await sentinels.start("main", [await startServer(own)], settings);
  const url = `sentinels://127.0.0.1:${port}/main`;
  await expectError(url, /unknown CA.*set cacert/, /unknown CA. Paste/);
  await expectConnection(`${url}?cacert=${ca.cert}`);
});

test("the redis-cli command for a pinned certificate says that it needs --cacert, and works with it", async () => {
  const own = ca.issue("pinned");
  const { port, client } = await startServer(own);
  await client.set("lock:a", "holder");
  const address = `127.0.0.1:${port}`;
  const { fingerprint256 } = new X509Certificate(readFileSync(own.cert));
  const cliArguments = listCliArguments(`rediss://${address}?fingerprint=${fingerprint256}`);
  const command = redisCliCommand({ address, database: 0, cliArguments }, "lock:a", { type: "string" });
  const run = (line: string): string => spawnSync("sh", ["-c", line], { encoding: "utf8" }).stdout;
  expect(run(command)).toContain("add --cacert FILE");
  expect(run(command.replaceAll("--tls", `--tls --cacert ${ca.cert}`))).toBe("holder\n-1\n");
});
