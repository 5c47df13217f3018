// lib/engine/redis: Redis and Valkey masters as lock nodes, and what a console reads from them. The only module that uses ioredis.
// A command is sent at once or never, and at most once. One node executes commands in the order sent. An unconfirmed release is repeated until its
// keys have expired. A node that is down or hung is reported at once. Nothing rejects.
// Folders, lowest first: connection, scripts, guard, health, voting, reading. voting-node.ts and master-node.ts put them together.

export type { TimeLimits } from "./connection/node-limits";
export { maskUrl, type NodeEndpoint, parseNodeUrl } from "./connection/node-url";
export { createMasters, type MastersOptions } from "./create-masters";
export { fingerprintOf, fingerprintOfBytes } from "./fingerprint";
export type { GivenClient, IoredisClient, NodeRedisClient } from "./given-clients";
export { Guard, type GuardMode, type GuardOptions, membersOf, noGuard } from "./guard/guard";
export { type Duplicate, duplicatesOf } from "./guard/server-ids";
export {
  type BootstrapAnswer,
  type ChangeAnswer,
  type ChangeFeed,
  type ChangeListener,
  type DrainAnswer,
  type Elements,
  type KeyReading,
  type Master,
  type MasterStatus,
  type ReadAnswer,
  type ScanAnswer,
  type ScanStep,
  VALUE_BYTES_MAX,
  type WaiterAnswer,
} from "./master";
export { MasterNode } from "./master-node";
export { type MasterNodeOptions, NODE_TIMEOUT_MS } from "./master-node-options";
export { asSighting } from "./reading/reader";
export { Redlock, type RedlockSettings, type ScriptSettings } from "./redlock";
export { EXPIRY_TOLERANCE_MS } from "./scripts/expiry-script";
export { systemClock, systemRandom } from "./system";
