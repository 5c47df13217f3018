import { behindLogin, onlyGet, openApi } from "@/lib/server";

export const dynamic = "force-dynamic";

let document: string | undefined;

// GET /api/openapi.json: the description of this API, from the schemas that check it.
export const GET = behindLogin((basePath) => {
  document ??= JSON.stringify(openApi(basePath));
  return new Response(document, { headers: { "content-type": "application/json" } });
});

export const { POST, PUT, PATCH, DELETE } = onlyGet;
