import { routeOf } from "@/lib/server";

// Lists the locks, and acquires one: `reads.ts` and `acquire.ts` in lib/api/actions.
export const { GET, HEAD, POST, PUT, PATCH, DELETE } = routeOf("GET /locks", "POST /locks");
