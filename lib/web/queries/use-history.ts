import { useEffect } from "react";
import useSWR from "swr";
import type { History, HistoryKind, HistoryMoment } from "@/lib/contract";
import { useZone } from "../browser/choices";
import { keys } from "../requests/keys";
import { call } from "../requests/request";
import { useConnection } from "../stream/connection";
import { useAudit } from "./use-audit";
import { type Loadable, loadable, useData } from "./use-data";

const EVERY_MS = 60_000;

/** Chooses events. */
export interface EventFilter {
  readonly kind: HistoryKind | null;
  readonly q: string;
  readonly resource: string | null;
  readonly actor: string | null;
  readonly action: string | null;
}

/** Epoch milliseconds. */
interface TimeRange {
  readonly from: number;
  readonly to: number;
}

/** The measurements of the last 24 hours, read once a minute. */
export function useLastDay(): Loadable<History> {
  return useData(keys.history, () => call("GET /history", {}), { refreshInterval: EVERY_MS });
}

/** Where the most recent data starts. Null without data or after a failure; undefined while loading or not needed. */
export function useDefaultStart(isNeeded: boolean): number | null | undefined {
  const read = (): Promise<History> => call("GET /history", { query: { from: "0", to: "0" } });
  // Not refreshed, so that the range does not jump while it is being read.
  const state = useData(isNeeded ? keys.historyStart : null, read, { revalidateOnFocus: false });
  return state.kind === "loading" ? undefined : (state.data?.defaultFrom ?? null);
}

/** What happened between two times, and is read again after each action. @param range null = not known yet */
export function useHistory(range: TimeRange | null, filter: Partial<EventFilter> = {}): Loadable<History> {
  const tz = useZone() === "utc" ? "UTC" : browserZone();
  const query = { ...historyQuery(range ?? { from: 0, to: 0 }, filter), tz };
  const key = range === null ? null : [keys.history, query];
  const answer = useSWR(key, () => call("GET /history", { query }), { keepPreviousData: true });
  const { mutate: read } = answer;
  const latest = useAudit().data?.entries[0]?.id;
  // biome-ignore lint/correctness/useExhaustiveDependencies: a new action is the reason to read again
  useEffect(() => void read(), [latest, read]);
  return loadable(answer, useConnection().staleBecause);
}

/** The time of the last action before `from` that a search finds; null if there is none, or no search. */
export function useOlderAction(from: number, filter: EventFilter): number | null {
  const { kind = "action", ...query } = historyQuery({ from: 0, to: from - 1 }, filter);
  const isSearch = kind === "action" && from > 0 && [query.q, query.resource, query.actor].some(Boolean);
  const read = () => call("GET /audit", { query: { ...query, limit: 1 } });
  // A relative range keeps moving, which would make the answer flicker.
  const { data } = useSWR(isSearch ? [keys.audit, query] : null, read, { keepPreviousData: true });
  const at = data?.entries[0]?.at ?? from;
  return isSearch && at < from ? at : null;
}

/** Nodes and problem locks as they were. @param at epoch milliseconds; null = no moment is chosen */
export function useMoment(at: number | null): Loadable<HistoryMoment> {
  const read = () => call("GET /history/moment", { query: { at: String(at) } });
  return useData(at === null ? null : keys.moment(at), read, { keepPreviousData: true });
}

/** The query fields that select events. Empty filters are left out. */
export function historyQuery({ from, to }: TimeRange, filter: Partial<EventFilter>) {
  return {
    from: String(from),
    to: String(to),
    kind: filter.kind || undefined,
    q: filter.q || undefined,
    resource: filter.resource || undefined,
    actor: filter.actor || undefined,
    action: filter.action || undefined,
  };
}

function browserZone(): string {
  return new Intl.DateTimeFormat().resolvedOptions().timeZone;
}
