// What the test of a connection tells its user.

import { type ConnectionTest, countOf } from "@/lib/contract";
import { quorumOf } from "@/lib/engine/core";
import type { ProbeFailure, ServerFacts, ServerProbe } from "@/lib/masters";

type Finding = ConnectionTest["findings"][number];
type Server = Extract<ServerProbe, ServerFacts>;

/** From this size on, a scan of all keys is worth a warning. */
const MANY_KEYS = 10_000;
const ADDRESSES_SHOWN = 6;

const NOT_REDIS = "It does not respond like a Redis server. Check the port, and use rediss:// if it needs TLS.";
const FAILURES: Partial<Record<ProbeFailure["code"], string>> = {
  host_name: "Host name not found. Check its spelling.",
  name_lookup: "The name lookup failed or timed out. Check the DNS server, and that the host is running.",
  not_listening: "Connection refused. Check the host and port, and that the server is running.",
  other: "The host is unreachable, or the connection timed out. Check the address and firewalls.",
  silent: "No response before the timeout. Check the port and firewalls, and use rediss:// if it needs TLS.",
  busy: "The server is busy or still loading. Try again later.",
  login: "Authentication failed: the username or password is wrong or missing.",
  no_permission: "This user lacks a permission. See docs/redis-permissions.md.",
  database: "It refuses this database number.",
  protected_mode:
    "The server is in protected mode. Set a password for its default user, and give it to its local clients too.",
  max_clients: "The server has reached maxclients.",
  unknown_ca:
    "Its certificate is signed by an unknown CA. Paste the current certificates of its root CA and any intermediate CA under More options: a CA that was created again has a new one. For a single server, you can instead leave that field empty and pin the server's certificate.",
  no_root_ca:
    "Its certificate leads to an intermediate CA, but the root CA is missing. Paste both certificates under More options.",
  cert_purpose:
    "Its certificate is not issued for use by a server. Give the server one whose extended key usage includes serverAuth.",
  cert_invalid:
    "Its certificate, or that of its CA, is invalid. For the reason, run openssl s_client -connect HOST:PORT -CAfile FILE.",
  cert_name: "Its certificate is for another host name. Use that name, or add ?servername=NAME to the address.",
  cert_expired: "Its certificate has expired.",
  cert_not_yet_valid: "Its certificate is not valid yet. Check this machine's clock.",
  cert_pin: "Its certificate is not the pinned one.",
  client_cert:
    "It requires a valid client certificate, issued for clientAuth by a CA that it trusts. Paste one, with its key, under More options.",
  no_tls: "This port does not use TLS. Use the server's TLS port, or redis:// on a trusted network.",
  expects_tls: "This port expects TLS. Start the address with rediss://.",
  closed_unread: "It closed the connection without a reply. If it uses TLS, start the address with rediss://.",
  tls: "The TLS handshake failed. Check the certificates on both sides.",
  is_sentinel:
    "This is a Sentinel. Replace all Sentinels with one address, sentinel://host:port,host2:port/NAME, with the name of their master.",
  sentinel_login:
    "A Sentinel refused the login (NOAUTH or WRONGPASS). The Password field is for the master. For the Sentinels' own password, add ?sentinel_password=PASSWORD to the address, and &sentinel_user=USER if they have a user.",
  no_sentinel_majority:
    "No majority of the Sentinels names this master. Check their addresses, certificates and the name.",
};
const UNREACHABLE: readonly ProbeFailure["code"][] = ["name_lookup", "not_listening", "other", "silent", "busy"];

const WARNINGS: readonly ((server: Server) => string | false)[] = [
  ({ reachesShards, unreachableShards = [] }) => !reachesShards && describeUnreadShards(unreachableShards),
  ({ canList }) => canList === false && "SCAN is not allowed, so locks cannot be listed.",
  ({ canRead }) =>
    canRead === false &&
    "This user may not read all keys. Enter key patterns for your locks, and grant it +@read and ~PATTERN for each.",
  ({ canFree }) => canFree === false && "Scripts or deletions are not allowed, so locks can be read but not freed.",
  ({ canTrack }) => canTrack === false && "Tracking is not available, so keys are polled and short holds are missed.",
  ({ bufferWarning }) => bufferWarning ?? false,
  ({ reachesShards, canList, canTrack }) =>
    reachesShards && (canList === null || canTrack === null) && "Some checks got no reply. Test again.",
  ({ showsLosses }) => !showsLosses && "INFO is refused or incomplete, so restarts and flushes may go unnoticed.",
  ({ showsEvictionPolicy }) => !showsEvictionPolicy && "Its eviction policy is unknown, so it may evict locks.",
  ({ evicts }) => evicts !== null && `The policy ${evicts} can evict locks when memory is full.`,
  ({ isReplica, isNamedBySentinel }) =>
    isReplica &&
    (isNamedBySentinel
      ? "Sentinel names a replica as the master, so its clients cannot lock. Unless a failover is under way, point the Sentinels at the primary."
      : "This is a replica. To free locks, connect to its primary."),
  ({ keys, otherDatabases: others }) =>
    keys === 0 &&
    others.length > 0 &&
    `This database is empty, but ${others.join(", ")} ${others.length === 1 ? "has" : "have"} keys. To select one, end the address in /${others[0]}.`,
];

