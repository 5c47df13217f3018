import { TriangleAlert } from "lucide-react";
import type { ReactNode } from "react";
import { append, readableKey, summarizeConnection } from "@/lib/contract";
import {
  ageOf,
  type BulkReport,
  formatCountdown,
  formatMoment,
  type TakeAwayVerb,
  useTicking,
  useZone,
} from "@/lib/web";
import { TextWithDurations, TimeLeft, Timer } from "../../ui/time-left";
import { ConnectionAddress } from "../holder-connection";
import { ACTIONS, AWAITING_PREVIEW, getCountdownStart } from "./outcomes";

type Answer = NonNullable<BulkReport["answer"]>;

/** The server's warnings, and what its advice says to check first. A dialog always sends the hold ID. */
export function listCautions({ warnings = [], check }: Answer): readonly string[] {
  return [...warnings.flatMap(({ text, isPrevented }) => (isPrevented ? [] : text)), ...(check == null ? [] : [check])];
}

/** A warning already gives the state of a connection that has not closed. */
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
export function findSharedCautions(reports: readonly BulkReport[]): ReadonlyMap<string, string> {
  const names = new Map<string, string[]>();
  for (const { item, answer } of reports)
    for (const text of answer ? listCautions(answer) : []) append(names, text, readableKey(item.resource));
  const shared = [...names].filter(([, own]) => own.length > 1).sort(([, a], [, b]) => b.length - a.length);
  const nameLocks = (own: string[]): string =>
    own.length === reports.length
      ? "each lock"
      : `${own[0]} and ${own.length === 2 ? own[1] : `${own.length - 1} more`}`;
  return new Map(shared.slice(0, SHARED_MAX).map(([text, own]) => [text, `${text} (${nameLocks(own)})`]));
}

type Props = { readonly verb: TakeAwayVerb; readonly reports: readonly BulkReport[] };

/** A dialog's one warning: the worst that can happen, and below it what to know and check. */
export function ActionWarning({ verb, reports }: Props): ReactNode {
  if (reports.length === 0) return null;
  const only = reports.length === 1 ? reports[0]?.answer : null;
  const lead = only?.warnings?.find(({ kind }) => kind === "may_not_be_lock")?.text ?? ACTIONS[verb].risk;
  const cautions = only ? listCautions(only) : [...findSharedCautions(reports).values()];
  return (
    <div className="grid grid-cols-[auto_1fr] gap-2 rounded-lg bg-risk-soft px-3 py-2 text-[13.5px]">
      <TriangleAlert aria-hidden className="mt-0.5 size-4 text-risk" />
      <ul aria-label="Warnings" className="wrap-anywhere grid gap-1">
        {[...new Set([lead, ...cautions])].map((text) => (
          <li key={text} className="first:font-semibold">
            <TextWithDurations>{text}</TextWithDurations>
          </li>
        ))}
      </ul>
    </div>
  );
}

/** How long the previous holders may consider their locks valid, and when a single lock becomes available. */
export function RemainingValidity({ reports }: Pick<Props, "reports">): ReactNode {
  if (reports.length === 0) return null;
  const findEnd = ({ answer, takenAt }: BulkReport): number =>
    answer?.oldHolderMayActForMs === 0 ? 0 : takenAt + (answer?.oldHolderMayActForMs ?? Number.POSITIVE_INFINITY);
  const latest = reports.reduce((last, report) => (findEnd(report) > findEnd(last) ? report : last));
  const { answer } = latest;
  const takenAt = getCountdownStart(latest);
  if (answer === null) return null;
  const { oldHolderMayActForMs } = answer;
  return (
    <p className="text-[13.5px]">
      {oldHolderMayActForMs === 0 ? (
        "No holder has validity left."
      ) : (
        <>
          {reports.length === 1 ? "The old holder may consider the lock" : "Old holders may consider their locks"} valid{" "}
          <b>
            <TimeLeft
              before="for up to "
              remainingMs={oldHolderMayActForMs}
              takenAt={takenAt}
              over={answer.dryRun ? AWAITING_PREVIEW : undefined}
              never="with no known end"
            />
          </b>
          .
        </>
      )}
      {reports.length === 1 && <Availability answer={answer} takenAt={takenAt} />}
    </p>
  );
}

function Availability({ answer, takenAt }: { readonly answer: Answer; readonly takenAt: number | null }): ReactNode {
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
