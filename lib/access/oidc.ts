import * as oidc from "openid-client";
import * as z from "zod";
import { type Claims, GOOGLE_ISSUER, readEmail, readGroups, readName } from "./oidc-claims";
import { describeFailure, type LoginFailure } from "./oidc-failure";
import { explainSkippedRoles, type GroupRole, type Membership } from "./oidc-roles";

/** Longest wait for an answer of the provider, seconds. */
const TIMEOUT_S = 10;
/** How long its addresses are used before they are read again, milliseconds. */
const FRESH_MS = 60 * 60 * 1000;
/** Servers commonly refuse URLs over 8 KiB. Without the token, a provider may ask to confirm the logout. */
const LOGOUT_HINT_MAX = 7000;
const COGNITO_ISSUER = /^https:\/\/(issuer-)?cognito-idp\./;

const issuerMismatch = z.object({
  cause: z.object({ attribute: z.literal("issuer"), body: z.object({ issuer: z.string() }) }),
});

export type Fetch = (url: string, init?: RequestInit) => Promise<Response>;

/** `REDLOCK_OIDC_*`. */
export interface ProviderSettings {
  readonly issuer: string;
  readonly clientId: string;
  /** Null for a client without one. */
  readonly clientSecret: string | null;
  /** Claims with the groups of a person. */
  readonly groupClaims: readonly string[];
  readonly roles: readonly GroupRole[];
}

/** What the browser keeps while a person is at the provider. */
export interface LoginAttempt {
  readonly state: string;
  readonly nonce: string;
  /** Of PKCE. */
  readonly verifier: string;
}

/** Somebody whom the provider knows. */
export interface Identity extends Membership {
  readonly name: string;
  /** The provider's ID of the user, who may be able to change `name`. */
  readonly sub: string;
  /** Why role entries could not be checked, for the log. */
  readonly warnings: readonly string[];
  /** Names the session at the provider, for the logout. */
  readonly idToken: string | undefined;
}

/** The provider of single sign-on. */
export class Provider {
  readonly #settings: ProviderSettings;
  readonly #fetch: Fetch;
  #known: { readonly client: Promise<oidc.Configuration>; readonly readAt: number } | null = null;

  constructor(settings: ProviderSettings, send: Fetch = fetch) {
    this.#fetch = send;
    this.#settings = settings;
  }

  /**
   * Begins a login.
   *
   * @param returnTo where the provider sends the browser afterwards
   * @param asOther the person wants another account than the one that is logged in at the provider
   * @returns the page of the provider, and what `finish` needs
   */
  async begin(
    returnTo: string,
    asOther: boolean,
  ): Promise<{ readonly page: string; readonly attempt: LoginAttempt } | LoginFailure> {
    const client = await this.#client();
    if ("problem" in client) return client;
    const attempt = {
      state: oidc.randomState(),
      nonce: oidc.randomNonce(),
      verifier: oidc.randomPKCECodeVerifier(),
    };
    // Some providers send groups only on request, and others refuse scopes that they do not know.
    const hasGroups = client.serverMetadata().scopes_supported?.includes("groups") === true;
    // Google switches accounts through its account chooser.
    const prompt = client.serverMetadata().issuer === GOOGLE_ISSUER ? "select_account" : "login";
    const { href: page } = oidc.buildAuthorizationUrl(client, {
      redirect_uri: returnTo,
      scope: `openid profile email${hasGroups ? " groups" : ""}`,
      state: attempt.state,
      nonce: attempt.nonce,
      code_challenge: await oidc.calculatePKCECodeChallenge(attempt.verifier),
      code_challenge_method: "S256",
      ...(asOther ? { prompt } : {}),
    });
    return { page, attempt };
  }

