export type CauseCode =
  | "no_sentinel_majority"
  | "sentinel_login"
  | "failover"
  | "protected_mode"
  | "max_clients"
  | "password_file"
  | "local_file"
  | "login"
  | "no_info"
  | "no_permission"
  | "database"
  | "not_listening"
  | "host_name"
  | "name_lookup"
  | "busy"
  | "silent"
  | "cert_expired"
  | "cert_not_yet_valid"
  | "unknown_ca"
  | "no_root_ca"
  | "cert_purpose"
  | "cert_invalid"
  | "cert_name"
  | "cert_pin"
  | "client_cert"
  | "no_tls"
  | "closed_unread"
  | "expects_tls"
  | "tls"
  | "other";

/** Why a node is not usable. `text` is for display only. */
export interface Cause {
  readonly code: CauseCode;
  readonly text: string;
}

const CERTIFICATE_CODES: readonly CauseCode[] = [
  "cert_expired",
  "cert_not_yet_valid",
  "unknown_ca",
  "no_root_ca",
  "cert_purpose",
  "cert_invalid",
  "cert_name",
  "cert_pin",
  "client_cert",
];

export function isCertificateCause({ code }: Cause): boolean {
  return CERTIFICATE_CODES.includes(code);
}

/** Has no duration, because a cause is stored and shown for as long as the outage lasts. See `MasterStatus.lastAnswerMsAgo`. */
export const SILENT: Cause = { code: "silent", text: "no response" };

export const LOOKUP_TIMED_OUT: Cause = { code: "name_lookup", text: "name lookup timed out" };

/** Carries a cause through a socket or ioredis. */
export class CauseError extends Error {
  readonly detail: Cause;

  constructor(detail: Cause) {
    super(detail.text);
    this.detail = detail;
  }
}

const SERVER_ERRORS: readonly (readonly [RegExp, CauseCode])[] = [
  [/protected mode/, "protected_mode"],
  [/max number of clients/, "max_clients"],
  [/WRONGPASS|invalid password|AUTH/i, "login"],
  [/unknown command.*info/i, "no_info"],
  [/NOPERM/, "no_permission"],
  [/BUSY/, "busy"],
  [/TLS/, "tls"],
];

/** Classifies an error reply of Redis. */
export function serverCause(text: string): Cause {
  return { code: SERVER_ERRORS.find(([pattern]) => pattern.test(text))?.[1] ?? "other", text };
}
