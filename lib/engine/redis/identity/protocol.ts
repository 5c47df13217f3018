// What clients and the console exchange through Redis. Everything read from there is untrusted: the parsers return null for anything malformed.
//
// Keys are in the database and under the key prefix of the client's locks, and all have a TTL. Channels have neither. No message contains a token.

import type { HoldReport } from "@/lib/engine/core";
import { HANDED_CHANNEL } from "../scripts/keys";

export const PROTOCOL_VERSION = 1;

/** Sorted set of client IDs. The score is when the record expires, Unix time in milliseconds. It may list expired records. */
export const INDEX_KEY = "redlock:{guard}:clients";

/** Every client listens here, for `report` only. */
export const ROLL_CALL_CHANNEL = `${HANDED_CHANNEL}:clients`;

export const TEXT_LENGTH_MAX = 200;
export const REASON_LENGTH_MAX = 1000;
export const RECORD_LENGTH_MAX = 4096;
export const MESSAGE_LENGTH_MAX = 256 * 1024;

/** Holds or waits in one report. */
export const ENTRIES_MAX = 500;

/** A string with a `ClientRecord` as JSON. */
export function recordKey(clientId: string): string {
  return `redlock:{guard}:client:${clientId}`;
}

export function clientChannel(clientId: string): string {
  return `${HANDED_CHANNEL}:client:${clientId}`;
}

export function replyChannel(replyTo: string): string {
  return `${HANDED_CHANNEL}:reply:${replyTo}`;
}

type Intent = "leader" | "expire";

/** The first 13 digits of a token. */
export function tokenPrefix(clientId: string, intent: Intent | undefined): string {
  return clientId + (intent === undefined ? "0" : intent === "leader" ? "1" : "2");
}

/** Random tokens can have the same form, so the result counts only if the client's record exists. */
export function parseToken(token: string): { readonly clientId: string; readonly intent: Intent | null } | null {
  if (!/^[0-9a-f]{12}[012][0-9a-f]{27}$/.test(token)) return null;
  return { clientId: token.slice(0, 12), intent: token[12] === "0" ? null : token[12] === "1" ? "leader" : "expire" };
}

export function isClientId(value: unknown): value is string {
  return typeof value === "string" && /^[0-9a-f]{12}$/.test(value);
}

export interface ClientInfo {
  readonly id: string;
  readonly name: string;
  readonly host: string;
  readonly pid: number;
  /** Unix time in milliseconds on the client's clock. */
  readonly startedAt: number;
  /** `PROTOCOL_VERSION` of the client. */
  readonly version: number;
}

export interface ClientRecord extends ClientInfo {
  /** The last outcome on this node. `subscribed` stays when the connection is lost. denied: by an ACL. unavailable: as behind a proxy. */
  readonly subscription: "pending" | "subscribed" | "denied" | "unavailable";
  /** Of the server, or Cluster member, that confirmed the subscription; null when unknown. */
  readonly runId: string | null;
  /** When it closed its connections on purpose, Unix time in milliseconds on its clock. The process may still run. */
  readonly closedAt: number | null;
}

export type ClientCommand =
  /** With `resource`, a full key name, only the holds and waits of that key are listed. */
  | { readonly kind: "report"; readonly resource?: string }
  | { readonly kind: "release"; readonly fingerprint: string; readonly resource?: string; readonly reason?: string }
  /** After a revoke or force-expire: the holder checks its lock on the nodes. There is no reply. */
  | { readonly kind: "verify"; readonly fingerprint: string };

/** `id` must be unique. Both it and `replyTo` have 1 to 64 letters, digits, `_` or `-`. The reply is published on the node that delivered the request. */
export type ClientRequest = ClientCommand & { readonly id: string; readonly replyTo?: string };

export interface Keyspace {
  readonly database: number;
  readonly keyPrefix: string;
}

