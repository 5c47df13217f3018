import { routeOf } from "@/lib/server";

// Reads one lock on every node: `reads.ts` in lib/api/actions.
export const { GET, HEAD, POST, PUT, PATCH, DELETE } = routeOf("GET /locks/{id}");
