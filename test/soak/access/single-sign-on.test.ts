// Two built consoles on one PostgreSQL, behind the manual's nginx block, with a real provider behind a real proxy.

import { expect, onTestFinished, test } from "vitest";
import { startConsole } from "../../support/console/console";
import { manualConfiguration, startNginx } from "../../support/servers/nginx";
import { answerProvider, CLIENT, startProvider } from "../../support/servers/oidc-provider";
import { query, startPostgres } from "../../support/servers/postgres";
import { freePort, startRedisServers } from "../../support/servers/redis-server";
import { startTinyproxy } from "../../support/servers/tinyproxy";

const PATH = "/locks-console";

async function use<Server extends { stop(): Promise<unknown> }>(starting: Promise<Server>): Promise<Server> {
  const server = await starting;
  onTestFinished(async () => void (await server.stop()));
  return server;
}

function readCookies(response: Response): { cookie: string } {
  return {
    cookie: response.headers
      .getSetCookie()
      .map((line) => line.split(";")[0])
      .join("; "),
  };
}

test("a large ID token passes nginx, stays private, and serves the logout on another console", async () => {
  const postgres = await use(startPostgres());
  const database = await postgres.newDatabase();
  const redis = await use(startRedisServers(1));
  const proxy = await use(startTinyproxy());
  const port = await freePort();
  const nginx = await use(startNginx(manualConfiguration(`http://127.0.0.1:${port}`)));
  const url = nginx.url + PATH;
  const provider = await use(startProvider(url));
  const settings = {
    REDLOCK_NODES: redis.servers[0]?.url ?? "",
    REDLOCK_DATABASE_URL: database,
    REDLOCK_BASE_PATH: PATH,
    REDLOCK_TRUSTED_PROXIES: "127.0.0.1",
    REDLOCK_LOG_LEVEL: "debug",
    REDLOCK_OIDC_ISSUER: provider.issuer,
    REDLOCK_OIDC_CLIENT_ID: CLIENT.id,
    REDLOCK_OIDC_CLIENT_SECRET: CLIENT.secret,
    REDLOCK_OIDC_ROLES: JSON.stringify({ "example.com": { match: "domain", role: "operator" }, "*": "viewer" }),
    HTTP_PROXY: proxy.url,
    http_proxy: proxy.url,
    NO_PROXY: "",
    no_proxy: "",
  };
  const [first, second] = await Promise.all([
    use(startConsole({ ...settings, PORT: String(port) })),
    use(startConsole({ ...settings, REDLOCK_PUBLIC_URL: url })),
  ]);

  const begun = await fetch(`${url}/login/oidc?next=/locks?q=${"a".repeat(3000)}`, { redirect: "manual" });
  expect(begun.status).toBe(303);
  const callback = await answerProvider(begun.headers.get("location") ?? "", "large");
  const finished = await fetch(callback, { headers: readCookies(begun), redirect: "manual" });
  expect(finished.headers.get("location")).toBe(`${PATH}/locks`);
  expect(proxy.log()).toContain(`${provider.issuer}/token`);
  const headers = readCookies(finished);
  const me = await (await fetch(`${url}/api/v1/me`, { headers })).text();
  expect(JSON.parse(me).data).toMatchObject({ name: "large", role: "operator" });
  const [table] = await query(
    database,
    "SELECT oid::regclass AS name FROM pg_class WHERE relkind = 'r' AND relname LIKE '%sessions'",
  );
  const stored = JSON.stringify(await query(database, `SELECT * FROM ${table?.name}`));
  expect(stored).toContain("large");
  await expect.poll(() => first.output()).toMatch(/Login succeeded.*\bsub\W+large/);

  const logout = await fetch(`${second.url}${PATH}/api/v1/session`, { method: "DELETE", headers });
  const page = new URL((await logout.json()).data);
  const idToken = page.searchParams.get("id_token_hint") ?? "";
  expect(idToken.length).toBeGreaterThanOrEqual(3700);
  expect(idToken.length).toBeLessThan(3800);
  expect((await fetch(page, { redirect: "manual" })).status).toBeLessThan(400);
  await expect.poll(async () => (await fetch(`${url}/api/v1/me`, { headers })).status, { timeout: 30_000 }).toBe(401);
  for (const text of [headers.cookie, me, stored, first.output(), second.output()])
    expect(text).not.toContain(idToken.slice(0, 80));

  expect(first.output()).toContain("gives the viewer role to every account");
});