export interface ReportedCall {
  readonly database: number;
  /** Full key names, including the key prefix. */
  readonly resources: readonly string[];
  readonly label: string | null;
  readonly intent: Intent | null;
}

export interface ReportedHold extends ReportedCall, Pick<HoldReport, "progress" | "checks"> {
  readonly fingerprint: string;
  readonly heldMs: number;
  /** What remains of its validity. */
  readonly validMs: number;
  readonly canRequestRelease: boolean;
  readonly releaseRequestedMsAgo: number | null;
}

export interface ReportedWait extends ReportedCall {
  readonly waitingMs: number;
  readonly isFair: boolean;
}

/** A lock that its holder released, or stopped using, after it was lost or without a quorum. */
export interface ReportedLateRelease extends ReportedCall {
  readonly fingerprint: string;
  readonly releasedMsAgo: number;
  /** From the grant to the call of `release`. */
  readonly heldMs: number;
}

/** The masters that one engine is configured with, whether or not it reaches them. */
export interface ServerList {
  /** On the server that is reported to. */
  readonly database: number;
  readonly count: number;
  /** The `run_id` of each that it is connected to. Any other may have restarted with a new one. */
  readonly ids: readonly string[];
  /** The full key name of its latest lock, since most locks are too short to be in any report. */
  readonly latest?: string | undefined;
}

/** What a client holds and waits for on one server, oldest first. */
export interface ClientReport {
  readonly kind: "report";
  /** Of the request. */
  readonly id: string;
  readonly client: ClientInfo;
  /** Where its records are. */
  readonly keyspaces: readonly Keyspace[];
  readonly holds: readonly ReportedHold[];
  readonly waits: readonly ReportedWait[];
  /** Those of the last 90 seconds; the newest if there are too many. */
  readonly lateReleases: readonly ReportedLateRelease[];
  /** The same for locks that its checks have found lost. Their times are those of the check. */
  readonly losses?: readonly ReportedLateRelease[] | undefined;
  /** Of its engines that use this server. */
  readonly serverLists: readonly ServerList[];
  /** Totals, which exceed the lengths of truncated lists. */
  readonly holdCount: number;
  readonly waitCount: number;
}

export interface ReleaseReply {
  readonly kind: "release";
  readonly id: string;
  readonly client: ClientInfo;
  readonly outcome: "requested" | "not_listening" | "not_held";
}

export type ClientReply = ClientReport | ReleaseReply;

type Check = (value: unknown) => boolean;
type Fields<Value> = Readonly<Record<keyof Value, Check>>;

const text =
  (lengthMax: number): Check =>
  (value) =>
    typeof value === "string" && value.length <= lengthMax;
const matches =
  (pattern: RegExp): Check =>
  (value) =>
    typeof value === "string" && pattern.test(value);
const oneOf =
  (...values: readonly unknown[]): Check =>
  (value) =>
    values.includes(value);
const nullable =
  (check: Check): Check =>
  (value) =>
    value === null || check(value);
const optional =
  (check: Check): Check =>
  (value) =>
    value === undefined || check(value);
const list =
  (check: Check, lengthMax: number): Check =>
  (value) =>
    Array.isArray(value) && value.length <= lengthMax && value.every(check);

/** Also removes unknown fields, which a later version may add. */
function object<Value>(fields: Fields<Value>): Check {
  const checks = Object.entries<Check>(fields);
  return (value) => {
    if (typeof value !== "object" || value === null) return false;
    if (!checks.every(([name, check]) => check(Reflect.get(value, name)))) return false;
    for (const name of Object.keys(value)) if (!Object.hasOwn(fields, name)) Reflect.deleteProperty(value, name);
    return true;
  };
}

/** Small enough to be a valid date. */
const isCount: Check = (value) => typeof value === "number" && Number.isInteger(value) && value >= 0 && value < 1e14;
const isText = text(TEXT_LENGTH_MAX);
const isKey = text(MESSAGE_LENGTH_MAX);
const isName = matches(/^[\w-]{1,64}$/);
const isFingerprint = matches(/^[0-9a-f]{8}$/);
const isBoolean = oneOf(true, false);

