// The words for the servers behind a node, which pages and commands share.

import { formatDuration } from "../../helpers/duration";
import { countOf } from "../../helpers/words";
import {
  isKeepingUp,
  isOtherPrimary,
  type LockServers,
  type Server,
  type ServerFinding,
  type ServerGroup,
} from "../../schemas/cluster/servers";

export const SERVER_ROLES: Readonly<Record<Server["role"], string>> = {
  primary: "primary",
  replica: "replica",
  former_primary: "former primary",
  second_primary: "second primary",
  unrelated: "other data",
};

export const SERVER_KEYS: Readonly<Record<NonNullable<Server["key"]>["value"], string>> = {
  same: "same value",
  other: "another value",
  none: "no key",
};

/** A replica's state, such as "48s behind"; empty for any other server. */
export function labelSync({ sync, lagMs = 0 }: Server): string {
  if (sync === "in_sync") return "in sync";
  if (sync === "behind" && lagMs >= 1000) return `${formatWholeSeconds(lagMs)} behind`;
  return sync ?? "";
}

/** What else is known of a server, as sentences without full stops. */
export function listServerNotes({ role, problem, isNeverPromoted, isWritable, refusedWrites }: Server): string[] {
  const refused =
    refusedWrites &&
    `Refuses writes from a client: ${countOf(refusedWrites.count, "READONLY error")} in ${formatWholeSeconds(refusedWrites.withinMs)}`;
  return [
    isOtherPrimary({ role }) && (problem === undefined ? "Accepts writes" : "May still accept writes"),
    role === "unrelated" && "Does not replicate this primary",
    problem !== undefined && `Not read: ${problem}`,
    isNeverPromoted && "Excluded from failovers",
    isWritable && "Accepts writes",
    refused,
  ].filter((note) => typeof note === "string");
}

/** Such as "1 of 2 replicas in sync"; null without replicas, or if their state is unknown. */
export function summarizeReplicas(servers: readonly Server[]): string | null {
  const replicas = servers.filter(({ role }) => role === "replica");
  if (replicas.length === 0 || replicas.some(({ sync }) => sync === undefined)) return null;
  const current = replicas.filter(isKeepingUp);
  if (current.length === 0) return "no replica in sync";
  const state = current.some(({ sync }) => sync === "linked") ? "linked" : "in sync";
  const share = current.length === replicas.length ? "" : `${current.length} of `;
  return `${share}${countOf(replicas.length, "replica")} ${state}`;
}

/** Such as "2 of 3 Sentinels"; null if their number is unknown. */
export function summarizeSentinels({ sentinels }: ServerGroup): string | null {
  if (sentinels === undefined) return null;
  const { reached, known, needed } = sentinels;
  return reached === known
    ? countOf(known, "Sentinel")
    : `${reached} of ${known} Sentinels; a failover needs ${needed}`;
}

/** Whether a lock's answer should list its servers, since a finding is about how they differ. */
export function differsOnServers({ servers }: { readonly servers?: LockServers | undefined }): boolean {
  return servers?.findings.some(({ kind }) => kind !== "failover" && kind !== "empty_start") === true;
}

/** What is known of a primary's last failover; null if nothing suggests one. */
export function describeFailover({ failover, hasFormerId }: ServerGroup, readAt: number): string | null {
  if (failover === undefined) return hasFormerId ? "Was promoted or restarted at some time" : null;
  const source = failover.isFromSentinels ? ", according to the Sentinels" : "";
  return `Failover ${formatWholeSeconds(readAt - failover.at)} ago${failover.from ? `, from ${failover.from}` : ""}${source}`;
}

/** A finding's headline with its time, without a full stop. */
export function formatServerFinding({ kind, headline, since }: ServerFinding, readAt: number): string {
  if (since === undefined) return headline;
  const age = formatWholeSeconds(readAt - since);
  if (kind === "failover" || kind === "empty_start") return `${headline} ${age} ago`;
  return readAt - since < 1000 ? headline : `${headline}, for at least ${age}`;
}

function formatWholeSeconds(ms: number): string {
  return formatDuration(1000 * Math.max(1, Math.floor(ms / 1000)));
}
