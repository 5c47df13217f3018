import { readFileSync } from "node:fs";
import { expect, test } from "@playwright/test";
import { openPage } from "../../support/browser/open-page";
import { startConsole } from "../../support/console/console";
import { startKeycloak } from "../../support/servers/keycloak";
import { freePort, startRedisServers } from "../../support/servers/redis-server";

const CLIENT = { clientId: "redlock-console", secret: "secret-of-the-client" };
const PASSWORD = "correct horse";
const stops: (() => Promise<unknown>)[] = [];

test.afterAll(async () => {
  for (const stop of stops.reverse()) await stop();
});

/** The client as access.md describes it. Keycloak's form adds a mapper's claim to the ID token by default. */
function createRealm(redirectUri: string): object {
  const claim = /\*Token Claim Name\* `(\w+)`/.exec(readFileSync("docs/access.md", "utf8"))?.[1];
  const mapper = {
    name: "membership",
    protocol: "openid-connect",
    protocolMapper: "oidc-group-membership-mapper",
    config: { "claim.name": claim, "full.path": "false", "id.token.claim": "true" },
  };
  const client = {
    ...CLIENT,
    publicClient: false,
    standardFlowEnabled: true,
    redirectUris: [redirectUri],
    attributes: { "post.logout.redirect.uris": redirectUri },
    protocolMappers: [mapper],
  };
  const users = Object.entries({ ann: ["/sre"], bob: [] }).map(([username, groups]) => ({
    username,
    groups,
    enabled: true,
    firstName: username,
    lastName: "Example",
    email: `${username}@example.com`,
    credentials: [{ type: "password", value: PASSWORD }],
  }));
  return { groups: [{ name: "sre" }], clients: [client], users };
}

test("Keycloak, set up as in the manual, logs a group's member in and out, and others get no role", async ({
  page,
}) => {
  test.setTimeout(900_000);
  const port = await freePort();
  const url = `http://127.0.0.1:${port}`;
  const issuer = await startKeycloak(createRealm(`${url}/login/oidc`), (stop) => stops.push(stop));
  const redis = await startRedisServers(1);
  stops.push(redis.stop);
  const running = await startConsole({
    PORT: String(port),
    REDLOCK_NODES: String(redis.servers[0]?.url),
    REDLOCK_OIDC_ISSUER: issuer,
    REDLOCK_OIDC_CLIENT_ID: CLIENT.clientId,
    REDLOCK_OIDC_CLIENT_SECRET: CLIENT.secret,
    REDLOCK_OIDC_ROLES: JSON.stringify({ sre: "admin" }),
  });
  stops.push(running.stop);
  const logIn = async (name: string): Promise<void> => {
    await page.getByText("Log in with single sign-on").click();
    await page.locator("#username").fill(name);
    await page.locator("#password").fill(PASSWORD);
    await page.locator("#kc-login").click();
  };

  await page.goto(`${url}/locks`);
  await logIn("ann");
  await expect(page).toHaveURL(`${url}/locks`);
  expect(await (await page.request.get(`${url}/api/v1/me`)).json()).toMatchObject({ data: { role: "admin" } });

  await openPage(page, `${url}/locks`);
  await page.getByRole("button", { name: "Log out" }).click();
  await expect(page).toHaveURL(`${url}/login`);
  await logIn("bob");
  await expect(page).toHaveURL(/problem=no_role/);
  expect((await page.request.get(`${url}/api/v1/me`)).status()).toBe(401);
});
