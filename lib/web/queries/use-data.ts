import useSWR, { type SWRConfiguration } from "swr";
import { type ApiError, asApiError } from "../requests/api-error";
import { useConnection } from "../stream/connection";

/** State of a request. `staleBecause`: why the data is out of date; null if it is not. */
export type Loadable<Data> =
  | { readonly kind: "loading"; readonly data?: undefined }
  | { readonly kind: "failed"; readonly data?: undefined; readonly error: ApiError }
  | { readonly kind: "ready"; readonly data: Data; readonly staleBecause: string | null };

/** What the API answers. Earlier data stays while a newer request runs or fails. @param key null = nothing to read yet */
export function useData<Data>(
  key: string | null,
  read: () => Promise<Data>,
  options?: SWRConfiguration<Data>,
): Loadable<Data> {
  const answer = useSWR<Data>(key, read, options);
  return loadable(answer, useConnection().staleBecause);
}

export const POLL_MS = 1500;

/** A failed refresh marks the data as stale, so that an old status does not pass for a current one. */
export function usePolled<Data>(key: string | null, read: () => Promise<Data>, everyMs = POLL_MS): Loadable<Data> {
  const response = useSWR(key, read, { refreshInterval: everyMs, dedupingInterval: POLL_MS / 2 });
  const failure = response.error === undefined ? null : asApiError(response.error).message;
  return loadable(response, useConnection().staleBecause ?? failure);
}

/** Statistics are written this often. */
const REFRESH_MS_MIN = 10_000;
const REFRESH_MS_MAX = 5 * 60_000;
const REFRESH_BYTES_PER_MS = 1.5;

/** How long recorded data stays on a page before it is read again. A large response covers a long time, and so changes little. */
export function findRefreshMs(data: unknown): number {
  const bytes = JSON.stringify(data ?? null).length;
  return Math.min(REFRESH_MS_MAX, Math.max(REFRESH_MS_MIN, bytes / REFRESH_BYTES_PER_MS));
}

export function loadable<Data>(
  { data, error }: { readonly data?: Data | undefined; readonly error?: unknown },
  staleBecause: string | null,
): Loadable<Data> {
  if (data !== undefined) return { kind: "ready", data, staleBecause: staleBecause ?? explainNoResponse(error) };
  return error === undefined ? { kind: "loading" } : { kind: "failed", error: asApiError(error) };
}

/** The event stream can be live while requests get no response. */
function explainNoResponse(error: unknown): string | null {
  const code = error === undefined ? null : asApiError(error).code;
  return code === "console_timeout" || code === "console_unreachable" ? "the last request got no response" : null;
}
