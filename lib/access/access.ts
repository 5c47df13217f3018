import { isDeepStrictEqual } from "node:util";
import {
  AppError,
  type Credentials,
  type LoginWays,
  type PasswordCredentials,
  type Person,
  type Rights,
} from "@/lib/contract";
import { Attempts, tooMany } from "./attempts";
import { cookieIn, SESSION_COOKIE } from "./cookie";
import { type Begun, digestOf, type LoginOptions, LoginSessions } from "./login-sessions";
import { type Fetch, type Identity, Provider, type ProviderSettings } from "./oidc";
import { findRights } from "./oidc-roles";
import { checkPassword } from "./password";

/** How often the settings are read again, milliseconds. */
const FRESH_MS = 3000;
/** How often the login of an open stream is checked. */
const FOLLOW_MS = 1000;

type Grant = Rights & { readonly name: string };

/** Who may use the console. */
export interface AccessSettings {
  /** `password`: its hash, see password.ts. */
  readonly users: readonly (Grant & { readonly password: string })[];
  /** `sha256`: digest of the token, in lower-case hexadecimal digits. */
  readonly tokens: readonly (Grant & { readonly sha256: string })[];
  /** Of single sign-on; null without it. */
  readonly provider: ProviderSettings | null;
}

interface AccessOptions extends LoginOptions {
  /** Without a login everybody may do everything. */
  readonly hasLogin: boolean;
  /** Reads the settings again. */
  readonly readSettings: () => AccessSettings;
  /** For requests to the identity provider. */
  readonly fetch?: Fetch;
}

/** Whose credentials were right, and the digest of the settings that allow it. */
interface Owner {
  readonly person: Person;
  readonly basis: string;
}

const EVERYBODY: Person = { name: null, role: "admin", patterns: null, clusters: null };

/** Finds out who sends a request. */
export class Access {
  readonly #options: AccessOptions;
  readonly #attempts = new Attempts(() => this.#options.now());
  readonly #sessions: LoginSessions;
  /** Checks the login of each open stream. */
  readonly #followers = new Set<() => Promise<void>>();
  #settings: AccessSettings = { users: [], tokens: [], provider: null };
  #provider: Provider | null = null;
  /** Of every user and token in the settings, and of the provider. */
  #bases: ReadonlySet<string> = new Set();
  #readAt = Number.NEGATIVE_INFINITY;

  constructor(options: AccessOptions) {
    this.#options = options;
    this.#sessions = new LoginSessions(options);
  }

  /** Retries the logouts that an earlier process could not store. Call it before the first request. */
  resumeLogouts(shutdown: AbortSignal): void {
    this.#sessions.resumeLogouts(shutdown);
  }

