import { X } from "lucide-react";
import { HISTORY_KINDS, type HistoryKind } from "@/lib/contract";
import { useSearchText } from "@/lib/web";
import { WithheldSearch } from "../locks/withheld-search";
import { badgeLook } from "../ui/badge";
import { inputLook, Options } from "../ui/field";
import { useEventFilter } from "./use-event-filter";

const KIND_LABELS: Readonly<Record<HistoryKind, string>> = {
  action: "Actions (audit log)",
  outage: "Outages",
  double_holder: "Overlaps",
  rerun: "Stalled jobs",
  stuck: "Stuck locks",
  ttl: "Missing or unusual TTLs",
  node: "Nodes",
  restart: "Restarts",
  failover: "Failovers",
  flush: "Flushes",
  eviction: "Evictions",
  gap: "No data",
};

export function EventFilterBar() {
  const { filter, setFilter } = useEventFilter();
  const search = useSearchText(filter.q, (q) => setFilter({ q }));
  const chosen = [
    { name: "lock", value: filter.resource, drop: () => setFilter({ resource: null }) },
    { name: "user", value: filter.actor, drop: () => setFilter({ actor: null }) },
    { name: "action", value: filter.action, drop: () => setFilter({ action: null }) },
  ].filter(({ value }) => value !== null);
  return (
    <>
      <select
        aria-label="Event type"
        value={filter.kind ?? ""}
        onChange={({ target }) => setFilter({ kind: HISTORY_KINDS.find((kind) => kind === target.value) ?? null })}
        className="min-h-7 max-sm:min-w-32 max-sm:flex-1"
      >
        <option value="">All types</option>
        <Options of={HISTORY_KINDS.map((kind) => [kind, KIND_LABELS[kind]])} />
      </select>
      <input
        type="search"
        aria-label="Search events"
        value={search.text}
        onChange={({ target }) => search.onChange(target.value)}
        placeholder="Search events"
        autoComplete="off"
        spellCheck={false}
        className={inputLook("min-h-7! min-w-40 flex-1 py-0.5! text-[13px]")}
      />
      <WithheldSearch search={search} />
      {chosen.map(({ name, value, drop }) => (
        <button
          key={name}
          type="button"
          onClick={drop}
          className={badgeLook("plain", "min-h-7 max-w-80 px-3 text-[12.5px]")}
        >
          <span className="truncate">
            {name}: {value}
          </span>
          <X aria-hidden className="size-3.5 shrink-0" />
          <span className="sr-only">Remove filter</span>
        </button>
      ))}
    </>
  );
}
