import type { EventEmitter } from "node:events";
import type { LookupFunction } from "node:net";
import { Redis, type RedisOptions } from "ioredis";
import { serverName } from "../connection/address";
import { authenticate, FollowedClient, type Login, parseLogin } from "./followed-client";
import { lookupConnector } from "./lookup-connector";

interface StreamingProvider {
  readonly type: "streaming-credentials-provider";
  subscribe(listener: { onNext(login: Login): void; onError(): void }): Promise<[Login, { dispose(): void }]>;
}

/** The other options are those of `net.connect` and TLS. */
type SocketOptions = Pick<RedisOptions, "host" | "port" | "path" | "family" | "connectTimeout"> & {
  readonly tls?: boolean;
  readonly lookup?: LookupFunction;
};

/** What locks need of a client of node-redis. */
export interface NodeRedis extends EventEmitter {
  /** From version 5 on: the client behind the object that `createClient` or `withTypeMapping` returns. */
  readonly _self?: object;
  readonly options?: Login & {
    readonly url?: string;
    readonly database?: number;
    readonly legacyMode?: boolean;
    readonly credentialsProvider?:
      | StreamingProvider
      | { readonly type: "async-credentials-provider"; credentials(): Promise<Login> };
    readonly socket?: SocketOptions;
  };
}

/** The default of node-redis, milliseconds. */
const CONNECT_TIMEOUT_MS = 5000;

/** Call once per client: it adds listeners and observes its AUTH commands. */
export function followNodeRedis(client: NodeRedis): FollowedClient {
  const subscriptions = new Set<() => void>();
  let hasEnded = false;
  let socket = readSocketOptions(client);
  onHandoff(client, () => {
    socket = readSocketOptions(client);
  });

  /** A subscription may keep the provider's refresh timer running, so it ends with the connection or with the application's client. */
  const subscribe = async (provider: StreamingProvider, own: Redis): Promise<Login> => {
    // The application's own subscription reports the provider's errors.
    const subscribed = provider.subscribe({ onNext: (login) => authenticate(own, login), onError: () => {} });
    const end = (): void => {
      if (subscriptions.delete(end)) subscribed.then(([, subscription]) => subscription.dispose()).catch(() => {});
    };
    subscriptions.add(end);
    own.once("end", end);
    if (hasEnded) end();
    return (await subscribed)[0];
  };

  const followed = new FollowedClient({
    options: () => translateOptions(client, socket),
    create: (options) => new Redis(options),
    requestLogin(own) {
      const provider = client.options?.credentialsProvider;
      return provider?.type === "streaming-credentials-provider" ? subscribe(provider, own) : provider?.credentials();
    },
  });
  client.on("ready", () => {
    hasEnded = false;
    if (client.options?.password || client.options?.credentialsProvider) followed.forgetAuth();
  });
  client.on("end", () => {
    hasEnded = true;
    for (const end of subscriptions) end();
  });
  observeLogins(withPromises(client), followed);
  return followed;
}

/** The methods of a version 4 client in `legacyMode` take callbacks. */
export function withPromises<Client extends { readonly options?: object }>(client: Client): Client {
  return Reflect.get(client.options ?? {}, "legacyMode") ? (Reflect.get(client, "v4") as Client) : client;
}

/**
 * The options with which the client connects. Version 4 reads its `socket` object for each connection. Later versions copy it when they are created,
 * after writing the URL's address into it, so an object that several clients share has the address of the last one.
 *
 * @throws TypeError when the port cannot be known
 */
export function readSocketOptions(client: NodeRedis): SocketOptions {
  const { url, socket = {} } = client.options ?? {};
  if (client._self === undefined) return socket;
  if (!url) return { ...socket };
  const parsed: SocketOptions = Reflect.get(client.constructor, "parseURL").call(client.constructor, url).socket;
  if (
    parsed.host !== undefined &&
    parsed.host !== socket.host &&
    parsed.port === undefined &&
    socket.port !== undefined
  ) {
    throw new TypeError("a client of the package redis that shares its socket options needs a port in its URL");
  }
  return { ...socket, ...parsed };
}

/** During the maintenance of a managed server, the client changes its address and replaces its socket without an event. */
function onHandoff({ _self: inner }: NodeRedis, listener: () => void): void {
  const insert: unknown = inner && Reflect.get(inner, "_insertSocket");
  if (inner === undefined || typeof insert !== "function") return;
  Reflect.set(inner, "_insertSocket", function (this: unknown, ...args: unknown[]): unknown {
    const result: unknown = insert.apply(this, args);
    listener();
    return result;
  });
}

function translateOptions({ options = {} }: NodeRedis, socket: SocketOptions): RedisOptions {
  const { username, password } = options;
  const {
    host = "localhost",
    port = 6379,
    path,
    family = 0,
    connectTimeout = CONNECT_TIMEOUT_MS,
    tls,
    ...tlsOptions
  } = socket;
  const secure = tls ? { ...serverName(host), ...tlsOptions } : undefined;
  const Connector = lookupConnector(socket.lookup && !tls ? { ...socket, host, port, path, family } : {});
  return { host, port, path, family, connectTimeout, username, password, tls: secure, Connector };
}

function observeLogins(client: object, followed: FollowedClient): void {
  for (const name of ["auth", "AUTH", "sendCommand"]) {
    const method: unknown = Reflect.get(client, name);
    if (typeof method !== "function") continue;
    Reflect.set(client, name, function (this: unknown, ...args: unknown[]): unknown {
      const reply: unknown = method.apply(this, args);
      const [words] = args;
      const login = Array.isArray(words)
        ? parseLogin(String(words[0]), words.slice(1))
        : (args.at(-1) as Login | undefined);
      if (login?.password !== undefined) followed.observeAuth(login, Promise.resolve(reply));
      return reply;
    });
  }
}
