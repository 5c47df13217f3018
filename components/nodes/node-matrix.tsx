import { type CSSProperties, memo, type ReactNode, useState } from "react";
import {
  type Cluster,
  type ClusterNode,
  countOf,
  type ListFilter,
  type LockState,
  mayLackLocks,
  type Reading,
} from "@/lib/contract";
import { type Timed, useLocks, useSearchText } from "@/lib/web";
import { ScanStatus } from "../locks/list/list-controls";
import { RowActions } from "../locks/list/row-actions";
import { useFrozenOrder } from "../locks/list/rows";
import { HeldFor, ResourceLink } from "../locks/lock-cells";
import { LockStatus } from "../locks/lock-status";
import { getPipFill, LockPips, Pip, tokensOf } from "../locks/pips";
import { useRowTimes } from "../locks/row-times";
import { WithheldSearch } from "../locks/withheld-search";
import { PanelLink, PanelWaiting } from "../ui/panel";
import { TimeLeft } from "../ui/time-left";
import { NodeHeader } from "./node-header";
import { isNodeDown } from "./node-looks";
import { useKeptPlaces } from "./use-kept-places";

/** As many as fit on a laptop's screen. */
const ROWS_MAX = 9;
/** More nodes wrap on a narrow screen. */
const NARROW_COLUMNS_MAX = 5;

// On a narrow screen a row becomes three lines: the lock, its keys below their nodes, and the result.
const ROW = "border-line max-lg:flex max-lg:flex-wrap max-lg:items-center max-lg:px-2 max-lg:py-1.5";
const NAME_CELL = "text-left font-normal max-lg:basis-full max-lg:px-1 lg:pr-2 lg:pl-4";
const NODE_CELL = "px-0.5 text-center max-lg:min-w-0 max-lg:basis-[calc(100%/var(--columns))]";
const HEAD = "px-2 pb-2 text-left align-bottom font-semibold text-[13px] text-mute max-lg:sr-only";

type Props = {
  readonly cluster: Timed<Cluster>;
  readonly nodes: readonly ClusterNode[];
  /** The node whose details are open. */
  readonly opened: string | null;
  readonly onOpen: (id: string | null) => void;
};

/** Which node has which lock's key, and what that adds up to. Locks with issues come first, then the oldest. */
export function NodeMatrix({ cluster, nodes, opened, onOpen }: Props): ReactNode {
  const [q, setQ] = useState("");
  const search = useSearchText(q, setQ);
  const [isAiming, setIsAiming] = useState(false);
  const filter: ListFilter = { q, preset: "all", sort: "attention" };
  const state = useLocks(filter, { offset: 0, limit: 2 * ROWS_MAX });
  const page = state.data;
  const { rows, gone } = useFrozenOrder(useKeptPlaces(page?.rows ?? NO_ROWS, ROWS_MAX), isAiming, q);
  const shown = rows.slice(0, ROWS_MAX);
  const isComplete = page !== undefined && !mayLackLocks(page.scan);
  return (
    <section aria-label="Locks by node" className="min-w-0 rounded-xl border border-line bg-panel">
      <div className="relative overflow-x-auto">
        <table
          className="w-full table-fixed max-lg:block lg:min-w-[calc(39rem+var(--nodes)*4.25rem)]"
          style={{ "--nodes": nodes.length, "--columns": Math.min(nodes.length, NARROW_COLUMNS_MAX) } as CSSProperties}
        >
          <caption className="sr-only">The TTL of each lock's key on each node</caption>
          <thead className="max-lg:block">
            <tr className={`${ROW} max-lg:items-start!`}>
              <th scope="col" className={`${HEAD} pl-4 lg:w-[25%]`}>
                Lock
              </th>
              {nodes.map((node) => (
                <th key={node.id} scope="col" className={`${NODE_CELL} py-2 align-top font-normal`}>
                  <NodeHeader
                    node={node}
                    cluster={cluster}
                    isOpen={opened === node.id}
                    onToggle={() => onOpen(opened === node.id ? null : node.id)}
                  />
                </th>
              ))}
              <th scope="col" className={`${HEAD} lg:w-[calc(4rem+var(--nodes)*0.9rem)]`}>
                Votes
              </th>
              <th scope="col" className={`${HEAD} lg:w-24`}>
                Validity
              </th>
              <th scope="col" className={`${HEAD} lg:w-54`}>
                <span className="sr-only">Actions</span>
              </th>
            </tr>
          </thead>
          <tbody className="max-lg:block">
            {shown.map((lock) => (
              <LockRow key={lock.id} lock={lock} nodes={nodes} isGone={gone.has(lock.id)} onAim={setIsAiming} />
            ))}
          </tbody>
        </table>
      </div>
      <div className="flex flex-wrap items-center gap-x-4 gap-y-1.5 border-line border-t px-4 py-2.5 empty:hidden">
        {state.kind !== "ready" && <PanelWaiting state={state} what="locks" />}
        {page?.total === 0 && shown.length === 0 && <p className="text-mute">{describeEmpty(q, isComplete)}</p>}
        {page !== undefined && (page.total > ROWS_MAX || search.text !== "") && (
          <>
            <input
              type="search"
              aria-label="Filter locks"
              placeholder="Filter locks"
              value={search.text}
              spellCheck={false}
              onChange={({ target }) => search.onChange(target.value)}
              className="min-h-7 w-56 max-w-full rounded-lg border border-edge bg-panel px-2.5 text-[13px]"
            />
            <p className="text-[13px] text-mute">
              Showing {Math.min(page.total, ROWS_MAX)} of {countOf(page.total, "lock")}
            </p>
            <PanelLink href={q === "" ? "/locks" : `/locks?q=${encodeURIComponent(q)}`}>All locks</PanelLink>
            <WithheldSearch search={search} />
          </>
        )}
        {page !== undefined && !isComplete && <ScanStatus scan={page.scan} />}
      </div>
    </section>
  );
}

