// Logins against in-memory mocks of provider behaviour. No request leaves the process.

import { describe, expect, test } from "vitest";
import { Provider } from "@/lib/access/oidc";
import { findRights } from "@/lib/access/oidc-roles";
import { readEnvironment } from "@/lib/config/config";

const RETURN_TO = "https://console.example/login/oidc";
const ISSUER = "https://login.example/app";
const GOOGLE = "https://accounts.google.com";
const CLIENT = { id: "12-ab.apps.example", secret: "SECRET-a_b~c" };
const ROLES = {
  sre: "admin",
  "team@work.example": "admin",
  "Ann@work.example": { match: "email", role: "operator" },
  "work.example": { match: "domain", role: "viewer" },
};

interface Mock {
  readonly issuer?: string;
  readonly configuredIssuer?: string;
  readonly roles?: object;
  readonly groupsClaim?: string;
  readonly claims?: object;
  readonly userinfo?: object;
  readonly tokenResponse?: Response;
}

function configure({ issuer = ISSUER, configuredIssuer = issuer, roles = ROLES, groupsClaim }: Mock) {
  return readEnvironment({
    REDLOCK_OIDC_ISSUER: configuredIssuer,
    REDLOCK_OIDC_CLIENT_ID: CLIENT.id,
    REDLOCK_OIDC_CLIENT_SECRET: CLIENT.secret,
    REDLOCK_OIDC_ROLES: JSON.stringify(roles),
    REDLOCK_OIDC_GROUPS_CLAIM: groupsClaim,
  });
}

async function logIn(mock: Mock) {
  const { issuer = ISSUER } = mock;
  const settings = configure(mock).config.provider ?? expect.fail("no provider");
  let nonce = "";
  const provider = new Provider(settings, async (url, init) => {
    if (url.endsWith("/openid-configuration")) {
      const names = ["authorization", "token", "userinfo", "end_session"];
      return Response.json({
        issuer,
        ...Object.fromEntries(names.map((name) => [`${name}_endpoint`, `${ISSUER}/${name}`])),
      });
    }
    if (url.endsWith("/userinfo")) return Response.json({ sub: "1", ...mock.userinfo });
    // Like Google, without percent-decoding.
    if (new Headers(init?.headers).get("authorization") !== `Basic ${btoa(`${CLIENT.id}:${CLIENT.secret}`)}`)
      return Response.json({ error: "invalid_client" }, { status: 401 });
    const iat = Math.floor(Date.now() / 1000);
    const claims = { iss: issuer, aud: CLIENT.id, sub: "1", iat, exp: iat + 600, nonce, ...mock.claims };
    const parts = [{ alg: "RS256" }, claims, "signature"].map((part) =>
      Buffer.from(JSON.stringify(part)).toString("base64url"),
    );
    return (
      mock.tokenResponse ?? Response.json({ token_type: "Bearer", access_token: "access", id_token: parts.join(".") })
    );
  });
  const begun = await provider.begin(RETURN_TO, false);
  if ("problem" in begun) return begun;
  nonce = begun.attempt.nonce;
  const user = await provider.finish(new URL(`${RETURN_TO}?code=1&state=${begun.attempt.state}`), begun.attempt);
  if ("problem" in user) return user;
  const logout = new URL((await provider.logoutPage(user.idToken ?? "", RETURN_TO)) ?? "");
  return {
    role: findRights(user, settings.roles)?.role ?? null,
    name: user.name,
    sub: user.sub,
    log: user.warnings.join("\n"),
    logout: [...logout.searchParams.keys()].sort(),
  };
}

const verified = (email: string, more: object = {}): object => ({ email, email_verified: true, ...more });
const ANN = "ann@work.example";
const OVERAGE = { _claim_names: { groups: "src1" } };

test("a user who takes another's name keeps their own subject", async () => {
  expect(
    await logIn({ claims: { preferred_username: "ann", sub: "mallory-7", groups: [] }, roles: { sre: "admin" } }),
  ).toMatchObject({ name: "ann", sub: "mallory-7" });
});

