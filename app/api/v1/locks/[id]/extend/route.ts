import { routeOf } from "@/lib/server";

// Extends a lock by its token: `extend.ts` in lib/api/actions.
export const { GET, HEAD, POST, PUT, PATCH, DELETE } = routeOf("POST /locks/{id}/extend");
