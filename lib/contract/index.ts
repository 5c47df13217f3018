// lib/contract: what the server, the command line and the browser share: the schemas, errors and events of the HTTP API,
// and the logic that all of them need, such as search and wording. It runs in the browser, so nothing here needs Node.

export { globMatcher, suggestsData } from "@/lib/masters/layouts";
export * from "./helpers/duration";
export * from "./helpers/maps";
export * from "./helpers/moment";
export * from "./helpers/serial-queue";
export * from "./helpers/words";
export * from "./http/endpoint";
export * from "./http/errors";
export * from "./http/events";
export * from "./logic/bulk/batches";
export * from "./logic/bulk/lock-pages";
export * from "./logic/bulk/matches";
export * from "./logic/bulk/matches-action";
export * from "./logic/drops";
export * from "./logic/lab/lab-events";
export * from "./logic/locks/chosen-purpose";
export * from "./logic/locks/hold-record";
export * from "./logic/locks/holder-label";
export * from "./logic/locks/library-name";
export * from "./logic/locks/lock-order";
export * from "./logic/locks/lock-status";
export * from "./logic/locks/own-lock-end";
export * from "./logic/locks/placement";
export * from "./logic/locks/purposes";
export * from "./logic/locks/validity";
export * from "./logic/names/compare-names";
export * from "./logic/names/family";
export { hasCredentials, maskRandomParts } from "./logic/names/holder-name";
export * from "./logic/names/readable-key";
export * from "./logic/names/resource-id";
export * from "./logic/search/exact-name";
export * from "./logic/search/holder-search";
export * from "./logic/search/list-view";
export * from "./logic/search/search";
export * from "./logic/search/search-words";
export * from "./logic/search/state-filter";
export * from "./logic/visibility";
export * from "./logic/wording/action-results";
export * from "./logic/wording/explain-overlaps";
export * from "./logic/wording/joined-trace";
export { findKeyReading, redisCliCommand } from "./logic/wording/redis-cli";
export { describeUnnamedKeys } from "./logic/wording/related-keys";
export * from "./logic/wording/restoring";
export * from "./logic/wording/server-names";
export { describeShardOutage } from "./logic/wording/shard-outage";
export {
  type CommandWord,
  formatCommand,
  formatDirectCommand,
  formatNodesFlag,
  lockWord,
} from "./logic/wording/shell-command";
export * from "./logic/wording/situations";
export * from "./logic/wording/trace-clients";
export * from "./logic/wording/trace-commands";
export * from "./schemas/access/emergency";
export * from "./schemas/access/login";
export * from "./schemas/access/person";
export * from "./schemas/cluster/cluster-answer";
export * from "./schemas/cluster/connections";
export * from "./schemas/cluster/gaps";
export * from "./schemas/cluster/rising";
export * from "./schemas/history/history";
export * from "./schemas/history/holds";
export * from "./schemas/history/incidents";
export * from "./schemas/history/overlap-answer";
export * from "./schemas/history/past";
export * from "./schemas/history/server-events";
export * from "./schemas/holders/blocking";
export * from "./schemas/holders/clients";
export * from "./schemas/holders/holder-connection";
export * from "./schemas/holders/holder-state";
export * from "./schemas/holders/joined-trace";
export * from "./schemas/holders/trace";
export * from "./schemas/holders/trace-commands";
export * from "./schemas/issues/advice";
export * from "./schemas/issues/alerts";
export * from "./schemas/issues/impact";
export * from "./schemas/issues/issues";
export * from "./schemas/lab/lab";
export * from "./schemas/lab/lab-command";
export * from "./schemas/lab/lab-faults";
export * from "./schemas/lab/lab-work";
export * from "./schemas/locks/answers";
export * from "./schemas/locks/certainty";
export * from "./schemas/locks/inputs";
export { KEY_FACT_LABELS, type KeyFact, type KeyFacts } from "./schemas/locks/key-facts";
export * from "./schemas/locks/key-search";
export * from "./schemas/locks/key-value";
export * from "./schemas/locks/notes";
export * from "./schemas/locks/situation";
export * from "./schemas/recognition/discovery";
export * from "./schemas/recognition/families";
export * from "./schemas/recognition/review";
export * from "./schemas/recognition/rules";
