import { useCallback, useRef, useState } from "react";
import { toast } from "sonner";
import { BULK_ITEMS_MAX, HOLDER_ITEMS_MAX, type ListFilter, type LockState, listQuery } from "@/lib/contract";
import { type BulkItem, describeError, getBulkLimit, type LockPage, readFirstLocks } from "@/lib/web";

/** The selected locks, each with the token it had when it was selected. */
export interface Selection {
  readonly items: ReadonlyMap<string, BulkItem>;
  readonly toggle: (lock: LockState) => void;
  /** Locks that are selected already keep their token. */
  readonly add: (locks: readonly LockState[]) => void;
  readonly drop: (ids: readonly string[]) => void;
}

/** The selection. It does not change with the filter or the list. */
export function useSelection(): Selection {
  const [items, setItems] = useState<ReadonlyMap<string, BulkItem>>(new Map());
  const change = useCallback(
    (edit: (next: Map<string, BulkItem>) => void) =>
      setItems((before) => {
        const next = new Map(before);
        edit(next);
        return next;
      }),
    [],
  );
  // A stable function, so that memoised rows do not render again.
  const toggle = useCallback(
    (lock: LockState) => change((next) => next.delete(lock.id) || select(next, lock)),
    [change],
  );
  return {
    items,
    toggle,
    add: (locks) =>
      change((next) => {
        for (const lock of locks) if (!next.has(lock.id)) select(next, lock);
      }),
    drop: (ids) =>
      change((next) => {
        for (const id of ids) next.delete(id);
      }),
  };
}

function select(items: Map<string, BulkItem>, lock: LockState): void {
  for (const item of toItems(lock)) items.set(item.id, item);
}

function toItems({ id, resource, holder }: LockState): BulkItem[] {
  return holder === null ? [] : [{ id, resource, fingerprint: holder.fingerprint, isNamed: holder.isValue }];
}

/** As many of the matching locks as one action takes. */
async function readSelectable(filter: ListFilter): ReturnType<typeof readFirstLocks> {
  const first = await readFirstLocks(filter, BULK_ITEMS_MAX);
  const fits = ({ locks, total }: typeof first): boolean => total <= getBulkLimit(locks.flatMap(toItems));
  if (first.total <= first.locks.length || !fits(first)) return first;
  const all = await readFirstLocks(filter, HOLDER_ITEMS_MAX);
  return fits(all) ? all : first;
}

/** Why a lock cannot be selected; null if it can. */
export function unselectableBecause({ holder, nodes }: LockState): string | null {
  if (holder !== null) return null;
  const tokens = new Set(nodes.flatMap(({ fingerprint }) => fingerprint ?? []));
  if (tokens.size > 1) return "several tokens; use the row’s actions";
  const isForeign = nodes.some(({ reading }) => reading === "foreign");
  return isForeign ? "unrecognized key without a token" : "no token on any reachable node";
}

type SelectAllNotice =
  | { readonly kind: "reading" }
  /** Nothing was selected, because more locks match than one action takes. */
  | { readonly kind: "too-many"; readonly fitting: number }
  /** Number of matching locks that cannot be selected. */
  | { readonly kind: "left-out"; readonly count: number };

export interface SelectAll {
  readonly selected: "none" | "some" | "all";
  readonly isDisabled: boolean;
  readonly notice: SelectAllNotice | null;
  /** Selects all locks that match the filter, or none. If more match than one action takes, it selects nothing. */
  readonly toggle: () => void;
  /** Selects the first locks, as many as one action takes. */
  readonly selectFirst: () => void;
  /** Adds the locks that have exactly this value, whatever the filter. */
  readonly selectHolder: (fingerprint: string) => void;
}

interface Options {
  readonly filter: ListFilter;
  readonly page: LockPage;
  /** The rows are still those of the previous filter. */
  readonly isPending: boolean;
  readonly selection: Selection;
}

export function useSelectAll({ filter, page, isPending, selection }: Options): SelectAll {
  const list = listQuery(filter);
  const [lastNotice, setLastNotice] = useState<{ readonly list: string; readonly notice: SelectAllNotice | null }>();
  /** The last result of selecting all. */
  const [taken, setTaken] = useState<{ readonly list: string; readonly ids: readonly string[] }>();
  const present = useRef(list);
  present.current = list;
  const notify = (notice: SelectAllNotice | null) => setLastNotice({ list, notice });

  const { rows, place, total } = page;
  const choosable = rows.filter((lock) => selection.items.has(lock.id) || unselectableBecause(lock) === null);
  const chosen = choosable.filter(({ id }) => selection.items.has(id)).length;
  const areAllKnown = !isPending && place.offset === 0 && rows.length >= total;
  const isTaken = taken?.list === list && taken.ids.every((id) => selection.items.has(id));
  const isAll = chosen > 0 && chosen === choosable.length && (areAllKnown || isTaken);

  const read = async (isPartWanted: boolean) => {
    notify({ kind: "reading" });
    try {
      const { locks, total: fitting } = await readSelectable(filter);
      // The user has changed the filter meanwhile.
      if (present.current !== list) return;
      if (fitting > locks.length && !isPartWanted) {
        notify({ kind: "too-many", fitting });
        return;
      }
      const takeable = locks.filter((lock) => unselectableBecause(lock) === null);
      const count = locks.length - takeable.length;
      selection.add(takeable);
      setTaken({ list, ids: takeable.map(({ id }) => id) });
      notify(count === 0 ? null : { kind: "left-out", count });
    } catch (cause) {
      notify(null);
      toast.error(`Selection failed. ${describeError(cause)}`);
    }
  };
  const readHolder = async (fingerprint: string): Promise<void> => {
    notify({ kind: "reading" });
    try {
      const asked = { q: `holder:${fingerprint}`, preset: "confirmed", sort: "resource" } as const;
      const { locks, total: fitting } = await readFirstLocks(asked, HOLDER_ITEMS_MAX);
      selection.add(locks.filter(({ holder }) => holder?.fingerprint === fingerprint && holder.isValue));
      if (fitting > locks.length) toast(`Selected the first ${locks.length} of this holder's ${fitting} locks.`);
    } catch (cause) {
      toast.error(`Selection failed. ${describeError(cause)}`);
    }
    notify(null);
  };
  const toggle = () => {
    if (!isAll) {
      void read(false);
      return;
    }
    notify(null);
    selection.drop([...rows.map(({ id }) => id), ...(isTaken ? taken.ids : [])]);
  };
  return {
    selected: isAll ? "all" : chosen > 0 ? "some" : "none",
    isDisabled: choosable.length === 0,
    notice: lastNotice?.list === list ? lastNotice.notice : null,
    toggle,
    selectFirst: () => void read(true),
    selectHolder: (fingerprint) => void readHolder(fingerprint),
  };
}
