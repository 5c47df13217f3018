import type { Socket } from "node:net";
import type { Command, Redis, RedisOptions } from "ioredis";
import type { ClientFactory } from "../connection/connection";
import { watchSwitches } from "../connection/switch-watch";
import { performance } from "../timers";
import { FollowedClient, parseLogin } from "./followed-client";
import { lookupConnector } from "./lookup-connector";
import { runInRealTime, startConnecting } from "./real-time";

const SENTINEL_OPTIONS: RedisOptions = {
  // Its connections would keep the process alive. `watchSwitches` takes its place.
  failoverDetector: false,
  // One full round of the Sentinels per attempt. The endless retries of ioredis would keep the process alive.
  sentinelRetryStrategy: () => null,
};

/** For how long the Sentinels' announcements of one new primary count as one switch, milliseconds. */
const SWITCH_LASTS_MS = 10_000;

interface SentinelConnector {
  connectToSentinel(endpoint: unknown, options?: RedisOptions): Redis;
}

/** Call once per client: it adds a listener and observes its AUTH commands. */
export function followIoredis(client: Redis): FollowedClient {
  let connected = { stream: client.stream, address: readAddress(client) };
  /** A changed address takes effect with the client's next socket, which a maintenance handoff installs without an event. */
  const currentAddress = (): RedisOptions => {
    if (client.status !== "ready" || client.stream !== connected.stream)
      connected = { stream: client.stream, address: readAddress(client) };
    return connected.address;
  };
  client.on("connect", currentAddress);
  // One for all names of this node, which `nameLookups` then schedules as a group.
  const ownConnector = lookupConnector();
  let announcer: object | undefined;
  const followed = new FollowedClient({
    watchSwitches(onSwitch) {
      const connector: SentinelConnector = Reflect.get(client, "connector");
      const { name = "", sentinelMaxConnections } = client.options;
      let handled = { primary: "", at: 0 };
      const sentinels = "connectToSentinel" in connector ? listSentinels(client) : null;
      return (sentinels ?? []).slice(0, sentinelMaxConnections).map((sentinel) => {
        const createClient: ClientFactory = (safe) => {
          const own = connector.connectToSentinel(sentinel, { ...safe, Connector: ownConnector, lazyConnect: true });
          runInRealTime(own);
          startConnecting(own);
          return own;
        };
        return watchSwitches(createClient, name, (primary) => {
          if (primary === handled.primary && performance.now() - handled.at < SWITCH_LASTS_MS) return;
          handled = { primary, at: performance.now() };
          announcer = sentinel;
          onSwitch();
        });
      });
    },
    options() {
      const { username, password, connectTimeout, tls } = client.options;
      return { ...currentAddress(), username, password, connectTimeout, tls };
    },
    create(options) {
      // The Sentinel that announced the last switch is up, and knows the new primary.
      const sentinels = listSentinels(client)?.toSorted((a, b) => Number(b === announcer) - Number(a === announcer));
      const Connector = client.options.Connector ?? (sentinels ? undefined : ownConnector);
      const own = client.duplicate({ ...SENTINEL_OPTIONS, sentinels, Connector, ...options });
      if (sentinels) scheduleSentinelLookups(own, ownConnector);
      return own;
    },
  });
  observeLogins(client, followed);
  skipWaitForClosedSocket(client);
  return followed;
}

/** Includes the Sentinels that the client has discovered since it was configured. */
function listSentinels(client: Redis): RedisOptions["sentinels"] {
  return Reflect.get(client, "connector")?.sentinelIterator?.sentinels ?? client.options.sentinels;
}

/** ioredis makes a client of its own for each Sentinel that it asks. */
function scheduleSentinelLookups(own: Redis, Connector: RedisOptions["Connector"]): void {
  const connector: Partial<SentinelConnector> = Reflect.get(own, "connector");
  const connect = connector.connectToSentinel?.bind(connector);
  if (connect === undefined) return;
  connector.connectToSentinel = (endpoint, options) => connect(endpoint, { ...options, Connector });
}

function readAddress({ options: { host, port, path } }: Redis): RedisOptions {
  return { host, port, path };
}

/**
 * Locks do not use the application's client, so a short program can close it during its handshake. ioredis then disconnects a second time, and
 * keeps the process alive for two seconds while it waits for the closed socket to close.
 */
function skipWaitForClosedSocket(client: Redis): void {
  const connector: { stream?: Socket | undefined; disconnect(): void } = Reflect.get(client, "connector");
  const disconnect = connector.disconnect.bind(connector);
  connector.disconnect = () => {
    if (connector.stream?.destroyed) connector.stream = undefined;
    disconnect();
  };
}

/** ioredis does not remember the arguments of `auth()`, and emits no event for it. */
function observeLogins(client: Redis, followed: FollowedClient): void {
  const observe = ({ name, args, promise }: Command): void => {
    const login = parseLogin(name, args);
    if (login === null) return;
    const isHandshake = client.status === "connect" && login.password === [client.condition?.auth].flat().at(-1);
    if (isHandshake)
      promise.then(
        () => followed.forgetAuth(),
        () => {},
      );
    else followed.observeAuth(login, promise);
  };
  for (const name of ["commandQueue", "offlineQueue"]) {
    const queue: { toArray(): { command: Command }[] } | undefined = Reflect.get(client, name);
    for (const { command } of queue?.toArray() ?? []) observe(command);
  }
  // Looked up for each call, so that instrumentation that patches the prototype later still sees the commands.
  const owner: Pick<Redis, "sendCommand"> = Object.hasOwn(client, "sendCommand")
    ? { sendCommand: client.sendCommand }
    : Object.getPrototypeOf(client);
  client.sendCommand = function (this: Redis, command, stream): unknown {
    observe(command);
    return owner.sendCommand.call(this, command, stream);
  };
}
