import { routeOf } from "@/lib/server";

// Releases a lock by its token: `release.ts` in lib/api/actions.
export const { GET, HEAD, POST, PUT, PATCH, DELETE } = routeOf("POST /locks/{id}/release");
