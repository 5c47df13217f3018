import { useCallback, useEffect, useEffectEvent, useState } from "react";
import { toast } from "sonner";
import { HOLDER_ITEMS_MAX, type ListFilter, type LockState, listQuery } from "@/lib/contract";
import { type BulkItem, describeError, type LockPage, readFirstLocks } from "@/lib/web";

/** The selected locks, each with the token it had when it was selected. */
export interface Selection {
  readonly items: ReadonlyMap<string, BulkItem>;
  /** The list whose matches are all selected; `items` then has its loaded rows. Any other change ends that. */
  readonly matchesOf?: string;
  readonly toggle: (lock: LockState) => void;
  /** Locks that are selected already keep their token. */
  readonly add: (locks: readonly LockState[]) => void;
  readonly drop: (ids: readonly string[]) => void;
  readonly replace: (locks: readonly LockState[], matchesOf?: string) => void;
}

/** The selection. Single locks stay selected when the filter or the list changes. */
export function useSelection(): Selection {
  const [state, setState] = useState<Pick<Selection, "items" | "matchesOf">>({ items: new Map() });
  // A stable function, so that memoised rows do not render again.
  const toggle = useCallback((lock: LockState) => {
    setState(({ items }) => ({ items: items.has(lock.id) ? omit(items, [lock.id]) : include(items, [lock]) }));
  }, []);
  return {
    ...state,
    toggle,
    add: (locks) => setState(({ items }) => ({ items: include(items, locks) })),
    drop: (ids) => setState(({ items }) => ({ items: omit(items, ids) })),
    replace: (locks, matchesOf) => setState({ items: include(new Map(), locks), matchesOf }),
  };
}

function include(items: Selection["items"], locks: readonly LockState[]): Selection["items"] {
  const next = new Map(items);
  for (const { id, resource, holder } of locks)
    if (holder !== null && !next.has(id))
      next.set(id, { id, resource, fingerprint: holder.fingerprint, isNamed: holder.isValue });
  return next;
}

function omit(items: Selection["items"], ids: readonly string[]): Selection["items"] {
  const omitted = new Set(ids);
  return new Map([...items].filter(([id]) => !omitted.has(id)));
}

/** Why a lock cannot be selected; null if it can. */
export function unselectableBecause({ holder, nodes }: LockState): string | null {
  if (holder !== null) return null;
  const tokens = new Set(nodes.flatMap(({ fingerprint }) => fingerprint ?? []));
  if (tokens.size > 1) return "several tokens; use the row’s actions";
  const isForeign = nodes.some(({ reading }) => reading === "foreign");
  return isForeign ? "unrecognized key without a token" : "no token on any node that is up";
}

export interface SelectAll extends Pick<Options, "filter"> {
  readonly selected: "none" | "some" | "all";
  readonly isDisabled: boolean;
  /** Number of locks that match the filter; 0 while that is not known. */
  readonly total: number;
  /** Selects the loaded rows, or none of them. */
  readonly toggle: () => void;
  readonly selectMatches: () => void;
  /** Adds the locks that have exactly this value, whatever the filter. */
  readonly selectHolder: (fingerprint: string) => Promise<void>;
}

interface Options {
  readonly filter: ListFilter;
  readonly page: LockPage;
  readonly rows: readonly LockState[];
  readonly selection: Selection;
}

export function useSelectAll({ filter, page: { total, place }, rows, selection }: Options): SelectAll {
  const { items, matchesOf, add, drop, replace } = selection;
  const list = listQuery({ ...filter, sort: "" });
  // The rows are still those of the previous filter.
  const isPending = place.list !== listQuery(filter);
  const choosable = rows.filter((lock) => items.has(lock.id) || unselectableBecause(lock) === null);
  const chosen = choosable.filter(({ id }) => items.has(id)).length;
  const isAll = chosen > 0 && chosen === choosable.length;
  const follow = useEffectEvent(() => {
    if (matchesOf !== list || total === 0) replace([]);
    else if (chosen < choosable.length) replace(rows, list);
  });
  useEffect(() => (matchesOf === undefined ? undefined : follow()));
  const selectHolder = async (fingerprint: string): Promise<void> => {
    try {
      const asked = { q: `holder:${fingerprint}`, preset: "confirmed", sort: "resource" } as const;
      const { locks, total: fitting } = await readFirstLocks(asked, HOLDER_ITEMS_MAX);
      add(locks.filter(({ holder }) => holder?.fingerprint === fingerprint && holder.isValue));
      if (fitting > locks.length) toast(`Selected the first ${locks.length} of this holder's ${fitting} locks.`);
    } catch (cause) {
      toast.error(`Selection failed. ${describeError(cause)}`);
    }
  };
  return {
    filter,
    selected: isAll ? "all" : chosen > 0 ? "some" : "none",
    isDisabled: choosable.length === 0 || isPending,
    total: isPending ? 0 : total,
    toggle: () => (matchesOf !== undefined ? replace([]) : isAll ? drop(rows.map(({ id }) => id)) : add(rows)),
    selectMatches: () => replace(rows, list),
    selectHolder,
  };
}
