import type { RedisOptions } from "ioredis";

/**
 * A lost SYN is sent again after one second, and this allows for one. No vote waits for it: without a connection a node answers `unreachable` at
 * once.
 */
export const CONNECT_TIMEOUT_MS = 2000;

/** A connection that is closed has this long to pass its last bytes to the kernel, milliseconds. */
const DISCONNECT_TIMEOUT_MS = 500;

/**
 * The options of ioredis that locks need: a command is sent at once or never, at most once, and its promise always settles.
 *
 * Each option prevents a fault that was reproduced. `Transport` reconnects by itself, since it knows when a connection worked.
 */
export const SAFE_OPTIONS = {
  // A queued acquire would be executed when the node is back, after its caller gave up: a lock without an owner.
  enableOfflineQueue: false,
  // A SET NX that is sent twice finds its own key, and looks as if another client held the lock.
  autoResendUnfulfilledCommands: false,
  // Otherwise the promise of a command whose reply was lost never settles.
  maxRetriesPerRequest: 0,
  // No command is sent again after an error of the server.
  reconnectOnError: null,
  // The subscriptions of a client given by the application are not copied.
  autoResubscribe: false,
  // Would delay a vote.
  enableAutoPipelining: false,
  // Would wait for seconds while the server is loading. The vote should be the error LOADING.
  enableReadyCheck: false,
  // ioredis would report a command as failed that the server still executes. The engine and `Connection` have time limits instead, and the release is
  // sent after the command on the same connection.
  commandTimeout: undefined,
  // `Connection` closes a silent connection itself, later, and knows which commands were in flight.
  socketTimeout: undefined,
  connectTimeout: CONNECT_TIMEOUT_MS,
  disconnectTimeout: DISCONNECT_TIMEOUT_MS,
  // Finds a server that has disappeared while nothing was sent. The probe finds it earlier.
  keepAlive: 10_000,
  noDelay: true,
  // CLIENT SETINFO is an error before Redis 7.2, and would be counted in the server's error statistics for every connection.
  disableClientInfo: true,
  // RESP2 needs no HELLO: it works with Redis 5 and saves a round trip. Nothing here uses a type of RESP3.
  protocol: 2,
  replyMapping: "legacy",
  stringNumbers: false,
  lazyConnect: false,
  readOnly: false,
  monitor: false,
} as const satisfies RedisOptions;

export const ONE_ATTEMPT: RedisOptions = { ...SAFE_OPTIONS, retryStrategy: () => null };