describe("roles", () => {
  test.each<[string, Mock, string | null, string?]>([
    ["a verified address in any case", { claims: verified("ANN@Work.example") }, "operator"],
    ["a verified domain", { claims: verified("bob@work.example") }, "viewer"],
    ["verification as a string", { claims: { email: ANN, email_verified: "true" } }, "operator"],
    ["the string false", { claims: { email: ANN, email_verified: "false" } }, null, "email_verified"],
    ["Entra ID without verification", { claims: { email: ANN, preferred_username: ANN } }, null, "xms_edov"],
    ["Entra ID with verification", { claims: { email: ANN, xms_edov: true }, userinfo: { email: ANN } }, "operator"],
    ["Entra ID's verification as a digit", { claims: { email: ANN, xms_edov: "1" } }, "operator"],
    ["Entra ID's denial as a digit", { claims: { email: ANN, xms_edov: "0" } }, null, "xms_edov"],
    ["verification in userinfo", { claims: { email: ANN, groups: [] }, userinfo: verified(ANN) }, "operator"],
    ["another address in userinfo", { claims: verified("a@b.example"), userinfo: { email: ANN } }, null],
    ["Google Workspace", { issuer: GOOGLE, claims: verified("bob@work.example", { hd: "work.example" }) }, "viewer"],
    ["a personal Google account", { issuer: GOOGLE, claims: verified(ANN) }, null, "no hd claim"],
    ["another Workspace", { issuer: GOOGLE, claims: verified("bob@work.example", { hd: "b.example" }) }, null, "hd"],
    ["a group named like an address", { claims: { groups: ["team@work.example"] } }, "admin"],
    ["an address named like a group", { claims: verified("team@work.example") }, "viewer", "is read as a group"],
    ["groups named like other entries", { claims: { groups: ["Ann@work.example", "work.example"] } }, null],
    ["groups in userinfo", { userinfo: { groups: ["sre"] } }, "admin"],
    ["a missing claim", { groupsClaim: "realm_access.roles" }, null, "No realm_access.roles list"],
    ["overage", { claims: OVERAGE, roles: { sre: "admin", "*": "viewer" } }, null, "Group overage"],
    ["overage as hasgroups", { claims: { hasgroups: true } }, null, "Group overage"],
    ["overage with an app role", { claims: { ...OVERAGE, roles: ["sre"] } }, "admin", "Group overage"],
    ["overage without group entries", { claims: OVERAGE, roles: { "*": "viewer" } }, "viewer"],
  ])("%s", async (_, mock, role, log = "") => {
    expect(await logIn(mock)).toMatchObject({ role, log: expect.stringContaining(log) });
  });

  test.each(["a@network.example", "a@x.work.example", "a@work.example.org", "a@b@work.example", "a@wor\u212a.example"])(
    "%s is outside the domain",
    async (email) => {
      expect(await logIn({ claims: verified(email) })).toMatchObject({ role: null });
    },
  );

  test.each([
    ["realm_access.roles", { realm_access: { roles: ["sre"] } }],
    ["resource_access.my.app.roles", { resource_access: { "my.app": { roles: ["sre"] } } }],
    ["cognito:groups", { "cognito:groups": ["sre"] }],
    ["https://work.example/groups", { "https://work.example/groups": "sre" }],
  ])("groups are read from %s", async (groupsClaim, claims) => {
    expect(await logIn({ groupsClaim, claims })).toMatchObject({ role: "admin" });
  });

  test.each([
    ["*", "domain"],
    ["@work.example", "domain"],
    ["work.example", "email"],
  ])("%s is refused as %s", (key, match) => {
    expect(configure({ roles: { [key]: { match, role: "admin" } } }).errors).toEqual([
      expect.stringContaining("the key must be one"),
    ]);
  });

  test("group entries keep the form that stored sessions have a digest of", () => {
    expect(JSON.stringify(configure({ roles: { sre: "admin" } }).config.provider?.roles)).toBe(
      '[{"group":"sre","role":"admin","patterns":null,"clusters":null}]',
    );
  });
});

test.each([
  [ISSUER, `${ISSUER}/`],
  [`${ISSUER}/`, ISSUER],
])("%s works for the issuer %s", async (configuredIssuer, issuer) => {
  expect(await logIn({ issuer, configuredIssuer, claims: verified(ANN) })).toMatchObject({ role: "operator" });
});

test("any other issuer is refused and named", async () => {
  expect(await logIn({ configuredIssuer: `${ISSUER}2` })).toEqual({
    problem: "failed",
    cause: expect.stringContaining(`issuer is ${ISSUER}, not ${ISSUER}2`),
  });
  expect(await logIn({ claims: { iss: `${ISSUER}/` } })).toMatchObject({ cause: expect.stringContaining('"iss"') });
});

test.each<ResponseInit>([
  { status: 400 },
  { status: 401, headers: { "www-authenticate": 'Basic realm="a"' } },
  { status: 503 },
  { status: 200 },
])("a token error with status $status is described without the secret", async (init) => {
  const tokenResponse = Response.json(
    { error: "invalid_client", error_description: `${CLIENT.secret}\nexpired` },
    init,
  );
  expect(await logIn({ tokenResponse })).toMatchObject({
    cause: expect.stringContaining("invalid_client: [redacted] expired"),
  });
});

test.each<[string, Mock, string[]]>([
  ["a standard provider", {}, ["id_token_hint", "post_logout_redirect_uri"]],
  ["a token too long for a URL", { claims: { padding: "x".repeat(8000) } }, ["post_logout_redirect_uri"]],
  ["Cognito", { issuer: "https://cognito-idp.eu-west-1.amazonaws.com/pool" }, ["logout_uri"]],
  ["Cognito under another issuer", { claims: { "cognito:username": "ann" } }, ["logout_uri"]],
])("logout parameters suit %s", async (_, mock, names) => {
  expect(await logIn(mock)).toMatchObject({ logout: ["client_id", ...names] });
});
