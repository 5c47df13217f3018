"use client";

import { parseAsString, parseAsStringLiteral, useQueryStates } from "nuqs";
import { useEffect, useEffectEvent, useState } from "react";
import {
  countOf,
  DEFAULT_SORT,
  findExactName,
  findNameStart,
  foldsData,
  getLockPath,
  isNameSearch,
  listQuery,
  nameInSearch,
  PRESETS,
  resourceIdOf,
  splitExclusions,
  splitSearch,
} from "@/lib/contract";
import {
  formatSort,
  parseSort,
  searchHints,
  useCalmPage,
  useExactKey,
  useHolderSearch,
  useLocks,
  useSearchText,
} from "@/lib/web";
import { UnfinishedList } from "../../overview/followed-list";
import { Button } from "../../ui/button";
import { Panel, PanelLink } from "../../ui/panel";
import { FailedState, LoadingState } from "../../ui/states";
import { AcquireButton } from "../acquire/acquire-dialog";
import { ExactKeyLine } from "../exact-key";
import { KeySearch } from "../key-search";
import { LocksHeader } from "../locks-header";
import { PossibleLocksNotice } from "../possible-locks";
import { RefusedKeysButton } from "../trace/refused-keys";
import { LocksExport } from "./export-menu";
import { HOLDER_RESULTS_TITLE, HolderResults } from "./holder-results";
import { FamilyChip, PresetChips, ScanStatus, SEARCH_MAX, SearchBox } from "./list-controls";
import { LocksEmpty } from "./locks-empty";
import { LocksList } from "./locks-list";
import { ProcessOffer } from "./process-offer";
import { RecordedHoldsSection } from "./recorded-holds";
import { useSelection } from "./selection";
import { useListWindow } from "./use-list-window";

const FILTER = {
  q: parseAsString.withDefault(""),
  family: parseAsString.withDefault(""),
  show: parseAsStringLiteral(PRESETS).withDefault("all"),
  data: parseAsStringLiteral(["show"]),
  sort: parseAsString.withDefault(DEFAULT_SORT),
};

