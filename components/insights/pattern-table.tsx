import type { ReactNode } from "react";
import { OTHER_PATTERNS, type PatternStats } from "@/lib/contract";
import { Facts } from "../locks/detail/facts";
import { Link } from "../ui/link";
import { Paged } from "../ui/paged";
import { Cell, ColumnHead, SortableColumnHead, Table } from "../ui/table";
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

/** Patterns ranked by a metric: a table, or cards on a narrow screen. */
export function PatternTable({ patterns, metric, onRank, getPath }: Props): ReactNode {
  const isNarrow = useIsNarrow();
  const renderName = ({ pattern }: PatternStats): ReactNode => (
    <Link
      href={getPath(pattern)}
      prefetch={false}
      title={formatPattern(pattern)}
      className={`wrap-anywhere line-clamp-2 font-semibold text-accent leading-6 underline-offset-4 hover:underline ${pattern === OTHER_PATTERNS ? "" : "font-mono"}`}
    >
      {formatPattern(pattern)}
    </Link>
  );
  const renderHead = (name: MetricName, label: string, width: string): ReactNode => (
    <SortableColumnHead
      direction={name === metric ? "descending" : "none"}
      onSort={() => onRank(name)}
      className={width}
    >
      {label}
    </SortableColumnHead>
  );
  const renderCard = (stats: PatternStats): ReactNode => {
    const { p50, p99, TTL, ...facts } = getPatternFacts(stats);
    return (
      <li key={stats.pattern} className="grid grid-cols-1 gap-1 px-4 py-2.5 text-[13px]">
        <div className="flex items-center justify-between gap-3 text-[14px]">
          {renderName(stats)}
          {(stats.durations.length > 0 || stats.holds === 0) && <HoldTimes stats={stats} />}
        </div>
        <Facts
          facts={{
            ...facts,
            "Hold time": (
              <>
                p50 {p50} · p99 {p99} · TTL {TTL}
              </>
            ),
          }}
        />
      </li>
    );
  };
  const renderRow = (stats: PatternStats): ReactNode => {
    const facts = getPatternFacts(stats);
    return (
      <tr key={stats.pattern} className="border-line border-t tabular-nums hover:bg-hover">
        <th scope="row" className="px-2.5 py-1.5 text-left">
          {renderName(stats)}
        </th>
        <Cell isWrapping>{facts.Holds}</Cell>
        <Cell className="max-lg:hidden">
          <HoldTimes stats={stats} />
        </Cell>
        <Cell>{facts.p50}</Cell>
        <Cell>{facts.p99}</Cell>
        <Cell className="max-lg:hidden">{facts.TTL}</Cell>
        <Cell isWrapping>{facts.Expired}</Cell>
        <Cell>{facts.Waiting}</Cell>
        <Cell isWrapping>{facts.Busy}</Cell>
        <Cell className="normal-nums max-xl:hidden">{facts["Top holder"]}</Cell>
      </tr>
    );
  };
  return (
    <Paged key={metric} items={rankPatterns(patterns, metric)} what="patterns">
      {(page) =>
        isNarrow ? (
          <ol aria-label="Patterns" className="divide-y divide-line">
            {page.map(renderCard)}
          </ol>
        ) : (
          <Table caption="Patterns" isFixed isWideOnly>
            <thead>
              <tr>
                <ColumnHead>Pattern</ColumnHead>
                {renderHead("holds", "Holds", "w-22 xl:w-26")}
                <ColumnHead className="w-44 max-lg:hidden">Hold time against TTL</ColumnHead>
                <ColumnHead className="w-21">p50</ColumnHead>
                <ColumnHead className="w-21">p99</ColumnHead>
                <ColumnHead className="w-21 max-lg:hidden">TTL</ColumnHead>
                {renderHead("expired", "Expired", "w-22 xl:w-26")}
                {renderHead("waiting", "Waiting", "w-24")}
                <ColumnHead className="w-22 xl:w-34">Busy</ColumnHead>
                <ColumnHead className="w-44 max-xl:hidden">Top holder</ColumnHead>
              </tr>
            </thead>
            <tbody>{page.map(renderRow)}</tbody>
          </Table>
        )
      }
    </Paged>
  );
}
