import * as oidc from "openid-client";
import type { LoginProblem } from "@/lib/api/contract";
import type { GroupRole } from "./oidc-roles";

/** Longest wait for an answer of the provider, seconds. */
const TIMEOUT_S = 10;
/** How long its addresses are used before they are read again, milliseconds. */
const FRESH_MS = 60 * 60 * 1000;
const NAME_MAX = 100;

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
export interface Identity {
  readonly name: string;
  readonly groups: readonly string[];
  /** Names the session at the provider, for the logout. */
  readonly idToken: string | undefined;
}

/** A login that did not succeed. */
export interface LoginFailure {
  /** What the person is told. */
  readonly problem: LoginProblem;
  /** For the log. */
  readonly cause: unknown;
}

/** The provider of single sign-on. */
export class Provider {
  readonly #settings: ProviderSettings;
  #known: { readonly client: Promise<oidc.Configuration>; readonly readAt: number } | null = null;

  constructor(settings: ProviderSettings) {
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
    const { href: page } = oidc.buildAuthorizationUrl(client, {
      redirect_uri: returnTo,
      scope: `openid profile email${hasGroups ? " groups" : ""}`,
      state: attempt.state,
      nonce: attempt.nonce,
      code_challenge: await oidc.calculatePKCECodeChallenge(attempt.verifier),
      code_challenge_method: "S256",
      ...(asOther ? { prompt: "login" } : {}),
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
    try {
      const tokens = await oidc.authorizationCodeGrant(client, url, checks);
      const claims = { ...tokens.claims() };
      if (!this.#hasGroups(claims) && client.serverMetadata().userinfo_endpoint !== undefined)
        Object.assign(claims, await oidc.fetchUserInfo(client, tokens.access_token, String(claims.sub)));
      const groups = this.#settings.groupClaims.flatMap((claim) => textsIn(claims[claim]));
      return { name: nameIn(claims), groups, idToken: tokens.id_token };
    } catch (error) {
      return { problem: problemOf(error), cause: error };
    }
  }

  /** Where a person can log out at the provider; null if it has no such page, or does not answer. */
  async logoutPage(idToken: string | null, returnTo: string): Promise<string | null> {
    const client = await this.#client();
    if ("problem" in client || client.serverMetadata().end_session_endpoint === undefined) return null;
    const query = new URLSearchParams({ post_logout_redirect_uri: returnTo });
    if (idToken !== null) query.set("id_token_hint", idToken);
    return oidc.buildEndSessionUrl(client, query).href;
  }

  #hasGroups(claims: Readonly<Record<string, unknown>>): boolean {
    return this.#settings.groupClaims.some((claim) => claims[claim] !== undefined);
  }

  /** Several logins at the same time share one request. */
  async #client(): Promise<oidc.Configuration | LoginFailure> {
    if (this.#known === null || performance.now() - this.#known.readAt > FRESH_MS)
      this.#known = { client: discover(this.#settings), readAt: performance.now() };
    const { client } = this.#known;
    try {
      return await client;
    } catch (error) {
      if (this.#known?.client === client) this.#known = null;
      return { problem: problemOf(error), cause: error };
    }
  }
}

function discover({ issuer, clientId, clientSecret }: ProviderSettings): Promise<oidc.Configuration> {
  const url = new URL(issuer);
  // The settings allow http only where nobody else can read it.
  const execute = url.protocol === "http:" ? [oidc.allowInsecureRequests] : [];
  return oidc.discovery(url, clientId, {}, authenticationWith(clientSecret), { execute, timeout: TIMEOUT_S });
}

/** In the header, unless the provider wants the secret in the body. */
function authenticationWith(secret: string | null): oidc.ClientAuth {
  if (secret === null) return oidc.None();
  const [inHeader, inBody] = [oidc.ClientSecretBasic(secret), oidc.ClientSecretPost(secret)];
  return (server, ...request) => {
    const supported = server.token_endpoint_auth_methods_supported ?? ["client_secret_basic"];
    return (supported.includes("client_secret_basic") ? inHeader : inBody)(server, ...request);
  };
}

function textsIn(value: unknown): string[] {
  return [value].flat().filter((each): each is string => typeof each === "string");
}

/** A name that colleagues know, since it is in the record of actions. */
function nameIn({ preferred_username, email, name, sub }: Readonly<Record<string, unknown>>): string {
  const [first = ""] = textsIn([preferred_username, email, name, sub]).filter((each) => each.trim() !== "");
  return first.replace(/\p{Cc}/gu, " ").slice(0, NAME_MAX);
}

function problemOf(error: unknown): LoginProblem {
  if (error instanceof oidc.AuthorizationResponseError) return error.error === "access_denied" ? "cancelled" : "failed";
  if (error instanceof oidc.WWWAuthenticateChallengeError) return "client_refused";
  if (error instanceof oidc.ResponseBodyError) {
    if (error.error === "invalid_grant") return "expired";
    return /^(invalid|unauthorized)_client$/.test(error.error) ? "client_refused" : "failed";
  }
  // `fetch` throws a TypeError with a cause when there is no connection.
  if (error instanceof TypeError && error.cause !== undefined) return "unreachable";
  if (!(error instanceof oidc.ClientError)) return "failed";
  if (error.code === "OAUTH_JWT_TIMESTAMP_CHECK_FAILED") return "clock";
  const isBroken = error.cause instanceof Response && error.cause.status >= 500;
  return isBroken || error.code === "OAUTH_TIMEOUT" ? "unreachable" : "failed";
}
