import { resourceIdSchema } from "@/lib/contract";
import { hashKeyName } from "@/lib/locks";

const SECRET_NAME = /(?<=\/api\/v1\/locks\/)[^/]+(?=\/(?:value|trace)$)/;

/** The path of a request for the log. Any key can be read or traced, and the name of a session is a secret. */
export function formatLoggedPath(request: Request): string {
  const { pathname } = new URL(request.url);
  return pathname.replace(SECRET_NAME, (id) => hashKeyName(resourceIdSchema.safeParse(id).data ?? id));
}