  /**
   * Ends the sessions whose entries changed while the console was stopped. From then on, it reads the settings even if
   * no request arrives, so that a change that is undone later still ends its sessions.
   */
  async watchSettings(shutdown: AbortSignal): Promise<void> {
    if (!this.#options.hasLogin) return;
    this.#refresh();
    const timer = setInterval(() => this.#refresh(), FOLLOW_MS).unref();
    shutdown.addEventListener("abort", () => clearInterval(timer));
    await this.#sessions.revoke((basis) => !this.#bases.has(basis)).catch(this.#options.onStoreFailure);
  }

  get hasLogin(): boolean {
    return this.#options.hasLogin;
  }

  /** Null without single sign-on. */
  get provider(): Provider | null {
    this.#refresh();
    return this.#provider;
  }

  /** How people can log in. */
  get ways(): LoginWays {
    const singleSignOn = this.provider !== null;
    const token = this.#settings.tokens.length > 0;
    return { password: this.#settings.users.length > 0 || !(singleSignOn || token), singleSignOn, token };
  }

  /** @returns null without a valid login */
  async authenticate(headers: Headers): Promise<Person | null> {
    if (!this.#options.hasLogin) return EVERYBODY;
    this.#refresh();
    const authorization = headers.get("authorization");
    if (authorization !== null) return this.#personOfToken(authorization);
    const cookie = cookieIn(headers, SESSION_COOKIE);
    const session = cookie === null ? null : await this.#sessions.find(cookie);
    return session !== null && this.#bases.has(session.basis) ? session.person : null;
  }

  /**
   * Follows the login of a request that stays open.
   *
   * @param onEnd called when the login has ended, or no longer has the permissions of `person`
   * @returns stops following
   */
  follow(headers: Headers, person: Person, onEnd: () => void): () => void {
    if (!this.#options.hasLogin) return () => undefined;
    const check = async (): Promise<void> => {
      const current = await this.authenticate(headers).catch(() => null);
      if (!isDeepStrictEqual(current, person)) onEnd();
    };
    const timer = setInterval(() => void check(), FOLLOW_MS);
    this.#followers.add(check);
    return () => {
      clearInterval(timer);
      this.#followers.delete(check);
    };
  }

  /**
   * Checks a password or a token and begins a session.
   *
   * @throws AppError unauthenticated, too_many_requests
   */
  async logIn(credentials: Credentials, address: string): Promise<Begun & { readonly person: Person }> {
    this.#refresh();
    // No user has an empty name.
    const name = "name" in credentials ? credentials.name : "";
    const { person, basis } = await this.#attempts.run(name, address, async () =>
      "token" in credentials ? this.#ownerOf(credentials.token) : this.#userWith(credentials),
    );
    return { person, ...(await this.#sessions.begin(person, basis)) };
  }

  #ownerOf(token: string): Owner {
    const entry = entryOfToken(token, this.#settings.tokens);
    if (entry === undefined) throw new AppError("unauthenticated", "Invalid token: it is not in REDLOCK_TOKENS.");
    return { person: { ...personOf(entry), isToken: true }, basis: basisOf(entry) };
  }

  async #userWith({ name, password }: PasswordCredentials): Promise<Owner> {
    const user = this.#settings.users.find((each) => each.name === name);
    const isRight = await checkPassword(password, user?.password);
    if (isRight === null) throw tooMany(1000);
    if (!isRight || user === undefined) throw new AppError("unauthenticated", "Invalid name or password.");
    return { person: personOf(user), basis: basisOf(user) };
  }

  /**
   * Begins a session of somebody whom the provider knows.
   *
   * @returns null when no role applies
   */
  async admit(identity: Identity): Promise<Begun | null> {
    const { name, idToken } = identity;
    this.#refresh();
    const { provider } = this.#settings;
    const rights = provider && findRights(identity, provider.roles);
    return provider && rights && this.#sessions.begin({ name, ...rights }, basisOf(rolesOf(provider)), idToken);
  }

  /** The ID token of a request that `authenticate` has seen; null unless it has a single sign-on session. */
  readIdToken(headers: Headers): string | null {
    const cookie = cookieIn(headers, SESSION_COOKIE);
    return cookie === null ? null : this.#sessions.readIdToken(cookie);
  }

  /** Ends the session of a request, and its streams. @returns false when it has no session */
  async logOut(headers: Headers): Promise<boolean> {
    const cookie = cookieIn(headers, SESSION_COOKIE);
    if (cookie === null || !(await this.#sessions.end(cookie))) return false;
    for (const check of this.#followers) void check();
    return true;
  }

  #personOfToken(authorization: string): Person | null {
    const [, token] = /^Bearer +(\S+)$/i.exec(authorization) ?? [];
    if (token === undefined) return null;
    return personOfToken(token, this.#settings.tokens);
  }

  /** Reads the settings again from time to time, so that a changed password or role counts without a restart. */
  #refresh(): void {
    const now = this.#options.now();
    // The absolute value: a clock that steps back must not postpone revocations.
    if (Math.abs(now - this.#readAt) < FRESH_MS) return;
    this.#readAt = now;
    const settings = this.#options.readSettings();
    const { users, tokens, provider } = settings;
    // Otherwise the present one stays: it has read the addresses of the provider.
    if (JSON.stringify(provider) !== JSON.stringify(this.#settings.provider))
      this.#provider = provider && new Provider(provider, this.#options.fetch);
    this.#settings = settings;
    const bases = new Set([...users, ...tokens, ...(provider === null ? [] : [rolesOf(provider)])].map(basisOf));
    const revoked = new Set([...this.#bases].filter((basis) => !bases.has(basis)));
    this.#bases = bases;
    // No request waits for the deletion or depends on it: these sessions are already refused.
    if (revoked.size > 0) this.#sessions.revoke((basis) => revoked.has(basis)).catch(() => undefined);
  }
}

/** @returns null for an unknown token */
export function personOfToken(token: string, tokens: AccessSettings["tokens"]): Person | null {
  const entry = entryOfToken(token, tokens);
  return entry === undefined ? null : { ...personOf(entry), isToken: true };
}

function entryOfToken(token: string, tokens: AccessSettings["tokens"]) {
  const digest = digestOf(token);
  return tokens.find(({ sha256 }) => sha256 === digest);
}

function personOf({ name, role, patterns, clusters }: Grant): Person {
  return { name, role, patterns, clusters };
}

/** What the sessions of single sign-on depend on. */
function rolesOf({ issuer, clientId, roles }: ProviderSettings) {
  return { issuer, clientId, roles };
}

/** Changes with the password, the role and the limits. */
function basisOf(entry: object): string {
  return digestOf(JSON.stringify(entry));
}
