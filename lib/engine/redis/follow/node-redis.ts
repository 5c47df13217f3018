import type { EventEmitter } from "node:events";
import { Redis, type RedisOptions } from "ioredis";
import { serverName } from "../connection/address";
import { authenticate, FollowedClient, type Login, parseLogin } from "./followed-client";

interface StreamingProvider {
  readonly type: "streaming-credentials-provider";
  subscribe(listener: { onNext(login: Login): void; onError(): void }): Promise<[Login, { dispose(): void }]>;
}

/** What locks need of a client of node-redis. The other socket options are those of TLS. */
export interface NodeRedis extends EventEmitter {
  readonly options?: Login & {
    readonly database?: number;
    readonly legacyMode?: boolean;
    readonly credentialsProvider?:
      | StreamingProvider
      | { readonly type: "async-credentials-provider"; credentials(): Promise<Login> };
    readonly socket?: Pick<RedisOptions, "host" | "port" | "path" | "family" | "connectTimeout"> & {
      readonly tls?: boolean;
    };
  };
}

/** The default of node-redis, milliseconds. */
const CONNECT_TIMEOUT_MS = 5000;

/** Call once per client: it adds listeners and observes its AUTH commands. */
export function followNodeRedis(client: NodeRedis): FollowedClient {
  const subscriptions = new Set<() => void>();
  let hasEnded = false;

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
    options: () => translateOptions(client),
    create: (options) => new Redis(options),
    requestLogin(own) {
      const provider = client.options?.credentialsProvider;
      return provider?.type === "streaming-credentials-provider" ? subscribe(provider, own) : provider?.credentials();
    },
  });
  client.on("ready", () => {
    hasEnded = false;
    const { host, port, path, password } = translateOptions(client);
    if (password || client.options?.credentialsProvider) followed.forgetAuth();
    followed.reconnectWhere(
      ({ options }) => options.host !== host || Number(options.port) !== Number(port) || options.path !== path,
    );
  });
  client.on("end", () => {
    hasEnded = true;
    for (const end of subscriptions) end();
  });
  observeLogins(client.options?.legacyMode ? Reflect.get(client, "v4") : client, followed);
  return followed;
}

function translateOptions({ options = {} }: NodeRedis): RedisOptions {
  const { username, password, socket = {} } = options;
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
  return { host, port, path, family, connectTimeout, username, password, tls: secure };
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
