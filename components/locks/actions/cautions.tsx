import type { ReactNode } from "react";
import { append, listUnstatedWarnings, readableKey, summarizeConnection } from "@/lib/contract";
import { ageOf, type BulkReport, formatCountdown, formatMoment, useTicking, useZone } from "@/lib/web";
import { TimeLeft, Timer } from "../../ui/time-left";
import { ConnectionAddress } from "../holder-connection";
import { AWAITING_PREVIEW } from "./outcomes";

type Answer = NonNullable<BulkReport["answer"]>;

/** The warnings that a dialog adds to the situation. */
export function listWarnings(answer: Answer): readonly string[] {
  return listUnstatedWarnings(answer).map(({ text }) => text);
}

/** The situation already gives the state of a connection that has not closed. */
export function ConnectionLine({ answer: { connection } }: { readonly answer: Answer }): ReactNode {
  const zone = useZone();
  if (connection === undefined) return null;
  return (
    <span className="wrap-anywhere text-[13px]">
      {connection.status === "closed" ? (
        summarizeConnection(connection, (at) => formatMoment(at, zone, null))
      ) : (
        <>
          Connection: <ConnectionAddress connection={connection} />
        </>
      )}
    </span>
  );
}

const SHARED_MAX = 3;

/** The most frequent warnings that several locks have, each with a text that also says which locks. */
export function findSharedWarnings(reports: readonly BulkReport[]): ReadonlyMap<string, string> {
  const names = new Map<string, string[]>();
  for (const { item, answer } of reports)
    for (const text of answer ? listWarnings(answer) : []) append(names, text, readableKey(item.resource));
  const shared = [...names].filter(([, own]) => own.length > 1).sort(([, a], [, b]) => b.length - a.length);
  const nameLocks = (own: string[]): string =>
    own.length === reports.length
      ? "each lock"
      : `${own[0]} and ${own.length === 2 ? own[1] : `${own.length - 1} more`}`;
  return new Map(shared.slice(0, SHARED_MAX).map(([text, own]) => [text, `${text} (${nameLocks(own)})`]));
}

/** After an action: how long the old holders may consider their locks valid, and when a single lock becomes available. */
export function RemainingValidity({ reports }: { readonly reports: readonly BulkReport[] }): ReactNode {
  if (reports.length === 0) return null;
  const findEnd = ({ answer, takenAt }: BulkReport): number =>
    answer?.oldHolderMayActForMs === 0 ? 0 : takenAt + (answer?.oldHolderMayActForMs ?? Number.POSITIVE_INFINITY);
  const latest = reports.reduce((last, report) => (findEnd(report) > findEnd(last) ? report : last));
  const { answer, takenAt } = latest;
  if (answer === null) return null;
  const { oldHolderMayActForMs } = answer;
  return (
    <p className="text-[13.5px]">
      {listUnstatedWarnings({ serverFindings: answer.serverFindings }).map(({ text }) => `${text} `)}
      {oldHolderMayActForMs === 0 ? (
        "No old holder has validity left."
      ) : (
        <>
          {reports.length === 1 ? "The old holder may consider the lock" : "Old holders may consider their locks"} valid{" "}
          <b>
            <TimeLeft
              before="for up to "
              remainingMs={oldHolderMayActForMs}
              takenAt={takenAt}
              never="for an unknown time"
            />
          </b>
          .
        </>
      )}
      {reports.length === 1 && <Availability answer={answer} takenAt={takenAt} />}
    </p>
  );
}

export function Availability({
  answer,
  takenAt,
}: {
  readonly answer: Answer;
  readonly takenAt: number | null;
}): ReactNode {
  const { freeFromMs, dryRun, warnings } = answer;
  const text = useTicking((now) => {
    if (freeFromMs === null) return warnings?.some(({ kind }) => kind === "no_ttl") ? "never" : "unknown";
    const leftMs = freeFromMs - ageOf({ takenAt }, now);
    if (leftMs > 0) return `in ${formatCountdown(leftMs)}`;
    if (!dryRun) return "now";
    return freeFromMs > 0 ? AWAITING_PREVIEW : "immediately";
  });
  return (
    <>
      {" "}
      <span className="whitespace-nowrap">
        Available to others:{" "}
        <b>
          <Timer text={text} />
        </b>
      </span>
    </>
  );
}
