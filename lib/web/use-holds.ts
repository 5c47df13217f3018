import { type HoldList, LATEST_HOLDS, type Stats } from "@/lib/contract";
import { keys } from "./keys";
import { call } from "./request";
import { type Loadable, useData } from "./use-data";

const HOLDS_REFRESH_MS = 2000;
const STATS_REFRESH_MS = 10_000;

export interface RangeRequest {
  /** Stays the same while a relative range advances, so that the cache does not grow. */
  readonly key: string;
  /** Epoch milliseconds; null for the endpoint's default. */
  readonly range: { readonly from: number; readonly to: number } | null;
  /** Its data may still change. */
  readonly isLive: boolean;
}

function toQuery(request: RangeRequest | null): { from: string; to: string } | undefined {
  return request?.range ? { from: String(request.range.from), to: String(request.range.to) } : undefined;
}

/** A lock's holds, with the range that they were read for. @param id percent-encoded, as in `LockState` */
export function useHolds(id: string, request: RangeRequest | null): Loadable<HoldList & Pick<RangeRequest, "range">> {
  const query = toQuery(request) ?? { limit: LATEST_HOLDS };
  return useData(
    request && `${keys.holds(id)} ${request.key}`,
    async () => ({
      ...(await call("GET /locks/{id}/holds", { params: { id }, query })),
      range: request?.range ?? null,
    }),
    { keepPreviousData: true, refreshInterval: request?.isLive ? HOLDS_REFRESH_MS : 0 },
  );
}

/** @param pattern null for all patterns */
export function useStats(request: RangeRequest | null, pattern: string | null): Loadable<Stats> {
  return useData(
    request && `${keys.stats} ${JSON.stringify([request.key, pattern])}`,
    () => call("GET /stats", { query: { ...toQuery(request), pattern: pattern ?? undefined } }),
    { keepPreviousData: true, refreshInterval: request?.isLive ? STATS_REFRESH_MS : 0 },
  );
}
