import { api } from "@/lib/server";

// The endpoints without a route file of their own. All are listed in lib/api/actions/endpoints.ts.
export { api as DELETE, api as GET, api as HEAD, api as PATCH, api as POST, api as PUT };
