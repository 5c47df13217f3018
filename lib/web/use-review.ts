import type { Review } from "@/lib/contract";
import { keys } from "./keys";
import { call } from "./request";
import { type Loadable, useData } from "./use-data";

const REFRESH_MS = 3000;

/** The possible locks by name pattern. */
export function useReview(): Loadable<Review> {
  return useData(keys.review, () => call("GET /review", {}), { refreshInterval: REFRESH_MS });
}
