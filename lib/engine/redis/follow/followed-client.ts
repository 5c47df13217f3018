import type { Socket } from "node:net";
import type { Redis, RedisOptions } from "ioredis";
import { CONNECT_TIMEOUT_MS } from "../connection/client-options";
import { withinLimit } from "../connection/time-limit";
import { runInRealTime, startConnecting } from "./real-time";

export interface Login {
  readonly username?: string | undefined;
  readonly password?: string | undefined;
}

/** Reads the present state of an application's client. */
export interface ClientSource {
  /** The address, the configured login and connect timeout, and whatever else `create` needs. */
  options(): RedisOptions;
  create(options: RedisOptions): Redis;
  /** Calls back when the client's Sentinels announce a new primary. @returns what stops each watch */
  watchSwitches?(onSwitch: () => void): readonly (() => void)[];
  /** Asks the client's credentials provider, if it has one, for one connection of `own`. */
  requestLogin?(own: Redis): Promise<Login> | undefined;
}

/** Private in the types of ioredis 5 and 6. */
interface Internals {
  readonly connector: { connect(onError: unknown): Promise<Socket> };
  readonly manuallyClosing: boolean;
}

/** How long a new connection waits for the reply to an AUTH of the application, milliseconds. */
const AUTH_TIMEOUT_MS = 500;

/** Creates the engine's connections for one client of the application. Each attempt to connect reads that client's state again. */
export class FollowedClient {
  readonly #source: ClientSource;
  /** Connected or connecting. */
  readonly #active = new Set<Redis>();
  /** The last accepted AUTH of the application. It holds until the configured login changes. */
  #accepted: { readonly login: Login; readonly configured: Login } | null = null;
  #pendingAuth: Promise<void> | null = null;

  constructor(source: ClientSource) {
    this.#source = source;
  }

  /** For one attempt to connect. */
  createClient(safe: RedisOptions): Redis {
    const own = this.#source.create({ ...safe, ...this.#options(), lazyConnect: true });
    runInRealTime(own);
    const internals = own as unknown as Internals;
    const connect = internals.connector.connect.bind(internals.connector);
    internals.connector.connect = async (onError) => {
      if (this.#pendingAuth !== null) await withinLimit(this.#pendingAuth, AUTH_TIMEOUT_MS);
      const provided = this.#acceptedLogin() ?? (await this.#requestLogin(own));
      if (internals.manuallyClosing) throw new Error("closed");
      setLogin(own, this.#acceptedLogin() ?? provided ?? own.options);
      const socket = await connect(onError);
      // A custom connector may have missed the `disconnect`.
      return internals.manuallyClosing ? socket.destroy() : socket;
    };
    this.#active.add(own);
    own.once("end", () => this.#active.delete(own));
    if (!safe.lazyConnect) startConnecting(own);
    return own;
  }

  /** See `ClientSource.watchSwitches`. */
  watchSwitches(onSwitch: () => void): readonly (() => void)[] {
    return this.#source.watchSwitches?.(onSwitch) ?? [];
  }

  /** The application has sent AUTH. A refused one changes nothing, and its caller gets the error. */
  observeAuth(login: Login, reply: Promise<unknown>): void {
    const configured = this.#source.options();
    const pending = reply
      .then(() => {
        this.#accepted = { login, configured };
        for (const own of this.#active) authenticate(own, login);
      })
      .catch(() => {})
      .then(() => {
        if (this.#pendingAuth === pending) this.#pendingAuth = null;
      });
    this.#pendingAuth = pending;
  }

  /** The application's client has logged in with its configured credentials again. */
  forgetAuth(): void {
    this.#accepted = null;
  }

  /** Changes with the address or the configured login. Contains the password. */
  describeOptions(): string {
    const { host, port, path, username, password, tls } = this.#source.options();
    return JSON.stringify([host, port, path, username, password, Boolean(tls)]);
  }

  #options(): RedisOptions {
    const options = this.#source.options();
    return { ...options, connectTimeout: Math.max(options.connectTimeout ?? 0, CONNECT_TIMEOUT_MS) };
  }

  #acceptedLogin(): Login | undefined {
    if (this.#accepted === null) return undefined;
    const { login, configured } = this.#accepted;
    const { username, password } = this.#source.options();
    return username === configured.username && password === configured.password ? login : undefined;
  }

  async #requestLogin(own: Redis): Promise<Login | undefined> {
    const request = this.#source.requestLogin?.(own);
    if (request === undefined) return undefined;
    const login = await withinLimit(request, own.options.connectTimeout ?? CONNECT_TIMEOUT_MS);
    if ("kind" in login) throw new Error("the credentials provider timed out");
    return login;
  }
}

/** Renews the login in place, so that a token rotation costs no vote. Another user gets a new connection, since permissions are checked when connecting. */
export function authenticate(own: Redis, login: Login): void {
  const previous = own.condition?.auth;
  const previousUser = Array.isArray(previous) ? previous[0] : "default";
  const isSameUser = Boolean(previous) && previousUser === (login.username || "default");
  setLogin(own, login);
  if (own.status === "connecting") return;
  if (own.status !== "ready" || !isSameUser) own.stream?.destroy();
  // A subscriber cannot send AUTH. It reconnects when the server ends its session.
  else own.call("auth", [own.condition?.auth ?? ""].flat()).catch(() => {});
}

/** The login in the arguments of AUTH or HELLO; null for other commands. */
export function parseLogin(command: string, args: readonly unknown[]): Login | null {
  if (!/^(auth|hello)$/i.test(command)) return null;
  const words = args.map(String);
  if (/^auth$/i.test(command)) return { username: words.at(-2), password: words.at(-1) };
  const at = words.findIndex((word) => /^auth$/i.test(word));
  return at < 0 ? null : { username: words[at + 1], password: words[at + 2] };
}

function setLogin({ condition }: Redis, { username, password }: Login): void {
  if (condition) condition.auth = username ? [username, password ?? ""] : password;
}
