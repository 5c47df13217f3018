import { api } from "@/lib/server";

// The whole HTTP API. Its endpoints are listed in lib/api/actions/endpoints.ts.
export { api as DELETE, api as GET, api as HEAD, api as PATCH, api as POST, api as PUT };
