import {
  countOf,
  type HolderClient,
  type HolderConnection,
  isImpliedIntent,
  type LockDetail,
  type LockHolding,
} from "@/lib/contract";
import { formatName } from "../resource";
import { plain, table, time } from "./text";

const BLOCKER_NOTES = { waiting: "", root: " (root blocker)", cycle: " (possible deadlock)", repeated: " (see above)" };
const INTENTS = { leader: "held as leader", expire: "left to expire on purpose" } as const;

/** Omits `statusSince`: for a command, that is only the time at which it started. */
export function formatClient({ name, host, pid, status }: HolderClient): string {
  return `${name} on ${host}, PID ${pid}, ${status === "unknown" ? "status unknown" : status}`;
}

export function formatHolding(
  { label, acquiredAt, intent, releaseRequestedAt }: LockHolding,
  client: Pick<HolderClient, "name"> | null | undefined,
  readAt: number,
): string {
  const ago = (at: number): string => `${time(Math.max(0, readAt - at))} ago`;
  return [
    label === null ? null : `label "${label}"`,
    acquiredAt === null ? null : `acquired ${ago(acquiredAt)}`,
    intent === null || isImpliedIntent(intent, client) ? null : INTENTS[intent],
    releaseRequestedAt === null ? null : `release requested ${ago(releaseRequestedAt)}`,
  ]
    .filter((fact) => fact !== null)
    .join(", ");
}

/** What the holder reports and waits for. The facts name it. */
export function describeHolderProcess(lock: LockDetail): string[] {
  const lines: string[] = [];
  const holding =
    lock.holding && formatHolding({ ...lock.holding, acquiredAt: null }, lock.holder?.client, lock.readAt);
  if (holding) lines.push(`The holder reports: ${holding}`);
  for (const { resource, depth, client, state } of lock.blocking?.locks.slice(1) ?? []) {
    const holder = client === null ? "holder unknown" : `held by ${formatClient(client)}`;
    lines.push(
      `${"  ".repeat(depth - 1)}Its holder waits for ${formatName(resource)}, ${holder}${BLOCKER_NOTES[state]}`,
    );
  }
  if (lock.blocking?.truncated) lines.push("  Further blockers are not shown.");
  if (lock.identityNote) lines.push(lock.identityNote);
  return lines;
}

/** Lines about the process that holds a lock and those that wait for it. */
export function describeClients(lock: LockDetail): readonly string[] {
  const lines = describeHolderProcess(lock);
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
  trace: "To find it, run why with this name and --trace.",
  identify: "A console with Identify holders on (REDLOCK_IDENTIFY_HOLDERS=1) names the holders that it sees acquire.",
} as const;

/** How to find a holder that does not report itself, and how often it kept others out. */
export function describeConnections({ unknownHolder, refusals }: LockDetail): readonly string[] {
  const lines: string[] = [];
  if (unknownHolder) lines.push([unknownHolder.text, ...unknownHolder.offers.map((offer) => OFFERS[offer])].join(" "));
  if (refusals?.count) lines.push(`Clients were refused at least ${countOf(refusals.count, "time")} during this hold.`);
  return lines.map(plain);
}
