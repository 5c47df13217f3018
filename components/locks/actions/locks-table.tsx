import { useState } from "react";
import { countOf, listStatements, readableKey } from "@/lib/contract";
import type { BulkReport } from "@/lib/web";
import { Button } from "../../ui/button";
import { Paged } from "../../ui/paged";
import { ShortName } from "../../ui/short-name";
import { Cell, ColumnHead, Table } from "../../ui/table";
import { listWarnings } from "./cautions";
import { detailOf, isApplied, OUTCOME_LOOKS } from "./outcomes";
import { needsConsent } from "./use-consent";

/** Gives each row a checkbox. */
export interface RowChoice {
  /** The names of the locks that are unchecked. */
  readonly leftOut: ReadonlySet<string>;
  readonly onChange: (resource: string, isIncluded: boolean) => void;
}

type Props = {
  readonly reports: readonly BulkReport[];
  /** The reports are from a dry run. */
  readonly isPreview?: boolean;
  /** The warnings that are stated above the table. */
  readonly stated?: readonly string[];
  readonly choice?: RowChoice | undefined;
};

/** What a row says about its lock. A part that is stated above the table is empty. */
type Facts = Readonly<Record<"holder" | "state" | "detail", string>>;

function describe(report: BulkReport, isPreview: boolean): Facts {
  const situation = report.answer?.situation;
  const look = OUTCOME_LOOKS[report.outcome];
  const facts = { holder: situation?.holder ?? "", detail: detailOf(report) };
  const labels = isApplied(report) && situation && listStatements(situation).map(({ label }) => label);
  return { ...facts, state: labels ? labels.join(", ") : isPreview ? look.will : look.did };
}

function getColor(report: BulkReport, isPreview: boolean): string {
  const situation = report.answer?.situation;
  if (!isApplied(report) || !(isPreview || situation)) return `font-semibold ${OUTCOME_LOOKS[report.outcome].color}`;
  return situation?.tone === "danger" ? "font-semibold text-bad" : "";
}

/** One row for each lock. A preview says once what its targets share. If some rows have a warning, it folds the others. */
export function LocksTable({ reports, isPreview = false, stated = [], choice }: Props) {
  const [isUnfolded, setIsUnfolded] = useState(false);
  const caption = isPreview ? "Preview per lock" : "Result per lock";
  const targets = isPreview ? reports.filter(isApplied).map((report) => describe(report, true)) : [];
  const getShared = (part: keyof Facts): string =>
    targets.length > 1 && targets.every((each) => each[part] === targets[0]?.[part]) ? (targets[0]?.[part] ?? "") : "";
  const shared = { holder: getShared("holder"), state: getShared("state"), detail: getShared("detail") };
  const rows = reports.map((report) => {
    const facts = describe(report, isPreview);
    const own = (part: keyof Facts): string => (isApplied(report) && shared[part] !== "" ? "" : facts[part]);
    const all = isPreview && report.answer !== null && report.outcome !== "skipped" ? listWarnings(report.answer) : [];
    const warnings = all.filter((text) => !stated.includes(text));
    return { report, holder: own("holder"), state: own("state"), detail: own("detail"), warnings };
  });
  const warned = rows.filter(
    ({ report, warnings }) =>
      warnings.length > 0 || !isApplied(report) || needsConsent(report) || report.answer?.situation?.tone === "danger",
  );
  const shown = isPreview && !isUnfolded && warned.length > 0 ? warned : rows;
  const hasHolder = rows.some(({ holder }) => holder !== "");
  const hasText = rows.some(({ state, detail, warnings }) => state || detail || warnings.length > 0);
  const skipped = isPreview ? reports.length - targets.length : 0;
  const common = [shared.holder && `held by ${shared.holder}`, shared.state, shared.detail].filter(Boolean);
  return (
    <>
      <p className="wrap-anywhere flex flex-wrap gap-x-4 empty:hidden">
        {skipped > 0 && <b>{skipped.toLocaleString("en-US")} skipped</b>}
        {common.length > 0 && <bdi>{`Each ${skipped > 0 ? "other " : ""}lock: ${common.join(" · ")}`}</bdi>}
      </p>
      <section
        aria-label={caption}
        // biome-ignore lint/a11y/noNoninteractiveTabindex: a scrollable region without controls is reached by the keyboard only so.
        tabIndex={0}
        className={`max-h-80 min-h-12 ${choice ? "shrink-0" : ""} overflow-y-auto rounded-lg border border-line text-[13px] leading-[18px] sm:max-h-[clamp(18rem,100dvh-31rem,28rem)] [&_:is(td,th)]:py-0.5 [&_td]:align-top`}
      >
        <Paged items={shown} what="locks">
          {(page) => (
            <Table isFixed caption={caption}>
              <thead className="sticky top-0 bg-raised">
                <tr>
                  <ColumnHead className={hasText ? "w-2/5 sm:w-1/3" : ""}>Lock</ColumnHead>
                  {hasHolder && (
                    <ColumnHead className={hasText ? "w-1/4 max-sm:hidden" : "max-sm:hidden"}>Holder</ColumnHead>
                  )}
                  {hasText && <ColumnHead>{isPreview ? "Preview" : "Result"}</ColumnHead>}
                </tr>
              </thead>
              <tbody>
                {page.map(({ report, holder, state, detail, warnings }) => (
                  <tr key={report.item.id} className="border-line border-b last:border-b-0">
                    <th
                      scope="row"
                      aria-label={readableKey(report.item.resource)}
                      className="px-2.5 text-left align-top font-normal"
                    >
                      <div className="flex items-center gap-2">
                        {choice && (
                          <input
                            type="checkbox"
                            aria-label={`Include ${readableKey(report.item.resource)}`}
                            checked={isApplied(report) && !choice.leftOut.has(report.item.resource)}
                            disabled={!isApplied(report)}
                            onChange={({ target }) => choice.onChange(report.item.resource, target.checked)}
                            className="my-1 size-4 shrink-0 accent-accent"
                          />
                        )}
                        <div className="min-w-0 flex-1">
                          <ShortName name={report.item.resource} />
                        </div>
                      </div>
                    </th>
                    {hasHolder && (
                      <Cell className="max-sm:hidden">
                        <bdi className="block truncate">{holder}</bdi>
                      </Cell>
                    )}
                    {hasText && (
                      <Cell isWrapping>
                        <span className={getColor(report, isPreview)}>{state}</span>
                        <span className="text-mute">{state && detail ? ` · ${detail}` : detail}</span>
                        {warnings.map((text) => (
                          <p key={text} className="wrap-anywhere text-risk">
                            {text}
                          </p>
                        ))}
                      </Cell>
                    )}
                  </tr>
                ))}
              </tbody>
            </Table>
          )}
        </Paged>
      </section>
      {shown.length < rows.length && (
        <Button look="link" className="self-start" onClick={() => setIsUnfolded(true)}>
          Show {countOf(rows.length - shown.length, "other lock")}
        </Button>
      )}
    </>
  );
}
