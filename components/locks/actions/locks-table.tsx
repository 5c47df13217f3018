import type { BulkReport } from "@/lib/web";
import { Paged } from "../../ui/paged";
import { ResourceName } from "../../ui/resource-name";
import { Cell, ColumnHead, Table } from "../../ui/table";
import { ConnectionLine, listCautions } from "./cautions";
import { detailOf, isApplied, OUTCOME_LOOKS } from "./outcomes";

type Props = {
  readonly reports: readonly BulkReport[];
  /** The reports are from a dry run. */
  readonly isPreview?: boolean;
  /** The warnings that are stated above the table. */
  readonly stated?: readonly string[];
};

export function LocksTable({ reports, isPreview = false, stated = [] }: Props) {
  const caption = isPreview ? "Preview per lock" : "Result per lock";
  return (
    <section
      aria-label={caption}
      // biome-ignore lint/a11y/noNoninteractiveTabindex: a scrollable region without controls is reached by the keyboard only so.
      tabIndex={0}
      className="max-h-64 min-h-24 sm:max-h-[clamp(10rem,100dvh-31rem,28rem)] overflow-y-auto rounded-lg border border-line"
    >
      <Paged items={reports} what="locks">
        {(page) => (
          <Table caption={caption}>
            <thead className="sticky top-0 bg-raised">
              <tr>
                <ColumnHead className="w-1/3">Lock</ColumnHead>
                <ColumnHead>{isPreview ? "Preview" : "Result"}</ColumnHead>
              </tr>
            </thead>
            <tbody>
              {page.map((report) => (
                <Row key={report.item.id} report={report} isPreview={isPreview} stated={stated} />
              ))}
            </tbody>
          </Table>
        )}
      </Paged>
    </section>
  );
}

function Row({ report, isPreview, stated }: { readonly report: BulkReport } & Required<Omit<Props, "reports">>) {
  const { item, outcome, answer } = report;
  const look = OUTCOME_LOOKS[outcome];
  const detail = detailOf(report);
  return (
    <tr className="border-line border-b align-top last:border-b-0">
      <th scope="row" className="px-2.5 py-2 text-left align-top font-normal">
        <code title={item.resource} className="wrap-anywhere line-clamp-6">
          <ResourceName name={item.resource} />
        </code>
        <code className="text-[12.5px] text-mute">{item.fingerprint}</code>
      </th>
      <Cell isWrapping className="align-top">
        <span className={`font-semibold ${isPreview && isApplied(report) ? "text-ink" : look.color}`}>
          {isPreview ? look.will : look.did}
        </span>
        {detail !== "" && <span className="block text-[13px] text-mute">{detail}</span>}
        {isPreview && answer !== null && <ConnectionLine answer={answer} />}
        {isPreview &&
          answer !== null &&
          listCautions(answer)
            .filter((text) => !stated.includes(text))
            .map((text) => (
              <p key={text} className="wrap-anywhere text-[13px] text-risk">
                {text}
              </p>
            ))}
      </Cell>
    </tr>
  );
}
