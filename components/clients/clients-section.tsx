"use client";

import { Cpu, Search } from "lucide-react";
import { parseAsBoolean, parseAsString, parseAsStringLiteral, useQueryStates } from "nuqs";
import { useState } from "react";
import type { ClientList } from "@/lib/contract";
import { useClients, useSearchText } from "@/lib/web";
import { IdentifyHoldersButton } from "../clusters/identify-holders";
import { FILTER_CHIP } from "../locks/list/list-controls";
import { Button } from "../ui/button";
import { inputLook } from "../ui/field";
import { ButtonLink } from "../ui/link";
import { Paged } from "../ui/paged";
import { EmptyState, Loaded, Problem } from "../ui/states";
import { ColumnHead, SortableColumnHead, Table } from "../ui/table";
import { Hint } from "../ui/tooltip";
import { IdentityNote } from "./client-identity";
import { COLUMNS, type Column, hasLeftNothing, listServices, STATUSES, searchClients } from "./client-list";
import { ServiceRows } from "./service-rows";

const VIEW = {
  q: parseAsString.withDefault(""),
  status: parseAsStringLiteral(STATUSES),
  sort: parseAsStringLiteral(COLUMNS).withDefault("activity"),
  desc: parseAsBoolean.withDefault(false),
};

export function ClientsSection() {
  const state = useClients();
  return (
    <div className="grid gap-4">
      <div className="flex items-center gap-1.5">
        <h1 className="font-semibold text-[20px]">Clients</h1>
        <Hint label="About clients" text="Processes that use the redlock-console library or redlock-console run." />
      </div>
      {state.kind === "ready" && state.staleBecause !== null && <Problem text={`Stale data: ${state.staleBecause}`} />}
      <Loaded state={state} what="clients">
        {(list) => <Clients list={list} />}
      </Loaded>
    </div>
  );
}

function Clients({ list: { clients, notes } }: { readonly list: ClientList }) {
  const [{ q, status, sort, desc }, setView] = useQueryStates(VIEW);
  const { text, onChange } = useSearchText(q, (next) => void setView({ q: next }));
  const clearFilters = (): void => {
    onChange("");
    void setView({ status: null });
  };
  const found = searchClients(clients, text);
  const filterByStatus = (wanted: typeof status) => found.filter((each) => wanted === null || each.status === wanted);
  const matching = filterByStatus(status);
  const [isUnfolded, setIsUnfolded] = useState(false);
  // A search or filter shows everything that it finds.
  const foldable = text === "" && status === null ? matching.filter(hasLeftNothing).length : 0;
  const shown = foldable > 0 && !isUnfolded ? matching.filter((client) => !hasLeftNothing(client)) : matching;
  const services = listServices(shown, sort, desc);
  const head = (column: Column, label: string, className?: string) => (
    <SortableColumnHead
      className={className}
      direction={sort !== column ? "none" : desc ? "descending" : "ascending"}
      onSort={() => void setView({ sort: column, desc: sort === column ? !desc : ["holds", "waits"].includes(column) })}
    >
      {label}
    </SortableColumnHead>
  );
  return (
    <>
      {notes.map((note) => (
        <IdentityNote key={note} text={note} />
      ))}
      {clients.length > 0 && (
        <div className="flex flex-wrap items-center gap-3">
          <search className="relative min-w-0 flex-1 basis-72">
            <Search aria-hidden className="pointer-events-none absolute top-2.5 left-3 size-4 text-mute" />
            <input
              type="search"
              aria-label="Search clients"
              placeholder="Search by service, host, PID or client ID"
              value={text}
              onChange={(event) => onChange(event.target.value)}
              autoComplete="off"
              spellCheck={false}
              className={inputLook("pl-9 text-[13px]")}
            />
          </search>
          <fieldset className="flex flex-wrap gap-1.5">
            <legend className="sr-only">Status</legend>
            {[null, ...STATUSES.filter((each) => each === status || filterByStatus(each).length > 0)].map((each) => (
              <button
                key={each ?? "all"}
                type="button"
                aria-pressed={each === status}
                onClick={() => void setView({ status: each })}
                className={FILTER_CHIP}
              >
                {each ?? "all"} {filterByStatus(each).length.toLocaleString("en-US")}
              </button>
            ))}
          </fieldset>
        </div>
      )}
      <div className="min-w-0 rounded-xl border border-line bg-panel px-1.5">
        {clients.length === 0 ? (
          <EmptyState
            icon={<Cpu aria-hidden />}
            title="No clients use the redlock-console library"
            actions={
              <>
                <ButtonLink href="/locks">Show holders in Locks</ButtonLink>
                <IdentifyHoldersButton />
              </>
            }
          >
            Other holders appear in Locks, once a trace or Identify holders has found them.
          </EmptyState>
        ) : matching.length === 0 ? (
          <EmptyState title="No matching clients" actions={<Button onClick={clearFilters}>Clear filters</Button>}>
            Change the search or the status filter.
          </EmptyState>
        ) : (
          <Paged key={`${status} ${sort} ${desc} ${q}`} items={services} what="services">
            {(page) => (
              <Table isFixed caption="Clients">
                <thead>
                  <tr>
                    {head("name", "Service")}
                    {head("status", "Status", "w-52 max-md:hidden lg:w-2/5")}
                    <ColumnHead className="w-36 max-md:hidden">Nodes</ColumnHead>
                    {head("holds", "Held", "w-16 lg:w-24")}
                    {head("waits", "Waits for", "w-24")}
                  </tr>
                </thead>
                {page.map((service) => (
                  <ServiceRows key={service.name} service={service} />
                ))}
              </Table>
            )}
          </Paged>
        )}
        {foldable > 0 && (
          <div className="border-line border-t py-1.5">
            <Button
              look="quiet"
              size="small"
              isLong
              aria-expanded={isUnfolded}
              onClick={() => setIsUnfolded(!isUnfolded)}
            >
              {isUnfolded ? "Hide" : "Show"} {foldable.toLocaleString("en-US")} disconnected without locks
            </Button>
          </div>
        )}
      </div>
    </>
  );
}
