import {
  countOf,
  type HolderClient,
  type HolderConnection,
  type LockDetail,
  type LockHolding,
  summarizeConnection,
} from "@/lib/contract";
import { formatName } from "./resource";
import { plain, table, time } from "./text";

const BLOCKER_NOTES = { waiting: "", root: " (root blocker)", cycle: " (possible deadlock)", repeated: " (see above)" };
const INTENTS = { leader: "held as leader", expire: "left to expire on purpose" } as const;

/** Omits `statusSince`: for a command, that is only the time at which it started. */
export function formatClient({ name, host, pid, status }: HolderClient): string {
  return `${name} on ${host}, PID ${pid}, ${status === "unknown" ? "status unknown" : status}`;
}

export function formatHolding({ label, acquiredAt, intent, releaseRequestedAt }: LockHolding, readAt: number): string {
  const ago = (at: number): string => `${time(Math.max(0, readAt - at))} ago`;
  return [
    label === null ? null : `label "${label}"`,
    acquiredAt === null ? null : `acquired ${ago(acquiredAt)}`,
    intent === null ? null : INTENTS[intent],
    releaseRequestedAt === null ? null : `release requested ${ago(releaseRequestedAt)}`,
  ]
    .filter((fact) => fact !== null)
    .join(", ");
}

/** Who holds a lock, as far as that is known, and what the holder waits for. */
export function describeHolderProcess(lock: LockDetail): readonly string[] {
  const connection = lock.holder?.connection;
  return [...describeHolderClient(lock), ...(connection ? [summarizeConnection(connection)] : [])];
}

function describeHolderClient(lock: LockDetail): string[] {
  const lines: string[] = [];
  if (lock.holder?.client) lines.push(`Held by ${formatClient(lock.holder.client)}`);
  const holding = lock.holding && formatHolding(lock.holding, lock.readAt);
  if (holding) lines.push(`  ${holding}`);
  for (const { resource, depth, client, state } of lock.blocking?.locks.slice(1) ?? []) {
    const holder = client === null ? "holder unknown" : `held by ${formatClient(client)}`;
    lines.push(`${"  ".repeat(depth)}waits for ${formatName(resource)}, ${holder}${BLOCKER_NOTES[state]}`);
  }
  if (lock.blocking?.truncated) lines.push("  Further blockers are not shown.");
  if (lock.identityNote) lines.push(lock.identityNote);
  return lines;
}

/** Lines about the process that holds a lock and those that wait for it. */
export function describeClients(lock: LockDetail): readonly string[] {
  const lines = describeHolderClient(lock);
  const waiters = (lock.waiters.clients ?? []).map(({ name, host, pid, waitingMs, label }) => [
    name,
    host,
    `${pid}`,
    time(waitingMs),
    label ?? "",
  ]);
  if (waiters.length > 0) lines.push(...table([["WAITER", "HOST", "PID", "WAITING", "LABEL"], ...waiters]));
  return lines.map(plain);
}

/** For a table. */
export function formatConnection(connection: HolderConnection | null | undefined): string {
  if (!connection) return "-";
  const { status, address, name } = connection;
  return [status, address, name].filter((part) => part !== null).join(" ");
}

const OFFERS = {
  trace: "To find it, run trace with this name and --until-holder.",
  identify: "A console with Identify holders on (REDLOCK_IDENTIFY_HOLDERS=1) names the holders that it sees acquire.",
} as const;

/** Lines about a holder and waiters that do not report themselves. */
export function describeConnections({
  holder,
  unknownHolder,
  waiting,
  waiters,
  refusals,
}: LockDetail): readonly string[] {
  const lines: string[] = [];
  if (holder?.connection) lines.push(summarizeConnection(holder.connection));
  if (unknownHolder) lines.push([unknownHolder.text, ...unknownHolder.offers.map((offer) => OFFERS[offer])].join(" "));
  if (waiting && waiting.count > (waiters.clients?.length ?? 0)) {
    const hosts = refusals?.hosts.length ? ` Hosts that retry: ${refusals.hosts.join(", ")}.` : "";
    lines.push(`Waiters: ${waiting.count}.${hosts}`);
  }
  if (refusals?.count) lines.push(`Clients were refused at least ${countOf(refusals.count, "time")} during this hold.`);
  return lines.map(plain);
}