const INFO: Fields<ClientInfo> = {
  id: isClientId,
  name: isText,
  host: isText,
  pid: isCount,
  startedAt: isCount,
  version: isCount,
};
const CALL: Fields<ReportedCall> = {
  database: isCount,
  resources: list(isKey, MESSAGE_LENGTH_MAX),
  label: nullable(isText),
  intent: oneOf(null, "leader", "expire"),
};
const ENVELOPE = { id: isName, replyTo: optional(isName) };

const RECORD = object<ClientRecord>({
  ...INFO,
  subscription: oneOf("pending", "subscribed", "denied", "unavailable"),
  runId: nullable(isText),
  closedAt: nullable(isCount),
});

const REQUESTS = [
  object({ ...ENVELOPE, kind: oneOf("report"), resource: optional(isKey) }),
  object({
    ...ENVELOPE,
    kind: oneOf("release"),
    fingerprint: isFingerprint,
    resource: optional(isKey),
    reason: optional(text(MESSAGE_LENGTH_MAX)),
  }),
  object({ ...ENVELOPE, kind: oneOf("verify"), fingerprint: isFingerprint }),
];

const HOLD = object<ReportedHold>({
  ...CALL,
  fingerprint: isFingerprint,
  heldMs: isCount,
  validMs: isCount,
  canRequestRelease: isBoolean,
  releaseRequestedMsAgo: nullable(isCount),
  progress: optional(object({ msAgo: isCount, longestGapMs: isCount, note: nullable(isText) })),
  checks: optional(object({ msAgo: isCount, count: isCount })),
});

const LATE_RELEASES = list(
  object<ReportedLateRelease>({ ...CALL, fingerprint: isFingerprint, releasedMsAgo: isCount, heldMs: isCount }),
  ENTRIES_MAX,
);

const REPLIES = [
  object<ClientReport>({
    kind: oneOf("report"),
    id: isName,
    client: object(INFO),
    keyspaces: list(object<Keyspace>({ database: isCount, keyPrefix: isKey }), ENTRIES_MAX),
    holds: list(HOLD, ENTRIES_MAX),
    waits: list(object<ReportedWait>({ ...CALL, waitingMs: isCount, isFair: isBoolean }), ENTRIES_MAX),
    serverLists: list(
      object<ServerList>({
        database: isCount,
        count: isCount,
        ids: list(isText, ENTRIES_MAX),
        latest: optional(isText),
      }),
      ENTRIES_MAX,
    ),
    lateReleases: LATE_RELEASES,
    losses: optional(LATE_RELEASES),
    holdCount: isCount,
    waitCount: isCount,
  }),
  object<ReleaseReply>({
    kind: oneOf("release"),
    id: isName,
    client: object(INFO),
    outcome: oneOf("requested", "not_listening", "not_held"),
  }),
];

function parse<Value>(json: unknown, lengthMax: number, forms: readonly Check[]): Value | null {
  if (!(typeof json === "string" || Buffer.isBuffer(json)) || json.length > lengthMax) return null;
  try {
    const value: unknown = JSON.parse(json.toString());
    return forms.some((check) => check(value)) ? (value as Value) : null;
  } catch {
    return null;
  }
}

/** @param json a string or Buffer @param clientId from the record's key */
export function parseRecord(json: unknown, clientId: string): ClientRecord | null {
  const record = parse<ClientRecord>(json, RECORD_LENGTH_MAX, [RECORD]);
  return record?.id === clientId ? record : null;
}

export function parseRequest(json: unknown): ClientRequest | null {
  return parse(json, MESSAGE_LENGTH_MAX, REQUESTS);
}

export function parseReply(json: unknown): ClientReply | null {
  return parse(json, MESSAGE_LENGTH_MAX, REPLIES);
}
