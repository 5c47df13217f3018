// The entry point for code that extends `VotingNode` with commands of its own. Not part of the published API.

export { inHome, readNodeUrl } from "../node-url";
export { ClusterVotes, replyFromError } from "./cluster-votes";
export { addressOf } from "./connection/address";
export { type CauseCode, CauseError, isCertificateCause } from "./connection/cause";
export { SAFE_OPTIONS } from "./connection/client-options";
export type { Argument } from "./connection/command";
export type { ClientFactory } from "./connection/connection";
export { Connection, GREETING_EVENT, type Reply, SERVER_ERROR_EVENT, type Send } from "./connection/connection";
export { keyArgument, resourceOf } from "./connection/key-bytes";
export type { TimeLimits } from "./connection/node-limits";
export { maskUrl, nodeOf, parseNodeUrl } from "./connection/node-url";
export { readRunId } from "./connection/run-id";
export { readSentinelField, type Sentinels } from "./connection/sentinels";
export { whileAnswering, wholeMicroseconds, withinLimit } from "./connection/time-limit";
export { Clocks } from "./guard/clocks";
export { Guard } from "./guard/guard";
export { drain, undrain } from "./guard/operator-changes";
export { Rights } from "./guard/rights";
export { ServerIds } from "./guard/server-ids";
export { IS_SENTINEL } from "./health/condition";
export { factsFromInfo, swapsFromInfo } from "./health/facts";
export { readInfo } from "./health/figures";
export type { InfoWatch } from "./health/health";
export { type LossCause, Losses } from "./health/losses";
export { withNextStep } from "./health/next-step";
export { mayEvict } from "./health/warnings";
export type {
  DrainAnswer,
  MasterStatus,
} from "./master";
export { queueKey } from "./scripts/keys";
export { runScript, type Script, type ScriptInput, script } from "./scripts/script";
export { faultOf, UNEXPECTED } from "./scripts/votes";
export type { MasterNodeOptions } from "./voting-node";
export { VotingNode } from "./voting-node";
