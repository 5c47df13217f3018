// lib/engine/redis: Redis and Valkey masters as lock nodes. The only module that uses ioredis.
// A command is sent at once or never, and at most once. One node executes commands in the order sent. An unconfirmed release is repeated until its
// keys have expired. A node that is down or hung is reported at once. Nothing rejects.
// Two layers below the algorithm: the connection (connection, follow) and the node (scripts, guard, health, identity, voting). voting-node.ts puts them together.

export { nameLookups } from "./connection/name-lookups";
export type { TimeLimits } from "./connection/node-limits";
export { maskUrl, parseNodeUrl } from "./connection/node-url";
export { fingerprintOf, fingerprintOfBytes } from "./fingerprint";
export type { GivenClient } from "./given-clients";
export { Guard, type GuardMode, type GuardOptions, membersOf, noGuard } from "./guard/guard";
export { findLatestStart, UPTIME_ERROR_MS } from "./health/uptime";
export { EngineIdentity } from "./identity/engine-identity";
export * from "./identity/protocol";
export type {
  BootstrapAnswer,
  DrainAnswer,
  MasterStatus,
} from "./master";
export { Redlock } from "./redlock";
export type { RedlockSettings } from "./settings";
export { systemClock, systemRandom } from "./system";
