import { routeOf } from "@/lib/server";

// Stops, disturbs and restores an embedded node: `faults.ts` in lib/api/actions.
export const { GET, HEAD, POST, PUT, PATCH, DELETE } = routeOf(
  "POST /cluster/nodes/{node}/faults",
  "DELETE /cluster/nodes/{node}/faults",
);
