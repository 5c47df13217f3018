// The table of a lock's recorded holds, which `holds` and `why` print.

import {
  atLeast,
  CONCLUSION_LABELS,
  type Hold,
  type HoldList,
  isLengthLowerBound,
  summarizeHoldEnd,
} from "@/lib/contract";
import type { Output } from "../command";
import { formatConnection } from "./client-text";
import { formatMoment, plain, printTable, time } from "./text";

export function printHolds({ holds, hasMore, gaps, readAt }: HoldList, output: Output): void {
  const hasConnections = holds.some(({ connection }) => connection);
  const rows = holds.map((hold) => [
    `${hold.isStartExact ? "" : "before "}${formatMoment(hold.startedAt)}`,
    formatLength(hold, readAt),
    summarizeHoldEnd(hold),
    hold.fingerprint ?? "-",
    hold.client === null ? (hold.label ?? "-") : `${hold.client.name} on ${hold.client.host}, PID ${hold.client.pid}`,
    ...(hasConnections ? [formatConnection(hold.connection)] : []),
    `${hold.renewals}`,
    listEvents(hold).join("; "),
  ]);
  const holder = ["HOLDER", "PROCESS", ...(hasConnections ? ["CONNECTION (LAST SEEN)"] : [])];
  printTable(["STARTED", "HELD", "END", ...holder, "RENEWALS", "EVENTS"], rows, output);
  if (holds.length === 0)
    output.note(
      gaps.some(({ deleted }) => deleted)
        ? "It is unknown whether this lock was held: its holds may have been deleted."
        : "No holds to show for this name in this range.",
    );
  if (hasMore) output.note("There are older holds: raise --limit, or set --to.");
  for (const { from, until, reason } of gaps) {
    const period = `from ${formatMoment(from)} to ${formatMoment(until)}`;
    output.note(reason === undefined ? `No observations are on record ${period}.` : `Gap ${period}: ${plain(reason)}`);
  }
}

function formatLength(hold: Hold, readAt: number): string {
  return atLeast(time(Math.max(0, (hold.endedAt ?? readAt) - hold.startedAt)), isLengthLowerBound(hold));
}

function listEvents({
  endedAt,
  releasedAt,
  holderLostAt,
  connection,
  waits,
  conditions,
  actions,
  conclusions = [],
}: Hold): string[] {
  const lateMs = releasedAt === null || endedAt === null ? null : releasedAt - endedAt;
  const disconnectedAt = holderLostAt ?? connection?.closedAt;
  const longestWaitMs = Math.max(0, ...waits.map(({ from, until }) => until - from));
  // "lost" is evidence about an earlier hold, whose own row shows it.
  const evidence = new Set(conditions.flatMap(({ evidence }) => evidence).filter((kind) => kind !== "lost"));
  return [
    lateMs !== null && lateMs > 0 && `released ${time(lateMs)} late`,
    disconnectedAt != null &&
      `${holderLostAt === null ? "connection closed" : "holder disconnected"} at ${formatMoment(disconnectedAt)}`,
    longestWaitMs > 0 && `longest wait ${atLeast(time(longestWaitMs))}`,
    evidence.size > 0 && [...evidence].join(),
    ...conclusions.map(({ kind }) => `trace: ${CONCLUSION_LABELS[kind]}`),
    ...actions.map(({ action, actor }) => `${action.replaceAll("_", "-")} by ${actor}`),
  ].filter((event) => event !== false);
}