  /**
   * Finds out who came back from the provider.
   *
   * @param url address with which the browser came back
   */
  async finish(url: URL, { state, nonce, verifier }: LoginAttempt): Promise<Identity | LoginFailure> {
    const client = await this.#client();
    if ("problem" in client) return client;
    const checks = { expectedState: state, expectedNonce: nonce, pkceCodeVerifier: verifier, idTokenExpected: true };
    const { clientSecret, groupClaims, roles } = this.#settings;
    let tokens: Awaited<ReturnType<typeof oidc.authorizationCodeGrant>>;
    try {
      tokens = await oidc.authorizationCodeGrant(client, url, checks);
    } catch (error) {
      return describeFailure("Authorization", error, [clientSecret]);
    }
    const { issuer, userinfo_endpoint } = client.serverMetadata();
    let claims: Claims = { ...tokens.claims() };
    let email = readEmail(claims, issuer);
    const { groups, groupClaim } = readGroups(claims, groupClaims);
    const needsGroups = groupClaim !== "present" && groups.length === 0;
    const needsEmail = email.kind === "unverified" && roles.some(({ match }) => match !== undefined);
    if ((needsGroups || needsEmail) && userinfo_endpoint !== undefined) {
      try {
        const userinfo = await oidc.fetchUserInfo(client, tokens.access_token, String(claims.sub));
        if (needsGroups) claims = { ...claims, ...userinfo };
        if (email.kind === "unverified" && userinfo.email !== undefined)
          email = readEmail({ hd: claims.hd, ...userinfo }, issuer);
      } catch (error) {
        return describeFailure("Userinfo request", error, [tokens.access_token]);
      }
    }
    const user = { ...readGroups(claims, groupClaims), email };
    const warnings = explainSkippedRoles(user, roles, groupClaims);
    return { ...user, name: readName(claims), sub: String(claims.sub), warnings, idToken: tokens.id_token };
  }

  /** Where a person can log out at the provider; null if it has no such page, or does not answer. */
  async logoutPage(idToken: string, returnTo: string): Promise<string | null> {
    const client = await this.#client();
    if ("problem" in client || client.serverMetadata().end_session_endpoint === undefined) return null;
    // Cognito advertises the standard endpoint, but accepts only its own parameters.
    if (isCognito(client.serverMetadata().issuer, idToken))
      return oidc.buildEndSessionUrl(client, { logout_uri: returnTo }).href;
    const query = new URLSearchParams({ post_logout_redirect_uri: returnTo });
    if (idToken.length <= LOGOUT_HINT_MAX) query.set("id_token_hint", idToken);
    return oidc.buildEndSessionUrl(client, query).href;
  }

  /** Several logins at the same time share one request. */
  async #client(): Promise<oidc.Configuration | LoginFailure> {
    if (this.#known === null || performance.now() - this.#known.readAt > FRESH_MS)
      this.#known = { client: discover(this.#settings, this.#fetch), readAt: performance.now() };
    const { client } = this.#known;
    try {
      return await client;
    } catch (error) {
      if (this.#known?.client === client) this.#known = null;
      return describeFailure("Discovery", error);
    }
  }
}

function isCognito(issuer: string, idToken: string): boolean {
  const payload = Buffer.from(idToken.split(".")[1] ?? "", "base64url");
  return COGNITO_ISSUER.test(issuer) || payload.includes('"cognito:username":');
}

async function discover(
  { issuer, clientId, clientSecret }: ProviderSettings,
  send: Fetch,
): Promise<oidc.Configuration> {
  const configured = new URL(issuer);
  const read = (url: URL): Promise<oidc.Configuration> =>
    oidc.discovery(url, clientId, {}, authenticationWith(clientSecret), {
      // The settings allow http only where nobody else can read it.
      execute: configured.protocol === "http:" ? [oidc.allowInsecureRequests] : [],
      timeout: TIMEOUT_S,
      [oidc.customFetch]: (target, options) => send(target, options as RequestInit),
    });
  try {
    return await read(configured);
  } catch (error) {
    const declared = issuerMismatch.safeParse(error).data?.cause.body.issuer;
    if (declared === undefined) throw error;
    // Both spellings have the same discovery document. Tokens must still name the declared issuer exactly.
    if (declared.replace(/\/$/, "") === configured.href.replace(/\/$/, "")) return read(new URL(declared));
    throw new Error(`the provider's issuer is ${declared}, not ${issuer}`);
  }
}

/** In the header, unless the provider wants the secret in the body. */
function authenticationWith(secret: string | null): oidc.ClientAuth {
  if (secret === null) return oidc.None();
  return (server, client, body, headers) => {
    if (server.token_endpoint_auth_methods_supported?.includes("client_secret_basic") === false)
      return oidc.ClientSecretPost(secret)(server, client, body, headers);
    // The library also escapes `-._~`, which Google does not decode. Unescaped, they mean the same to every provider.
    const credentials = [client.client_id, secret].map(encodeURIComponent).join(":");
    headers.set("authorization", `Basic ${btoa(credentials)}`);
  };
}
