"use client";

import { Cpu, Search } from "lucide-react";
import { parseAsBoolean, parseAsString, parseAsStringLiteral, useQueryStates } from "nuqs";
import type { ClientList, ClientSummary } from "@/lib/contract";
import { useClients } from "@/lib/web";
import { FILTER_CHIP } from "../locks/list/list-controls";
import { Button } from "../ui/button";
import { inputLook } from "../ui/field";
import { Paged } from "../ui/paged";
import { EmptyState, Loaded, Problem } from "../ui/states";
import { Cell, ColumnHead, SortableColumnHead, Table } from "../ui/table";
import { ClientLink, formatProcess, IdentityNote } from "./client-identity";
import { COLUMNS, type Column, STATUSES, searchClients, sortClients } from "./client-list";
import { StatusBadge, StatusSince } from "./client-status";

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
      <div>
        <h1 className="font-semibold text-[20px]">Clients</h1>
        <p className="text-mute">Processes that use the Redlock Console engine, and the locks they hold or wait for.</p>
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
  const found = searchClients(clients, q);
  const filterByStatus = (wanted: typeof status) => found.filter((each) => wanted === null || each.status === wanted);
  const rows = sortClients(filterByStatus(status), sort, desc);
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
      <div className="flex flex-wrap items-center gap-3">
        <search className="relative min-w-0 flex-1 basis-72">
          <Search aria-hidden className="pointer-events-none absolute top-2.5 left-3 size-4 text-mute" />
          <input
            type="search"
            aria-label="Search clients"
            placeholder="Search by name, host, PID or client ID"
            value={q}
            onChange={(event) => void setView({ q: event.target.value })}
            autoComplete="off"
            spellCheck={false}
            className={inputLook("pl-9 text-[13px]")}
          />
        </search>
        <fieldset className="flex flex-wrap gap-1.5">
          <legend className="sr-only">Status</legend>
          {[null, ...STATUSES].map((each) => (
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
      <div className="min-w-0 rounded-xl border border-line bg-panel px-1.5">
        {clients.length === 0 ? (
          <EmptyState icon={<Cpu aria-hidden />} title="No clients found">
            A process appears here when it acquires or waits for a lock with the engine or with{" "}
            <code>redlock-console run</code>. Other libraries do not identify themselves; an admin can trace their locks
            from the lock page.
          </EmptyState>
        ) : rows.length === 0 ? (
          <EmptyState
            title="No matching clients"
            actions={<Button onClick={() => void setView({ q: null, status: null })}>Clear filters</Button>}
          >
            Change the search or the status filter.
          </EmptyState>
        ) : (
          <Paged key={`${status} ${sort} ${desc} ${q}`} items={rows} what="clients">
            {(page) => (
              <Table isFixed caption="Clients">
                <thead>
                  <tr>
                    {head("name", "Client")}
                    {head("host", "Host", "max-md:hidden")}
                    <ColumnHead className="w-24 max-md:hidden">PID</ColumnHead>
                    {head("status", "Status", "w-52 max-md:hidden lg:w-88")}
                    {head("holds", "Held", "w-18 lg:w-24")}
                    {head("waits", "Waiting", "w-22 lg:w-24")}
                  </tr>
                </thead>
                <tbody>
                  {page.map((client) => (
                    <ClientRow key={client.id} client={client} />
                  ))}
                </tbody>
              </Table>
            )}
          </Paged>
        )}
      </div>
    </>
  );
}

/** On a phone, host, PID and status move into the first cell. */
function ClientRow({ client }: { readonly client: ClientSummary }) {
  const status = (
    <div title={client.statusReason ?? undefined} className="flex flex-wrap items-center gap-x-2">
      <StatusBadge status={client.status} holds={client.holds} />{" "}
      <span className="max-md:hidden">
        <StatusSince at={client.statusSince} />
      </span>
    </div>
  );
  return (
    <tr className="border-line border-b last:border-b-0 hover:bg-hover">
      <Cell isWrapping>
        <ClientLink client={client} />
        <div className="grid gap-1 md:hidden">
          <p className="wrap-anywhere text-[13px] text-mute">{formatProcess(client)}</p>
          {status}
        </div>
      </Cell>
      <Cell isWrapping className="wrap-anywhere max-md:hidden">
        {client.host}
      </Cell>
      <Cell className="font-mono max-md:hidden">{client.pid}</Cell>
      <Cell isWrapping className="max-md:hidden">
        {status}
      </Cell>
      <Cell className={client.holds === 0 ? "text-mute" : "font-semibold"}>{client.holds.toLocaleString("en-US")}</Cell>
      <Cell className={client.waits === 0 ? "text-mute" : "font-semibold"}>
        {client.status !== "responsive" && client.waits === 0 ? "unknown" : client.waits.toLocaleString("en-US")}
      </Cell>
    </tr>
  );
}