/** @param embedded run IDs of the embedded nodes */
export function judgeProbes(
  probes: readonly ServerProbe[],
  hasKeyPatterns: boolean,
  embedded: readonly (string | null)[],
): ConnectionTest {
  const servers = probes.filter((probe) => probe.kind === "redis");
  const failures = probes.filter((probe) => probe.kind === "failed");
  const conflicts = servers.flatMap(({ node, runId }) => {
    if (runId === null) return [];
    if (embedded.includes(runId)) return `${node} is one of the embedded nodes.`;
    const first = servers.find((other) => other.runId === runId)?.node;
    return first === node ? [] : `${node} is the same server as ${first}. List each master once.`;
  });
  const errors = [...failures.map(({ node, code }) => `${node}: ${FAILURES[code] ?? NOT_REDIS}`), ...conflicts];
  const findings = [
    ...errors.map((text): Finding => ({ level: "error", text })),
    ...describeServers(servers, probes.length).map((text): Finding => ({ level: "ok", text })),
    ...listWarnings(servers, hasKeyPatterns).map((text): Finding => ({ level: "warning", text })),
  ];
  if (errors.length === 0) return { findings, outcome: "passed" };
  if (failures.some(({ code }) => code === "login")) return { findings, outcome: "failed", loginRefused: true };
  const isOutage = conflicts.length === 0 && failures.every(({ code }) => UNREACHABLE.includes(code));
  if (!isOutage || servers.length === 0) return { findings, outcome: "failed" };
  if (servers.length >= quorumOf(probes.length)) return { findings, outcome: "minority_unreachable" };
  const text = `The console reaches ${servers.length} of ${probes.length} nodes, which is no quorum. Clients may reach more.`;
  return { findings: [{ level: "error", text }, ...findings], outcome: "quorum_unreachable" };
}

function describeUnreadShards(unreachable: readonly string[]): string {
  if (unreachable.length === 0)
    return "Some shards cannot be read. Check that the cluster is up, that every member accepts these credentials and TLS settings, and that this user may run CLUSTER NODES.";
  const more = unreachable.length > ADDRESSES_SHOWN ? ` and ${unreachable.length - ADDRESSES_SHOWN} more` : "";
  return (
    `Some shards cannot be read. The Redis Cluster announces ${unreachable.slice(0, ADDRESSES_SHOWN).join(", ")}${more}, which the console cannot reach. ` +
    "Run the console in the members' network: a tunnel or a published port to one member is not enough."
  );
}

function describeServers(servers: readonly Server[], count: number): string[] {
  if (servers.length === 0) return [];
  const products = [...new Set(servers.map(({ product }) => product ?? "Redis"))].join(" and ");
  const single = servers[0]?.isClusterMember ? "one Redis Cluster" : "one server";
  const hasQuorum = servers.length >= quorumOf(count);
  const slowestMs = Math.max(...servers.map(({ roundTripMs }) => roundTripMs));
  return [
    `${products}, ${count === 1 ? single : `${servers.length} of ${count} servers`}, ${slowestMs.toFixed(1)} ms`,
    ...(hasQuorum && servers.every(({ canFree, isReplica }) => canFree && !isReplica) ? ["Locks can be freed"] : []),
    ...(servers.every(({ canTrack }) => canTrack) ? ["Tracking works, so changes show at once"] : []),
  ];
}

function listWarnings(servers: readonly Server[], hasKeyPatterns: boolean): string[] {
  const warnings = WARNINGS.flatMap((warn) =>
    [...new Set(servers.flatMap((server) => warn(server) || []))].map((text) => {
      const nodes = servers.filter((server) => warn(server) === text).map(({ node }) => node);
      return nodes.length === servers.length ? text : `${nodes.join(", ")}: ${text}`;
    }),
  );
  const members = servers.filter(({ isClusterMember }) => isClusterMember).length;
  if (members > 1) warnings.push("A Redis Cluster is one node. List only one member of each.");
  const keys = servers.reduce((sum, server) => sum + server.keys, 0);
  if (!hasKeyPatterns && keys >= MANY_KEYS)
    warnings.push(
      `Without key patterns, the first scan touches ${members > 0 ? "at least " : ""}${countOf(keys, "key")}.`,
    );
  return warnings;
}
