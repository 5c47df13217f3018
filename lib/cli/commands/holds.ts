import {
  atLeast,
  CONCLUSION_LABELS,
  describeHoldEnd,
  type Hold,
  type HoldList,
  isLengthLowerBound,
  resourceIdOf,
} from "@/lib/contract";
import { formatConnection } from "../client-text";
import { type Command, EXIT, type Output } from "../command";
import { resourceOf } from "../resource";
import { plain, printTable, time } from "../text";
import { describeRange, formatMoment, rangeOptions, readRange } from "../time-range";

export const holds: Command = {
  isRead: true,
  takes: "NAME",
  summary: "List who held a lock, for how long, and how each hold ended, as a console has recorded it.",
  options: {
    ...rangeOptions("the latest holds"),
    limit: { type: "string", takes: "N", help: "maximum number of holds (default: 200, at most 1000)" },
  },
  async run({ words, values, output }, session) {
    const resource = resourceOf(words[0]);
    const range = readRange(values);
    const answer = await session.call("GET /locks/{id}/holds", {
      params: { id: resourceIdOf(resource) },
      query: { ...range, limit: values.limit },
    });
    output.answer(answer, () => {
      printHolds(answer, output);
      output.note(describeRange(range));
    });
    if (values.to === undefined) output.note("Holds of the last ten seconds may not be stored yet.");
    for (const note of answer.notes) output.note(plain(note));
    return answer.holds.length === 0 && answer.gaps.length > 0 ? EXIT.unknown : EXIT.done;
  },
};

export function printHolds({ holds, hasMore, gaps, readAt }: HoldList, output: Output): void {
  const hasConnections = holds.some(({ connection }) => connection);
  const rows = holds.map((hold) => [
    `${hold.isStartExact ? "" : "before "}${formatMoment(hold.startedAt)}`,
    formatLength(hold, readAt),
    describeHoldEnd(hold),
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
    disconnectedAt != null && `holder disconnected at ${formatMoment(disconnectedAt)}`,
    longestWaitMs > 0 && `longest wait ${atLeast(time(longestWaitMs))}`,
    evidence.size > 0 && [...evidence].join(),
    ...conclusions.map(({ kind }) => `trace: ${CONCLUSION_LABELS[kind]}`),
    ...actions.map(({ action, actor }) => `${action.replaceAll("_", "-")} by ${actor}`),
  ].filter((event) => event !== false);
}
