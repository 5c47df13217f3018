import { memo, type ReactNode } from "react";
import type { LockState, Reading } from "@/lib/contract";
import type { Gone, Timed } from "@/lib/web";
import { RowActions } from "../locks/list/row-actions";
import { GONE_WORDS } from "../locks/list/rows";
import { HeldFor, ResourceLink } from "../locks/lock-cells";
import { StatusLabel } from "../locks/lock-status";
import { getPipFill, LockPips, Pip, tokensOf } from "../locks/pips";
import { useRowTimes } from "../locks/row-times";
import { TimeLeft } from "../ui/time-left";
import type { MatrixLayout } from "./matrix-layout";

/** What a row needs to know of a node. */
export interface NodeColumn {
  readonly id: string;
  /** "down" or "paused"; null if the node answers. */
  readonly outage: string | null;
}

type Props = {
  readonly index: number;
  /** Undefined until the server has sent it. */
  readonly lock: Timed<LockState> | undefined;
  readonly gone: Gone | undefined;
  readonly columns: readonly NodeColumn[];
  readonly layout: MatrixLayout;
};

/** A lock with its key on each node. */
export const MatrixRow = memo(function MatrixRow({ index, lock, gone, columns, layout }: Props): ReactNode {
  return (
    <tr
      data-row
      data-id={lock?.id}
      data-index={index}
      aria-rowindex={index + 3}
      style={{ top: index * layout.rowPx, height: layout.rowPx }}
      className={`absolute inset-x-0 flex items-center border-line border-t leading-4 contain-strict [&_:is(a,button)]:scroll-mt-36 ${layout.row} ${lock === undefined || gone ? "text-mute" : ""}`}
    >
      {lock === undefined ? (
        <td className={layout.name}>…</td>
      ) : (
        <th scope="row" className={`${layout.name} flex min-w-0 items-center gap-3 text-left font-normal`}>
          <ResourceLink mayWrap lock={lock} />
          {/* A long status wraps before the name gives way. */}
          <span className="flex flex-1 justify-end text-right [&_button]:whitespace-normal [&_button]:text-left">
            {gone ? GONE_WORDS[gone] : <StatusLabel lock={lock} />}
          </span>
        </th>
      )}
      {lock !== undefined && gone === undefined && <LockCells lock={lock} columns={columns} layout={layout} />}
    </tr>
  );
});

function LockCells({
  lock,
  columns,
  layout,
}: Pick<Props, "columns" | "layout"> & { readonly lock: Timed<LockState> }): ReactNode {
  const tokens = tokensOf(lock.nodes, lock.holder?.fingerprint ?? null);
  return (
    <>
      {columns.map(({ id, outage }) => {
        const reading = lock.nodes.find(({ node }) => node === id);
        return (
          <td
            key={id}
            title={reading?.reason ?? undefined}
            className={`${layout.node} flex flex-wrap items-center justify-center gap-x-1.5 text-[13px]`}
          >
            {reading !== undefined && (
              <>
                <Pip reading={reading} fill={getPipFill(lock)} rank={tokens.indexOf(reading.fingerprint ?? "")} />
                <KeyText reading={reading} outage={outage} takenAt={lock.takenAt} />
              </>
            )}
          </td>
        );
      })}
      <td className={`${layout.votes} whitespace-nowrap`}>
        <LockPips lock={lock} />
      </td>
      <td className={layout.validity}>
        <Validity lock={lock} />
      </td>
      <td className={layout.actions}>
        <RowActions lock={lock} />
      </td>
    </>
  );
}

function Validity({ lock }: { readonly lock: Timed<LockState> }): ReactNode {
  return <HeldFor lock={lock} times={useRowTimes(lock)} />;
}

const KEYLESS = { free: "no key", unknown: "not read", foreign: "other data" } as const;

type KeyProps = Pick<NodeColumn, "outage"> & { readonly reading: Reading; readonly takenAt: number | null };

/** It has a fixed width, so that the squares of a column line up and do not move as the time runs. */
function KeyText({ reading, outage, takenAt }: KeyProps): ReactNode {
  return (
    <span className="min-w-13 whitespace-nowrap">
      {reading.reading === "token" ? (
        <TimeLeft remainingMs={reading.remainingMs} takenAt={takenAt} />
      ) : (
        <span className="text-mute">{outage ?? KEYLESS[reading.reading]}</span>
      )}
    </span>
  );
}
