import type { ReactNode } from "react";
import { OTHER_PATTERNS, type PatternStats } from "@/lib/contract";
import { Facts } from "../locks/detail/facts";
import { Link } from "../ui/link";
import { Paged } from "../ui/paged";
import { WrappingName } from "../ui/resource-name";
import { Cell, ColumnHead, SortableColumnHead, Table } from "../ui/table";
import { Unknown } from "../ui/tooltip";
import { useIsNarrow } from "../ui/use-media";
import { HoldTimes } from "./hold-times";
import { formatPattern, type MetricName, rankPatterns } from "./metrics";
import { getPatternFacts } from "./pattern-facts";

type Props = {
  readonly patterns: readonly PatternStats[];
  readonly metric: MetricName;
  readonly onRank: (metric: MetricName) => void;
  readonly getPath: (pattern: string) => string;
};

type Column = {
  readonly label: keyof ReturnType<typeof getPatternFacts> | typeof HISTOGRAM;
  readonly look: string;
  readonly ranks?: MetricName;
  readonly unknownReason?: string;
};

const HISTOGRAM = "Hold time against TTL";
const COLUMNS: readonly Column[] = [
  { label: "Holds", look: "w-22", ranks: "holds" },
  { label: HISTOGRAM, look: "w-41 max-lg:hidden" },
  { label: "p50", look: "w-21 whitespace-nowrap" },
  { label: "p99", look: "w-21 whitespace-nowrap" },
  { label: "TTL", look: "w-21 whitespace-nowrap max-lg:hidden", unknownReason: "No TTL was seen on an ended hold" },
  { label: "Expired", look: "w-22 xl:w-26", ranks: "expired" },
  { label: "Total wait", look: "w-26 whitespace-nowrap", ranks: "waiting", unknownReason: "Waits are not reported" },
  { label: "Utilization", look: "w-32 xl:w-37", unknownReason: "Not measured" },
  {
    label: "Most time held by",
    look: "w-44 normal-nums max-xl:hidden",
    unknownReason: "Most of the time has no known holder",
  },
];

/** Families ranked by a metric: a table, or cards on a narrow screen. A figure that no family has is left out. */
export function PatternTable({ patterns, metric, onRank, getPath }: Props): ReactNode {
  const isNarrow = useIsNarrow();
  const rows = rankPatterns(patterns, metric).map((stats) => ({ stats, facts: getPatternFacts(stats) }));
  const columns = COLUMNS.filter(({ label }) =>
    rows.some(({ stats, facts }) => (label === HISTOGRAM ? stats.durations.length > 0 : facts[label] !== null)),
  );
  const renderName = ({ pattern }: PatternStats): ReactNode => (
    <Link
      href={getPath(pattern)}
      prefetch={false}
      title={formatPattern(pattern)}
      className={`line-clamp-2 wrap-anywhere font-semibold text-accent leading-6 underline-offset-4 hover:underline ${pattern === OTHER_PATTERNS ? "" : "font-mono"}`}
    >
      <WrappingName text={formatPattern(pattern)} />
    </Link>
  );
  const renderHead = ({ label, look, ranks }: Column): ReactNode =>
    ranks === undefined ? (
      <ColumnHead key={label} className={look}>
        {label}
      </ColumnHead>
    ) : (
      <SortableColumnHead
        key={label}
        direction={ranks === metric ? "descending" : "none"}
        onSort={() => onRank(ranks)}
        className={look}
      >
        {label}
      </SortableColumnHead>
    );
  const renderCard = ({ stats, facts }: (typeof rows)[number]): ReactNode => (
    <li key={stats.pattern} className="grid grid-cols-1 gap-1 px-4 py-2.5 text-[13px]">
      <div className="flex flex-wrap items-center justify-between gap-x-3 text-[14px]">
        {renderName(stats)}
        {stats.durations.length > 0 && <HoldTimes stats={stats} />}
      </div>
      <Facts facts={facts} />
    </li>
  );
  const renderRow = ({ stats, facts }: (typeof rows)[number]): ReactNode => (
    <tr key={stats.pattern} className="border-line border-t tabular-nums hover:bg-hover">
      <th scope="row" className="px-2.5 py-1.5 text-left">
        {renderName(stats)}
      </th>
      {columns.map(({ label, look, unknownReason = "No hold was timed to its end" }) => (
        <Cell key={label} isWrapping className={look}>
          {label === HISTOGRAM ? <HoldTimes stats={stats} /> : (facts[label] ?? <Unknown reason={unknownReason} />)}
        </Cell>
      ))}
    </tr>
  );
  return (
    <Paged key={metric} items={rows} what="families">
      {(page) =>
        isNarrow ? (
          <ol aria-label="Families" className="divide-y divide-line">
            {page.map(renderCard)}
          </ol>
        ) : (
          <Table caption="Families" isFixed isWideOnly>
            <thead>
              <tr>
                <ColumnHead>Family</ColumnHead>
                {columns.map(renderHead)}
              </tr>
            </thead>
            <tbody>{page.map(renderRow)}</tbody>
          </Table>
        )
      }
    </Paged>
  );
}
