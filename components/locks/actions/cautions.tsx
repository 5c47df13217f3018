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
import { getCountdownStart } from "./outcomes";

type Answer = NonNullable<BulkReport["answer"]>;

/** The server's warnings, and what its advice says to check first. */
export function listCautions({ warnings = [], check }: Answer): readonly string[] {
  return [...warnings.map(({ text }) => text), ...(check == null ? [] : [`Check first: ${check}`])];
}

export function ConnectionLine({ answer: { connection } }: { readonly answer: Answer }): ReactNode {
  const zone = useZone();
  return (
    connection && (
      <p className="wrap-anywhere text-[13.5px]">
        {summarizeConnection(connection, (at) => formatMoment(at, zone, null))}
      </p>
    )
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

export function Cautions({ cautions }: { readonly cautions: readonly string[] }) {
  if (cautions.length === 0) return null;
  return (
    <ul aria-label="Warnings" className="grid gap-1.5 text-[13.5px]">
      {cautions.map((text) => (
        <li key={text} className="grid grid-cols-[auto_1fr] items-start gap-2 rounded-lg bg-risk-soft px-3 py-2">
          <TriangleAlert aria-hidden className="mt-0.5 size-4 text-risk" />
          <span className="wrap-anywhere">
            <TextWithDurations>{text}</TextWithDurations>
          </span>
        </li>
      ))}
    </ul>
  );
}

type OverlapProps = { readonly verb: TakeAwayVerb; readonly reports: readonly BulkReport[] };

/** How long the previous holders may consider their locks valid, and when a single lock becomes available. */
export function OverlapWarning({ verb, reports }: OverlapProps): ReactNode {
  if (reports.length === 0) return null;
  const findEnd = ({ answer, takenAt }: BulkReport): number =>
    answer?.oldHolderMayActForMs === 0 ? 0 : takenAt + (answer?.oldHolderMayActForMs ?? Number.POSITIVE_INFINITY);
  const latest = reports.reduce((last, report) => (findEnd(report) > findEnd(last) ? report : last));
  const { answer } = latest;
  const takenAt = getCountdownStart(latest);
  if (answer === null) return null;
  const { oldHolderMayActForMs } = answer;
  const mayOverlap = verb === "force-expire" && oldHolderMayActForMs !== 0;
  return (
    <p className={`rounded-lg px-3 py-2 text-[13.5px] ${mayOverlap ? "bg-risk-soft" : "bg-track"}`}>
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
              never="with no known end"
            />
          </b>
          {mayOverlap ? " and overlap with the next holder, unless the resource checks fencing tokens." : "."}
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
    return dryRun ? "immediately" : "now";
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
