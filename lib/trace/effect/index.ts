// The first two steps of lib/trace, for the code that reads one node. They do not load the API's schemas.

export { type Call, CallReader, copyText, unescapeBytes } from "../parse/calls";
export { affectsAllKeys } from "../parse/commands";
export { copyUse, hasEffect, isOwnAction, type KeyUse, listKeyUses, mayBeToken } from "../parse/key-uses";
export { type MonitorLine, MonitorLines } from "../parse/monitor-lines";
export { CONNECTION_NAME } from "../parse/own-commands";
export type { SentArgument, SentCommand, SentValue } from "../parse/sent-call";
export type { CommandRow } from "./command-rows";
export { KeyModel, type ReplayedHold, type Step as KeyStep } from "./key-model";
export { KeyRoles, listCompared, SECOND_COMMAND_MS } from "./key-roles";
export type { KeyTraceSummary, KeyUser } from "./key-trace";
export type { CommandRole, LockCommand, LockCommands } from "./lock-commands";
export type { Mistake } from "./mistakes";
export { type DatabaseCommands, OtherDatabases } from "./other-databases";
export type { OtherLock } from "./other-locks";
export { toHost } from "./same-holder";
export type { Span } from "./step-totals";
export { type OtherTraffic, Traffic } from "./traffic";
