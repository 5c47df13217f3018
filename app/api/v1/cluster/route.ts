import { routeOf } from "@/lib/server";

// The nodes and their quorum: `reads.ts` in lib/api/actions.
export const { GET, HEAD, POST, PUT, PATCH, DELETE } = routeOf("GET /cluster");