export function LocksSection() {
  const [{ q, family, show, sort, data }, setFilter] = useQueryStates(FILTER);
  // Invalid values in the URL fall back to defaults.
  const search = { q: q.slice(0, SEARCH_MAX), family: family.slice(0, SEARCH_MAX) || undefined };
  const filter = {
    ...search,
    include: "free",
    preset: show,
    mayFoldData: data === null,
    sort: formatSort(parseSort(sort)),
  } as const;
  // A family is also a pattern, which finds its recorded holds.
  const named = search.family === undefined ? filter.q : `"${search.family}" ${filter.q}`;
  const name = nameInSearch(splitSearch(named).q);
  const { shown, onRange } = useListWindow(listQuery(filter));
  // Here and not in the list, so that the selection stays while rows are loading.
  const selection = useSelection();
  const state = useLocks(filter, shown);
  const page = useCalmPage(state.data);
  const likeData = foldsData({ ...filter, mayFoldData: true }) ? (page?.likeData ?? 0) : 0;
  const folded = foldsData({ ...filter, preset: "all" }) ? (page?.likeData ?? 0) : 0;
  const isSearched = q !== "" || family !== "";
  const [hasFoundKeys, setHasFoundKeys] = useState(false);
  // A search whose matches have gone, as after a force-expire, had the right name.
  const [matched, setMatched] = useState<string | null>(null);
  if (matched !== named && !state.isPending && state.data?.total) setMatched(named);
  const exactKey = useExactKey(page === undefined || state.isPending ? "" : search.q, page?.rows ?? []);
  const exactName = findExactName(search.q);
  const hasKey = exactKey !== undefined || page?.rows.some(({ resource }) => resource === exactName);
  const offeredName = hasKey || /[*?]/.test(search.q) ? null : exactName;
  const { q: wanted, exclude } = splitSearch(search.q);
  const hints = searchHints(
    `${wanted} ${splitExclusions(exclude).join(" ")}`,
    page?.scan.nodes.map(({ node }) => node) ?? [],
  );
  // Text that may contain a token stays out of the URL, unless it turns out to be part of a name.
  const { text, secret, onChange, publish } = useSearchText(q, (next) => void setFilter({ q: next || null }));
  // Only Enter starts a scan of key names, since each pause in typing would cost one.
  const [entered, setEntered] = useState<string | null>(null);
  if (entered !== null && entered !== text) setEntered(null);
  const found = useHolderSearch(secret);
  const isName = secret !== null && found.kind === "ready" && isNameSearch(secret, found.data);
  const nameStart = secret === null ? null : findNameStart(secret);
  const onName = useEffectEvent(publish);
  useEffect(() => {
    if (isName) onName();
  }, [isName]);
  return (
    <div className="grid grid-cols-1 gap-3">
      <LocksHeader current="/locks">
        <RefusedKeysButton className="max-sm:hidden" />
        <LocksExport filter={filter} total={secret === null ? (page?.total ?? 0) : 0} />
        <AcquireButton>
          <span>
            Acquire<span className="sr-only"> a lock</span>
          </span>
        </AcquireButton>
      </LocksHeader>
      <UnfinishedList />
      <div className="flex flex-wrap items-center gap-x-4 gap-y-2">
        <SearchBox value={text} onChange={onChange} onEnter={() => setEntered(text)} />
        {page !== undefined && <ScanStatus scan={page.scan} />}
        {page !== undefined && secret === null && (
          <div className="min-w-0 max-lg:basis-full">
            <PresetChips
              chosen={show}
              page={page}
              folded={folded}
              isSearched={isSearched}
              onChoose={(preset) => void setFilter({ show: preset })}
            >
              {family !== "" && <FamilyChip family={family} onRemove={() => void setFilter({ family: null })} />}
              {isSearched && page.total > 0 && !state.isPending && (
                <span className="self-center pr-1 text-[13px] text-mute">
                  {page.total.toLocaleString("en-US")} {page.total === 1 ? "match" : "matches"}
                </span>
              )}
            </PresetChips>
          </div>
        )}
      </div>
      {secret !== null && (
        <Panel title={nameStart === null ? HOLDER_RESULTS_TITLE : "Search by name, token or client ID"}>
          <HolderResults text={secret} state={found} onSearchName={publish} />
          {nameStart !== null && found.data?.locks.length === 0 && found.data.exactKey === undefined && (
            <div className="-mx-4">
              <KeySearch text={nameStart} autoScan={entered === secret ? "small_servers" : undefined} />
            </div>
          )}
        </Panel>
      )}
      {secret === null && state.kind === "loading" && <LoadingState what="locks" />}
      {state.kind === "failed" && <FailedState error={state.error} />}
      {secret === null && state.kind === "ready" && page !== undefined && (
        <>
          {show === "possible" && <PossibleLocksNotice count={page.possible} />}
          {hints.length > 0 && (
            <p role="status" className="wrap-anywhere text-[13px] text-mute">
              {hints.join(" ")}
            </p>
          )}
          <LocksList
            page={page}
            isPending={state.isPending}
            isStale={state.staleBecause !== null}
            filter={filter}
            selection={selection}
            onSort={(text) => void setFilter({ sort: text })}
            onRange={onRange}
            header={
              exactKey && (
                <div className="p-4">
                  <ExactKeyLine found={exactKey} />
                </div>
              )
            }
            footer={
              <>
                {offeredName !== null && (
                  <p className="px-4 py-2">
                    <PanelLink href={getLockPath(resourceIdOf(offeredName))}>Open or trace this exact name</PanelLink>
                  </p>
                )}
                {likeData > 0 && (
                  <p className="px-4 py-2 text-[13px] text-mute">
                    {data === null ? "Not listed" : "Listed"}: {countOf(likeData, "key")} named like sessions or other
                    data.{" "}
                    <Button look="link" onClick={() => void setFilter({ data: data === null ? "show" : null })}>
                      {data === null ? "Show" : "Hide"}
                    </Button>
                  </p>
                )}

                {page.total === 0 && !state.isPending && (
                  <ProcessOffer filter={filter} onSearch={(next) => void setFilter({ q: next })} />
                )}
                {page.total === 0 && exactKey === undefined && matched !== named && (
                  <KeySearch
                    text={name}
                    autoScan={entered === q && !state.isPending ? "small_servers" : undefined}
                    onFound={setHasFoundKeys}
                  />
                )}
                {name !== "" && <RecordedHoldsSection key={named} q={named} family={search.family} />}
              </>
            }
          >
            {exactKey === undefined && !hasFoundKeys && (
              <LocksEmpty
                folded={folded}
                preset={show}
                page={page}
                q={q}
                isNamed={name !== ""}
                onClear={() => void setFilter({ q: null, family: null, show: null })}
              >
                <AcquireButton>Acquire a lock</AcquireButton>
              </LocksEmpty>
            )}
          </LocksList>
        </>
      )}
    </div>
  );
}
