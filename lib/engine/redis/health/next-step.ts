import type { Cause, CauseCode } from "../connection/cause";

const STEPS: Readonly<Record<CauseCode, string>> = {
  no_sentinel_majority: "check that a majority of the Sentinels is reachable and agrees on the master",
  sentinel_login: "give the Sentinels' own login in its URL, with sentinel_password and, if needed, sentinel_user",
  failover: "wait for the connection to the new master",
  protected_mode:
    "set a password for its default user and give it to its local clients, or disable protected-mode if only trusted hosts can reach it",
  max_clients: "raise maxclients, or find the application that leaks connections (CLIENT LIST)",
  password_file: "update the password in this file: it is reread for each connection",
  local_file: "correct the file or its setting on this machine",
  login: "check the username and password in its URL",
  no_info: "memory, persistence and restarts are unknown, so monitor them through your provider",
  no_permission: "grant the user +info to monitor memory and persistence",
  database: "correct the database number in its URL to the one that all its clients use",
  not_listening:
    "correct its address, or start the server (after the longest TTL, if it has lost locks of other libraries)",
  host_name: "correct the host name in its URL",
  name_lookup: "check the DNS server, and that the host or container with this name is running",
  busy: "wait for the running script, or use SCRIPT KILL or FUNCTION KILL, which fails its caller",
  silent: "check whether it is paused, overloaded or partitioned",
  cert_expired: "renew the server certificate",
  cert_not_yet_valid: "synchronize this machine's clock (NTP), or correct the certificate",
  unknown_ca:
    "set cacert in its URL, or REDLOCK_TLS_CA if the URL has no cacert, cert or key, to a file with the current certificates of its root CA and any intermediate CA; for a single server, you can instead set no CA and pin the certificate with ?fingerprint=SHA256",
  no_root_ca: "add the root CA's certificate to the CA file, and keep the intermediate one",
  cert_purpose: "give the server a certificate whose extended key usage includes serverAuth",
  cert_invalid: "issue the server certificate again, or correct the certificate of its CA",
  cert_name: "add ?servername=NAME to its URL with a name from the certificate, or pin it with ?fingerprint=SHA256",
  cert_pin: "if the certificate was replaced on purpose, update fingerprint in its URL",
  client_cert:
    "set a valid certificate as cert and key in its URL, or in REDLOCK_TLS_CERT and REDLOCK_TLS_KEY if the URL has no cacert, cert or key",
  no_tls: "connect to its tls-port, or use redis:// in its URL on a trusted network",
  closed_unread: "connect to Redis directly, or use rediss:// in its URL for TLS",
  expects_tls: "use rediss:// in its URL, or connect to its non-TLS port on a trusted network",
  tls: "check TLS versions and certificates on both sides",
  other: "check that it is running and reachable",
};

/** The cause, followed by the next step for the operator. */
export function withNextStep({ code, text }: Cause): string {
  return `${text}: ${STEPS[code]}`;
}