const NO_ROWS: readonly Timed<LockState>[] = [];

function describeEmpty(q: string, isComplete: boolean): string {
  if (q !== "") return "No matching locks";
  return isComplete ? "No locks. Acquire one to see its key on each node." : "No locks found so far";
}

type RowProps = {
  readonly lock: Timed<LockState>;
  readonly nodes: readonly ClusterNode[];
  readonly isGone: boolean;
  /** Rows do not move while the mouse is on their buttons. */
  readonly onAim: (isAiming: boolean) => void;
};

const LockRow = memo(function LockRow({ lock, nodes, isGone, onAim }: RowProps): ReactNode {
  const times = useRowTimes(lock);
  const stacking = nodes.length > NARROW_COLUMNS_MAX ? "max-2xl:flex-col" : "max-sm:flex-col lg:max-xl:flex-col";
  const tokens = tokensOf(lock.nodes, lock.holder?.fingerprint ?? null);
  return (
    <tr data-row data-id={lock.id} className={`${ROW} border-t lg:h-11`}>
      <th scope="row" className={NAME_CELL}>
        <div className="flex items-center gap-3 max-lg:min-h-8">
          <ResourceLink mayWrap lock={lock} />
          {/* A long status wraps before the name gives way. */}
          <span className="flex flex-1 justify-end leading-4 [&_button]:whitespace-normal [&_button]:text-left">
            {isGone ? <span className="text-mute">no longer listed</span> : <LockStatus lock={lock} />}
          </span>
        </div>
      </th>
      {nodes.map((column) => {
        const { id } = column;
        const reading = isGone ? undefined : lock.nodes.find(({ node }) => node === id);
        return (
          <td key={id} title={reading?.reason ?? undefined} className={`${NODE_CELL} text-[13px] max-lg:py-1`}>
            {reading !== undefined && (
              <span className={`inline-flex items-center gap-x-1.5 ${stacking}`}>
                <Pip reading={reading} fill={getPipFill(lock)} rank={tokens.indexOf(reading.fingerprint ?? "")} />
                <KeyText reading={reading} isDown={isNodeDown(column)} takenAt={lock.takenAt} />
              </span>
            )}
          </td>
        );
      })}
      <td className="whitespace-nowrap px-1 *:flex-nowrap max-lg:grow lg:px-2">
        {!isGone && <LockPips lock={lock} />}
      </td>
      <td className="px-1 max-lg:grow lg:px-2">{!isGone && <HeldFor lock={lock} times={times} />}</td>
      <td
        className="max-lg:ml-auto lg:pr-3"
        onPointerEnter={({ pointerType }) => onAim(pointerType === "mouse")}
        onPointerLeave={() => onAim(false)}
      >
        {!isGone && <RowActions lock={lock} />}
      </td>
    </tr>
  );
});

const KEYLESS = { free: "no key", unknown: "not read", foreign: "other data" } as const;

type KeyProps = { readonly reading: Reading; readonly isDown: boolean; readonly takenAt: number | null };

function KeyText({ reading, isDown, takenAt }: KeyProps): ReactNode {
  if (reading.reading === "token") return <TimeLeft remainingMs={reading.remainingMs} takenAt={takenAt} />;
  return <span className="whitespace-nowrap text-mute">{isDown ? "down" : KEYLESS[reading.reading]}</span>;
}
