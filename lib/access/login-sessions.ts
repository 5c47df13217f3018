import { createHash, randomBytes } from "node:crypto";
import { AppError, type Person, setBounded } from "@/lib/contract";
import type { Session, Sessions } from "@/lib/database";
import { type PendingLogoutOptions, PendingLogouts } from "./pending-logouts";
import { sealToken, unsealToken } from "./sealed-token";

const HOUR_MS = 60 * 60 * 1000;
/** A working day, milliseconds. */
const SESSION_MS = 12 * HOUR_MS;
/** How long the session of a token lasts without use, milliseconds. A wall screen may be off for a holiday. */
const TOKEN_SESSION_MS = 30 * 24 * HOUR_MS;
/** While it is in use, its end is moved this often, milliseconds. */
const RENEWAL_MS = 24 * HOUR_MS;
/** Browsers keep no cookie for longer, seconds. */
const COOKIE_MAX_S = 400 * 24 * 60 * 60;
/** How long a session counts without a look into the store, milliseconds. */
const FRESH_MS = 3000;
/** Sessions in memory. The others are read from the store. */
const KNOWN_MAX = 10_000;
/** Anyone can send a cookie, so those that cannot be verified are queued only while fewer logouts are pending. */
const UNVERIFIED_LOGOUTS_MAX = 1000;

export interface Begun {
  /** Value for the cookie. */
  readonly cookie: string;
  /** How long the browser keeps it. */
  readonly seconds: number;
}

export interface LoginOptions extends PendingLogoutOptions {
  readonly sessions: Sessions;
  /** Milliseconds since 1970. */
  readonly now: () => number;
}

/** The sessions of people who have logged in, by their cookies. */
export class LoginSessions {
  readonly #options: LoginOptions;
  readonly #known = new Map<string, { readonly session: Session | null; readonly readAt: number }>();
  /** Requests and streams of one session share a database query. */
  readonly #loading = new Map<string, Promise<Session | null>>();
  readonly #logouts: PendingLogouts;

  constructor(options: LoginOptions) {
    this.#options = options;
    this.#logouts = new PendingLogouts(options);
  }

  resumeLogouts(shutdown: AbortSignal): void {
    this.#logouts.resume(shutdown);
  }

  /**
   * Begins a session of somebody whose identity was checked.
   *
   * @param basis digest of the settings that allow it
   */
  async begin(person: Person, basis: string, idToken?: string): Promise<Begun> {
    const now = this.#options.now();
    const cookie = randomBytes(32).toString("base64url");
    const lastsMs = person.isToken === true ? TOKEN_SESSION_MS : SESSION_MS;
    const sealedIdToken = idToken === undefined ? undefined : sealToken(idToken, cookie);
    const session = { id: digestOf(cookie), until: now + lastsMs, basis, person, sealedIdToken };
    try {
      await this.#options.sessions.add(session, now);
      this.#remember(session.id, session, now);
    } catch (error) {
      this.#options.onStoreFailure(error);
      this.#remember(session.id, session, Number.POSITIVE_INFINITY);
    }
    return { cookie, seconds: person.isToken === true ? COOKIE_MAX_S : SESSION_MS / 1000 };
  }

  /** @returns null when it is over */
  async find(cookie: string): Promise<Session | null> {
    const session = await this.#read(digestOf(cookie));
    const now = this.#options.now();
    if (session === null || session.until <= now) return null;
    if (session.person.isToken === true && session.until < now + TOKEN_SESSION_MS - RENEWAL_MS) this.#renew(session);
    return session;
  }

  /** Uses the session that `find` loaded, so that a logout does not wait for the database again. */
  readIdToken(cookie: string): string | null {
    const sealed = this.#known.get(digestOf(cookie))?.session?.sealedIdToken;
    return sealed === undefined ? null : unsealToken(sealed, cookie);
  }

  /**
   * @returns false when there is certainly no such session
   * @throws AppError too_many_requests
   */
  async end(cookie: string): Promise<boolean> {
    const id = digestOf(cookie);
    if (this.#hasEnded(id)) return false;
    try {
      if (!this.#known.has(id) && (await this.#options.sessions.find(id)) === null) return false;
    } catch {
      // The session may be another console's, and would be valid again after the outage.
      if (this.#logouts.size >= UNVERIFIED_LOGOUTS_MAX) {
        throw new AppError("too_many_requests", "The database is unavailable and the logout was not saved. Try again.");
      }
    }
    await this.#end(id);
    return true;
  }

  /** Ends the sessions of removed or changed entries, so that restoring an entry does not revive them. */
  async revoke(isRevoked: (basis: string) => boolean): Promise<void> {
    const ids = new Set<string>();
    for (const [id, { session }] of this.#known) if (session !== null && isRevoked(session.basis)) ids.add(id);
    for (const id of ids) this.#remember(id, null, Number.POSITIVE_INFINITY);
    const stored = await this.#options.sessions.list().catch(this.#options.onStoreFailure);
    for (const { id, basis } of stored ?? []) if (isRevoked(basis)) ids.add(id);
    for (const id of ids) await this.#end(id);
  }

  #end(id: string): Promise<void> {
    this.#remember(id, null, Number.POSITIVE_INFINITY);
    return this.#logouts.add(id);
  }

  #hasEnded(id: string): boolean {
    return this.#logouts.has(id) || this.#known.get(id)?.session === null;
  }

  #renew({ id, ...session }: Session): void {
    const until = this.#options.now() + TOKEN_SESSION_MS;
    const readAt = this.#known.get(id)?.readAt ?? this.#options.now();
    this.#remember(id, { ...session, id, until }, readAt);
    // No request waits for this. After a failure the next reading finds the old time, and it is tried again.
    this.#options.sessions.renew(id, until).catch(() => undefined);
  }

  async #read(id: string): Promise<Session | null> {
    if (this.#hasEnded(id)) return null;
    const known = this.#known.get(id);
    if (known !== undefined && this.#options.now() - known.readAt < FRESH_MS) return known.session;
    return this.#loading.getOrInsertComputed(id, () => this.#load(id).finally(() => this.#loading.delete(id)));
  }

  async #load(id: string): Promise<Session | null> {
    const now = this.#options.now();
    try {
      const session = await this.#options.sessions.find(id);
      // A logout may have overtaken the query.
      if (this.#hasEnded(id)) return null;
      if (session === null) this.#known.delete(id);
      else this.#remember(id, session, now);
      return session;
    } catch (error) {
      const known = this.#known.get(id);
      // A session that was valid a moment ago stays so while the store does not answer.
      if (known !== undefined) return known.session;
      // A new login works without the store. An error here would keep people from it, as their browsers send the old cookie.
      this.#options.onStoreFailure(error);
      return null;
    }
  }

  #remember(id: string, session: Session | null, readAt: number): void {
    setBounded(this.#known, id, { session, readAt }, KNOWN_MAX);
  }
}

export function digestOf(text: string): string {
  return createHash("sha256").update(text).digest("hex");
}
