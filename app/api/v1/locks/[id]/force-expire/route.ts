import { routeOf } from "@/lib/server";

// Force-expires one lock, or a list of them: `force-expire.ts` and `bulk.ts` in lib/api/actions.
export const { GET, HEAD, POST, PUT, PATCH, DELETE } = routeOf(
  "POST /locks/{id}/force-expire",
  "POST /locks/bulk/force-expire",
);
