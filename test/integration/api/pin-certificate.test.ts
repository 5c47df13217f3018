import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { appendFileSync, readFileSync } from "node:fs";
import type { AddressInfo } from "node:net";
import { createServer } from "node:tls";
import { afterAll, expect, onTestFinished, test } from "vitest";
import { callApi } from "../../support/console/api";
import { startConsoleForFile } from "../../support/console/api-console";
import { Authority, type Certificate, tlsArguments } from "../../support/servers/certificates";
import { freePort, startRedisServers, type TestServer } from "../../support/servers/redis-server";

const host = "127.0.0.1";
const LOGIN = { username: "app", password: "hunter2" };
const ca = new Authority();
const pem = (path: string): string => readFileSync(path, "utf8");

startConsoleForFile();
afterAll(() => ca.remove());

async function connect(fields: object) {
  const text = await (await callApi("connections", { method: "POST", body: { id: "own", ...fields } })).text();
  expect(text).not.toContain(LOGIN.password);
  return JSON.parse(text);
}

/** With the command that the dialog shows. */
function readFingerprint({ cert }: Certificate): string {
  const output = execFileSync("openssl", ["x509", "-noout", "-fingerprint", "-sha256", "-in", cert]);
  return String(output).trim().replace(/^.*=/, "");
}

async function startServer(certificate: Certificate, more: readonly string[] = []) {
  const port = await freePort();
  // Redis would complete its chain from the CA file.
  const group = await startRedisServers(1, [...tlsArguments(port, certificate, ca.issue("unrelated"), "no"), ...more]);
  onTestFinished(() => group.stop());
  const { client } = group.servers[0] as TestServer;
  await client.call("ACL", "SETUSER", "app", "on", `>${LOGIN.password}`, "~*", "&*", "+@all");
  await client.config("RESETSTAT");
  return {
    client,
    url: `rediss://${host}:${port}`,
    pin: { host, port, fingerprint: readFingerprint(certificate) },
    gotLogin: async () => /cmdstat_(auth|hello)/.test(await client.info("commandstats")),
  };
}

test("each master shows its own certificate, and gets no AUTH or HELLO until that is pinned", async () => {
  const chain = ca.issue("chain");
  appendFileSync(chain.cert, pem(ca.cert));
  const servers = [await startServer(ca), await startServer(ca.issue("leaf")), await startServer(chain)];
  const pins = servers.map(({ pin }) => pin);
  const listLogins = () => Promise.all(servers.map(({ gotLogin }) => gotLogin()));
  const form = { nodes: servers.map(({ url }, index) => `${url}/2#n${index}`).join("\n"), ...LOGIN, dryRun: true };

  expect((await connect(form)).error.details.certificates).toEqual(
    ["CN=Test CA", "CN=leaf", "CN=chain"].map((subject, index) => ({
      ...pins[index],
      subject,
      issuer: "CN=Test CA",
      replacesPin: false,
    })),
  );
  expect(await listLogins()).toEqual([false, false, false]);

  const partly = await connect({ ...form, pins: pins.slice(0, 2), allowUnreachable: true });
  expect(partly.error.details.certificates).toMatchObject([pins[2]]);
  expect(await listLogins()).toEqual([true, true, false]);

  expect((await connect({ ...form, pins })).data.outcome).toBe("passed");
  expect(await listLogins()).toEqual([true, true, true]);
});

test("a pin is saved, and another certificate needs a new pin and the password again", async () => {
  const { client, pin, gotLogin } = await startServer(ca.issue("old"));
  const pasted = `redis-cli --tls -h ${host} -p ${pin.port} --user app -a ${LOGIN.password}`;
  const { nodes } = (await connect({ nodes: pasted, pins: [pin] })).data.connection;
  onTestFinished(async () => void (await callApi("connections/own", { method: "DELETE" })));
  expect(nodes).toContain(`?fingerprint=${pin.fingerprint.replaceAll(":", "")}`);
  expect((await connect({ nodes, dryRun: true })).data.outcome).toBe("passed");

  const renewed = ca.issue("renewed");
  const pins = [{ ...pin, fingerprint: readFingerprint(renewed) }];
  await client
    .multi()
    .call("CONFIG", "SET", "tls-cert-file", renewed.cert, "tls-key-file", renewed.key)
    .call("CLIENT", "KILL", "LADDR", `${host}:${pin.port}`)
    .config("RESETSTAT")
    .exec();
  expect((await connect({ nodes })).error.details.certificates).toMatchObject([{ ...pins[0], replacesPin: true }]);
  expect(await gotLogin()).toBe(false);
  expect((await connect({ nodes, pins })).error.message).toContain("password is wrong or missing");
  expect((await connect({ nodes, pins, ...LOGIN })).data.outcome).toBe("passed");
});

test.each(["TLSv1.2", "TLSv1.3"])("a %s server that requires a client certificate can be pinned", async (version) => {
  const mutual = ["--tls-protocols", version, "--tls-auth-clients", "yes", "--tls-ca-cert-file", ca.cert];
  const { url, pin } = await startServer(ca.issue("mutual"), mutual);
  const { cert, key } = ca.issue("client");
  const form = { nodes: url, tlsCert: pem(cert), tlsKey: pem(key), dryRun: true };
  expect((await connect(form)).error.details.certificates).toMatchObject([pin]);
  expect((await connect({ ...form, pins: [pin] })).data.outcome).toBe("passed");
});

test("a pin that would have no effect is neither offered nor accepted", async () => {
  const { url, pin, gotLogin } = await startServer(ca.issue("server"));
  const { error } = await connect({ nodes: url, ...LOGIN, tlsCa: pem(ca.issue("other").cert) });
  expect(error.message).toContain("unknown CA");
  expect(error.details.certificates).toBeUndefined();
  for (const fields of [
    { nodes: url.replace("rediss", "redis"), pins: [pin] },
    { nodes: url.replace(host, "localhost"), pins: [pin] },
    { nodes: url, pins: [pin, pin] },
    { nodes: url, pins: [{ ...pin, fingerprint: `${pin.fingerprint}&db=1` }] },
  ])
    expect((await connect({ ...LOGIN, ...fields })).error.code).toBe("invalid_request");
  expect(await gotLogin()).toBe(false);
});

test.each([
  ["no subject", "/", /^$/],
  ["invisible characters", "/O=a\u202eb/CN=c\nd", /^O=a\\u202eb, CN=c\\0Ad$/],
  ["a long subject", `/OU=${"x".repeat(60)}`.repeat(20), /^.{300}…$/],
])("a certificate with %s is shown as one short line, and its server gets no data", async (_, subject, shown) => {
  const cert = execFileSync("openssl", ["req", "-x509", "-key", ca.key, "-utf8", "-subj", subject]);
  let received = "";
  const peer = createServer({ cert, key: pem(ca.key) }, (socket) => {
    socket.on("error", () => {});
    socket.on("data", (bytes) => {
      received += bytes;
    });
  });
  await once(peer.listen(0, host), "listening");
  const { error } = await connect({ nodes: `rediss://${host}:${(peer.address() as AddressInfo).port}`, ...LOGIN });
  await once(peer.close(), "close");
  expect(error.details.certificates[0].subject).toMatch(shown);
  expect(received).toBe("");
});
