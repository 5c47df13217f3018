import { memo, type ReactNode } from "react";
import type { LockState } from "@/lib/contract";
import type { Gone, Timed } from "@/lib/web";
import { RowActions } from "../locks/list/row-actions";
import { GONE_WORDS } from "../locks/list/rows";
import { ResourceLink, Validity } from "../locks/lock-cells";
import { StatusLabel } from "../locks/lock-status";
import { Pip, tokensOf } from "../locks/pips";
import { useKeyTtls } from "../locks/row-times";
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
  const ttls = useKeyTtls(lock);
  const tokens = tokensOf(lock.nodes, lock.holder?.fingerprint ?? null);
  return (
    <>
      {columns.map(({ id, outage }) => {
        const at = lock.nodes.findIndex(({ node }) => node === id);
        const reading = lock.nodes[at];
        return (
          <td
            key={id}
            title={reading?.reason ?? undefined}
            className={`${layout.node} flex flex-wrap items-center justify-center gap-x-1.5 text-[13px]`}
          >
            {reading !== undefined && (
              <>
                <Pip reading={reading} rank={tokens.indexOf(reading.fingerprint ?? "")} />
                {reading.reading === "token" ? (
                  <span role="timer" aria-live="off" className={KEY_TEXT}>
                    {ttls[at]}
                  </span>
                ) : (
                  <span className={`${KEY_TEXT} text-mute`}>{outage ?? KEYLESS[reading.reading]}</span>
                )}
              </>
            )}
          </td>
        );
      })}
      <td className={`${layout.votes} tabular-nums`}>
        {lock.votes} of {lock.nodes.length}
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

const KEYLESS = { free: "no key", unknown: "not read", foreign: "other data" } as const;

/** A fixed width, so that the squares of a column line up and do not move as the time runs. */
const KEY_TEXT = "min-w-13 whitespace-nowrap";
